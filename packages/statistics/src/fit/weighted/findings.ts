/** A weighted fit's table, in the units of its columns. */
import { advisingNote, MORE_BUDGET, noteOf, withAdvice, type Advice, type Note } from '@scs/protocol/core';
import {
  hessianSignalToNoise,
  decodeModel,
  eigenpairs,
  factorsOfTerms,
  fitSizeOf,
  inner,
  LEAST_SIGNAL_TO_NOISE,
  times,
  weightedSums,
  type Symmetric,
} from '@scs/protocol/plan';
import type { Coefficient, JointTest } from '../../estimates.ts';
import { Z95 } from '../../numbers/gaussian.ts';
import { isHiddenByNoise } from '../../numbers/inconclusive.ts';
import { formatNumber } from '../../numbers/number-text.ts';
import { around, chiSquareTail, countedPeople, noisedCount, sum } from '../estimates.ts';
import type { FitFindings, FitOutcome } from '../findings.ts';
import { NOT_CONVERGED } from '../not-converged.ts';
import { lifeTableProblems } from '../survival.ts';
import { biasOf, mappedWithMark, pValueOf, withBias, type Bias } from './bias.ts';
import { lastStepOf, type LastStep } from './covariance.ts';
import { adjustedRisks } from './risks.ts';
import { lacksInterval, termsOf, type Term } from './terms.ts';
import { allowanceOf, isMostlyClipped, weightingOf, type Allowance } from './weighting.ts';

const isCategory = ({ factors }: Term): boolean => factors.some((factor) => 'value' in factor);
const namesOf = (terms: readonly Term[]): string => terms.map(({ name }) => name).join(', ');

/** Beside rare categories, this share of the terms may be categories without an interval. */
const MAX_SHARE_WITHOUT_INTERVAL = 1 / 3;

const verdictOn = (terms: readonly Term[]) => {
  const slopes = terms.filter(({ factors }) => factors.length > 0);
  const lost = slopes.filter(lacksInterval);
  if (lost.length === 0) return { problems: [], cautions: [], hasConverged: true };
  const common = lost.filter(({ isRare }) => !isRare);
  const areFew = lost.length < slopes.length && common.length <= MAX_SHARE_WITHOUT_INTERVAL * slopes.length;
  if (areFew && lost.every(isCategory)) {
    const caution = noteOf(
      'term-without-interval',
      `There is no interval for ${namesOf(lost)}. Such a category has too few people or events, or repeats other columns. The model may not be fully adjusted for it. Merge it with another, with CASE.`,
      { terms: lost.map(({ name }) => name) },
    );
    return { problems: [], cautions: [caution], hasConverged: true };
  }
  const hidden = lost.filter(({ isHidden }) => isHidden);
  const unclear = noteOf(
    'effect-hidden',
    `The data can't tell the ${hidden.length === 1 ? 'effect' : 'effects'} of ${namesOf(hidden)} apart from noise or from the other features. Such a feature is collinear, rare or nearly constant, or it is compared with a rare value. Remove it, compare with a common value, or raise the budget.`,
    { terms: hidden.map(({ name }) => name) },
  );
  const moving = lost.filter(({ isMoving }) => isMoving);
  return {
    problems: [...(hidden.length > 0 ? [unclear] : []), ...(moving.length > 0 ? [NOT_CONVERGED] : [])],
    cautions: [],
    hasConverged: moving.every(({ isRare }) => isRare),
  };
};

const RATIOS: Readonly<Record<string, keyof Coefficient>> = {
  logit: 'oddsRatio',
  cox: 'hazardRatio',
  poisson: 'rateRatio',
};

