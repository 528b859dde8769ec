/** Counts how often repeated rehearsals keep each conclusion that holds without noise. */
import type { Note } from '@scs/protocol/core';
import type { Estimate } from '@scs/client';
import { mainTerms, type FitAnswer, type FitNumbers } from '@scs/client/fit';
import { inconclusiveNote, type Comparison, type Conclusion, type Repeats } from '@scs/client/study';
import { mapped } from '@scs/statistics/fit';
import { referenceGroup } from './fit-runs.ts';

type MaybeEstimate = Estimate | null | undefined;

/** A step's main effect, without noise and in each run. Zero means no effect. */
export interface Effect {
  readonly of: string;
  readonly truth: MaybeEstimate;
  readonly drawn: readonly MaybeEstimate[];
}

/**
 * Says on which side of zero the interval lies. Undefined if it is missing, or holds zero and is
 * unbounded.
 */
const conclusionOf = (estimate: MaybeEstimate): Conclusion | undefined => {
  if (!estimate) return undefined;
  if (estimate.low > 0) return 'higher';
  if (estimate.high < 0) return 'lower';
  return Number.isFinite(estimate.high - estimate.low) ? 'inconclusive' : undefined;
};

const trueConclusion = (truth: MaybeEstimate): Conclusion => conclusionOf(truth) ?? 'inconclusive';

/**
 * Returns the log hazard ratio of the truth's second group to its first. A run in which noise has
 * hidden either group compares other groups, so it has no estimate.
 */
const logHazardRatio = (run: FitNumbers, truth: FitNumbers): MaybeEstimate => {
  if (referenceGroup(run) !== referenceGroup(truth)) return undefined;
  const compared = run.curves[1];
  if (!compared?.hazardRatio || compared.group !== truth.curves[1]?.group) return undefined;
  return mapped(compared.hazardRatio, Math.log);
};

/**
 * Returns a fit's log hazard ratio, or else its main terms. A fit that is not trusted has no
 * estimate.
 */
export const effectsOfFit = ({ fit, withoutNoise }: FitAnswer, drawn: readonly FitNumbers[]): Effect[] => {
  const truth = withoutNoise!;
  const effectOf = (of: string, find: (statistics: FitNumbers) => MaybeEstimate): Effect => ({
    of,
    truth: find(truth),
    drawn: drawn.map((one) => (one.trusted ? find(one) : undefined)),
  });
  if (truth.curves.length > 1) return [effectOf('hazard ratio', (run) => logHazardRatio(run, truth))];
  const terms = truth.coefficients.map(({ term }) => term);
  return mainTerms(fit.columns ?? [], terms).map((term) =>
    effectOf(term, ({ coefficients }) => coefficients.find((one) => one.term === term)),
  );
};

/** Returns each group's difference from the reference group. */
export const effectsOfComparison = (
  { measure, groups, contrasts }: Comparison,
  drawn: readonly Comparison[],
): Effect[] =>
  groups.slice(1).map(({ label }, i) => ({
    of: groups.length > 2 ? `${measure} difference, ${label}` : `${measure} difference`,
    truth: contrasts[i]!.difference,
    drawn: drawn.map((one) => one.contrasts[i]!.difference),
  }));

/** Warns of the effects that noise hides in the first run, which is the one that is shown. */
export const noiseWarnings = (effects: readonly Effect[]): Note[] => {
  const hidden = effects.filter(
    ({ truth, drawn: [shown] }) => trueConclusion(truth) !== 'inconclusive' && conclusionOf(shown) === 'inconclusive',
  );
  return hidden.length > 0 ? [inconclusiveNote(hidden.map(({ of }) => of))] : [];
};

/** Counts the runs that keep each effect's conclusion, and those that keep all conclusions. */
export const repeatsOf = (effects: readonly (readonly [step: string, Effect])[], runs: number): Repeats => {
  const count = (holds: (run: number) => boolean): number =>
    Array.from({ length: runs }).filter((_, run) => holds(run)).length;
  const isKept = (effect: Effect, run: number): boolean =>
    conclusionOf(effect.drawn[run]) === trueConclusion(effect.truth);
  return {
    runs,
    effects: effects.map(([step, effect]) => ({
      step,
      of: effect.of,
      conclusion: trueConclusion(effect.truth),
      kept: count((run) => isKept(effect, run)),
      failed: count((run) => conclusionOf(effect.drawn[run]) === undefined),
    })),
    allKept: count((run) => effects.every(([, effect]) => isKept(effect, run))),
  };
};
