/**
 * Writes the notes on a regression that stopped early, or whose terms may be biased or lack an
 * interval. A term lacks one if noise or collinearity hides it (`isHidden`), or if its coefficient
 * has not converged (`isMoving`).
 */
import {
  advisingNote,
  mention,
  MORE_BUDGET,
  msg,
  noteOf,
  withAdvice,
  type Message,
  type Note,
} from '@scs/protocol/core';
import { LEAST_SIGNAL_TO_NOISE } from '@scs/protocol/plan';
import { formatNumber } from '../../numbers/number-text.ts';
import type { FitOutcome } from '../findings.ts';
import { NOT_CONVERGED } from '../not-converged.ts';
import { lacksInterval, type Term } from './terms.ts';

const isCategory = ({ factors }: Term): boolean => factors.some((factor) => 'value' in factor);
const namesOf = (terms: readonly Term[]): string => terms.map(({ name }) => name).join(', ');

/** Beside rare categories, this share of the terms may be categories without an interval. */
const MAX_SHARE_WITHOUT_INTERVAL = 1 / 3;

const withoutIntervalNote = (lost: readonly Term[]): Note =>
  noteOf(
    'term-without-interval',
    `There is no interval for ${namesOf(lost)}. Such a category has too few people or events, or repeats other columns. The model may not be fully adjusted for it. Merge it with another, with CASE.`,
    { terms: lost.map(({ name }) => name) },
  );

const hiddenEffectNote = (hidden: readonly Term[]): Note =>
  noteOf(
    'effect-hidden',
    `The data can't tell the ${hidden.length === 1 ? 'effect' : 'effects'} of ${namesOf(hidden)} apart from noise or from the other features. Such a feature is collinear, rare or nearly constant, or it is compared with a rare value. Remove it, compare with a common value, or raise the budget.`,
    { terms: hidden.map(({ name }) => name) },
  );

interface Verdict {
  /** A problem is a reason not to trust the fit. A caution leaves it trusted. */
  readonly problems: readonly Note[];
  readonly cautions: readonly Note[];
  readonly hasConverged: boolean;
}

/** Judges the terms without an interval. A few categories give a caution, and others a problem. */
export const verdictOn = (terms: readonly Term[]): Verdict => {
  const slopes = terms.filter(({ factors }) => factors.length > 0);
  const lost = slopes.filter(lacksInterval);
  if (lost.length === 0) return { problems: [], cautions: [], hasConverged: true };
  const common = lost.filter(({ isRare }) => !isRare);
  const areFew = lost.length < slopes.length && common.length <= MAX_SHARE_WITHOUT_INTERVAL * slopes.length;
  if (areFew && lost.every(isCategory))
    return { problems: [], cautions: [withoutIntervalNote(lost)], hasConverged: true };

  const hidden = lost.filter(({ isHidden }) => isHidden);
  const moving = lost.filter(({ isMoving }) => isMoving);
  const problems: Note[] = [];
  if (hidden.length > 0) problems.push(hiddenEffectNote(hidden));
  if (moving.length > 0) problems.push(NOT_CONVERGED);
  return { problems, cautions: [], hasConverged: moving.every(({ isRare }) => isRare) };
};

const adviceOn = (kind: string, marked: readonly Term[]): { cause: string; remedy: Message } => {
  if (kind === 'cox' && marked.some(({ isRare }) => isRare))
    return {
      cause: 'people at a very high risk count only for a short time',
      remedy: 'Compare survival curves by that column, which censor nobody early.',
    };
  if (kind === 'ols' && marked.some(({ isRare }) => isRare))
    return { cause: "a small group's large values were clipped", remedy: 'Fit the logarithm of the label.' };
  return {
    cause: 'much depends on a few unusual people, whom the noise must hide',
    remedy: MORE_BUDGET,
  };
};

/** One note for all terms that are `marked` as possibly biased, if there are any. */
export const biasWarnings = ({ training }: FitOutcome, marked: readonly Term[]): Note[] => {
  if (marked.length === 0) return [];
  const { cause, remedy } = adviceOn(training.kind, marked);
  const fault = `${namesOf(marked)} may be biased, because ${cause}.`;
  const text = msg`${fault} ${remedy === MORE_BUDGET ? msg`Give the fit a larger ${mention('budget')}.` : remedy}`;
  return [withAdvice(noteOf('term-biased', text, { terms: marked.map(({ name }) => name) }), fault, remedy)];
};

/** With so many times the least signal-to-noise ratio, most intervals are bounded. */
const SAFETY_FACTOR = 2;

/**
 * Advises on a fit that stopped for noise. The signal-to-noise ratio grows with the people and the
 * root of the budget, and falls with the terms.
 */
export const stoppedProblem = (signalToNoise: number, coefficients: number, terms: number): Note => {
  const lack = (SAFETY_FACTOR * LEAST_SIGNAL_TO_NOISE) / signalToNoise;
  // The ratio must grow by the factor `lack`, so only coefficients / lack can stay. `coefficients`
  // also counts the intercept and a Cox model's trends, but the user can drop only `terms`.
  const fewer = Math.floor(terms - coefficients * (1 - 1 / lack));
  const orFewer = fewer > 0 ? `, or at most ${fewer} of its ${terms} terms` : '';
  const people = `It needs about ${formatNumber(Math.ceil(lack))} times the people`;
  return advisingNote('stopped-for-noise', {
    fault: 'Noise would hide the effects, so the fit stopped after two rounds, and most of its budget is unspent.',
    remedies: `${people}, or ${formatNumber(Math.ceil(lack ** 2))} times the budget${orFewer}.`,
    remedy: fewer > 0 ? `Keep at most ${fewer} of its ${terms} terms.` : `${people}.`,
  });
};