/** The allowance moves no end across zero, so the interval still agrees with the p-value. */
const coefficientOf = (
  { name, value, factors }: Term,
  standardError: number,
  kind: string,
  { least, most }: Allowance,
  bias: Bias | undefined,
): Coefficient => {
  const wald = withBias(around(value, standardError), standardError, bias);
  const { low, high } = wald;
  const estimate = { ...wald, low: Math.min(least * low, most * low), high: Math.max(least * high, most * high) };
  const ratio = factors.length > 0 ? RATIOS[kind] : undefined;
  const p = pValueOf(value, standardError, bias);
  return { term: name, ...estimate, p, standardError, ...(ratio && { [ratio]: mappedWithMark(estimate, Math.exp) }) };
};

/** An allowance that outweighs the interval has widened it already, and needs only the mark. */
const biasOfAllowance = (
  { value }: Term,
  standardError: number,
  { least, most }: Allowance,
  hasLongTail: boolean,
): Bias | undefined => {
  // Without a long tail, the outward allowance is mostly the noise of a count.
  const share = Math.max(1 - least, hasLongTail ? most - 1 : 0);
  return share * Math.abs(value) > Z95 * standardError ? { below: 0, above: 0 } : undefined;
};

const adviceOn = (kind: string, marked: readonly Term[]): { cause: string; remedy: Advice['remedy'] } => {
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

const biasWarnings = ({ training }: FitOutcome, marked: readonly Term[]): Note[] => {
  if (marked.length === 0) return [];
  const { cause, remedy } = adviceOn(training.kind, marked);
  const fault = `${namesOf(marked)} may be biased, because ${cause}.`;
  const text = `${fault} ${typeof remedy === 'string' ? remedy : 'Give the fit a larger --budget.'}`;
  return [withAdvice(noteOf('term-biased', text, { terms: marked.map(({ name }) => name) }), fault, remedy)];
};

const termsHiddenByNoise = (terms: readonly Term[], errors: readonly number[], last: LastStep): string[] =>
  terms.flatMap(({ name, value, direction }, i) => {
    const error = errors[i]!;
    const sampling = Math.sqrt(Math.max(0, error ** 2 - last.noiseAlong(direction) ** 2));
    return isHiddenByNoise(around(value, error), around(value, sampling)) ? name : [];
  });

/** Wald's tests. A term without an interval is left out, and so is its degree of freedom. */
const jointTests = (terms: readonly Term[], covariance: Symmetric, marked: readonly Term[]): JointTest[] => {
  const groups = Map.groupBy(terms.keys(), (i) => terms[i]!.factors.map(({ column }) => column).join(':'));
  const deviation = (i: number): number => Math.sqrt(covariance[i]![i]!);
  return [...groups].flatMap(([of, members]) => {
    const known = members.filter((i) => deviation(i) < Infinity);
    if (known.length === 0 || (members.length === 1 && terms[members[0]!]!.factors.length < 2)) return [];
    const scores = known.map((i) => terms[i]!.value / deviation(i));
    const pairs = eigenpairs(known.map((i) => known.map((j) => covariance[i]![j]! / deviation(i) / deviation(j))));
    const chiSquare = sum(pairs.map(({ value, vector }) => inner(vector, scores) ** 2 / value));
    const test = { of, chiSquare, degreesOfFreedom: known.length, p: chiSquareTail(chiSquare, known.length) };
    return known.some((i) => marked.includes(terms[i]!)) ? { ...test, noiseOnly: true as const } : test;
  });
};

/** A model's file has neither products nor Vaults, and predicts no rate. */
const modelFileOf = (
  { columns, training }: FitOutcome,
  [intercept, ...slopes]: readonly Term[],
): Pick<FitFindings, 'model'> => {
  if (!['ols', 'logit'].includes(training.kind) || columns.some(({ interacts, vaults }) => interacts ?? vaults))
    return {};
  return {
    model: {
      kind: training.kind === 'ols' ? 'linear' : 'logistic',
      label: columns.at(-1)!.name,
      terms: slopes.map(({ factors }) => factors[0]!),
      intercept: intercept!.value,
      coefficients: slopes.map(({ value }) => value),
    },
  };
};

/** With so many times the least signal-to-noise ratio, most intervals are bounded. */
const SAFETY_FACTOR = 2;

/** The ratio grows with the people and the root of the budget, and falls with the terms. */
const stoppedProblem = (signalToNoise: number, coefficients: number, terms: number): Note => {
  const lack = (SAFETY_FACTOR * LEAST_SIGNAL_TO_NOISE) / signalToNoise;
  const fewer = Math.floor(terms - coefficients * (1 - 1 / lack));
  const orFewer = fewer > 0 ? `, or at most ${fewer} of its ${terms} terms` : '';
  const people = `It needs about ${formatNumber(Math.ceil(lack))} times the people`;
  return advisingNote('stopped-for-noise', {
    fault: 'Noise would hide the effects, so the fit stopped after two rounds, and most of its budget is unspent.',
    remedies: `${people}, or ${formatNumber(Math.ceil(lack ** 2))} times the budget${orFewer}.`,
    remedy: fewer > 0 ? `Keep at most ${fewer} of its ${terms} terms.` : `${people}.`,
  });
};

export const weightedFindings = (outcome: FitOutcome): FitFindings => {
  const { columns, training, state, threshold } = outcome;
  const model = decodeModel(training, state.parameters);
  const sums = weightedSums(training, state);
  const counts = sums.counts!;
  const counted = {
    ...countedPeople(counts),
    ...(training.kind === 'cox' && { events: noisedCount(counts.values[1]!, counts.noise) }),
  };
  if (state.stop === 'noise') {
    const signalToNoise = hessianSignalToNoise(training, model, fitSizeOf(counts));
    return {
      ...counted,
      problems: [stoppedProblem(signalToNoise, model.coefficients.length, factorsOfTerms(training).length - 1)],
    };
  }
  if (!sums.newton) return { ...counted, problems: [] };
  const last = lastStepOf(training, model, sums);
  const terms = termsOf(outcome, model, last);
  const { problems, cautions, hasConverged } = verdictOn(terms);
  const covariance = terms.map((a) => {
    const row = times(last.covariance, a.direction);
    return terms.map((b) =>
      hasConverged && !lacksInterval(a) && !lacksInterval(b) ? inner(row, b.direction) : Infinity,
    );
  });
  const weighted = weightingOf(outcome, model, sums);
  const allowance = allowanceOf(outcome, model, sums, weighted.weighting);
  const errors = covariance.map((row, i) => Math.sqrt(row[i]!));
  const round = { training, model, sums, last, isMostlyClipped: isMostlyClipped(outcome, model, sums) };
  const hasLongTail = weighted.cautions.some(({ code }) => code === 'long-tailed-label');
  const biases = terms.map(
    (term, i) =>
      biasOf(round, term, errors[i]!) ?? biasOfAllowance(term, errors[i]!, allowance(term.factors), hasLongTail),
  );
  const marked = terms.filter((_, i) => biases[i]);
  const biasOfExposure = biases.find(
    (bias, i) => bias && terms[i]!.features.some((feature) => feature === training.weighted!.risksOf),
  );
  return {
    ...counted,
    coefficients: terms.map((term, i) =>
      coefficientOf(term, errors[i]!, training.kind, allowance(term.factors), biases[i]),
    ),
    covariance,
    hiddenByNoise: termsHiddenByNoise(terms, errors, last),
    jointTests: jointTests(terms, covariance, marked),
    weighting: weighted.weighting,
    ...(sums.risks && hasConverged && { risks: adjustedRisks(outcome, model, sums, last, biasOfExposure) }),
    ...modelFileOf(outcome, terms),
    cautions: [...biasWarnings(outcome, marked), ...cautions, ...weighted.cautions],
    problems: [
      ...(sums.table ? lifeTableProblems(columns.at(-2)!, sums.table, threshold) : []),
      ...weighted.problems,
      ...problems,
    ],
  };
};
