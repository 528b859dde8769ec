/** Proposes each step's share. All numbers are in percent of the submitter's budget. */

/** This part of the free budget is proposed. The rest is for a round that an outage repeats. */
const PROPOSED_PART = 0.9;

export interface Claim {
  readonly weight: number;
  /** The share that the file states, or that the step had in an earlier run. */
  readonly settled: number | undefined;
  /** The part of that share which is paid and still of use. */
  readonly paid: number;
}

const sum = (numbers: readonly number[]): number => numbers.reduce((all, one) => all + one, 0);
/** Rounds down to two decimals. The 1e-6 absorbs floating-point error. */
const inHundredths = (percent: number): number => Math.max(0, Math.floor(100 * percent + 1e-6) / 100);

/**
 * Keeps the settled shares, and divides what is left by weight. A share is 0 if nothing is left for
 * it.
 */
export const sharesOf = (claims: readonly Claim[], total: number, spent: number): number[] => {
  const promised = sum(claims.map(({ settled = 0, paid }) => Math.max(0, settled - paid)));
  const openWeight = sum(claims.map(({ settled, weight }) => (settled === undefined ? weight : 0)));
  const freePerWeight = (total - spent - promised) / openWeight;
  // A small step that is added later must not take all that is left.
  const perWeight =
    spent > 0 ? Math.min(freePerWeight, total / sum(claims.map(({ weight }) => weight))) : freePerWeight;
  return claims.map(({ settled, weight }) => settled ?? inHundredths(PROPOSED_PART * perWeight * weight));
};

/** Limits the ratio between two effects' weights, so that one hopeless step can't take it all. */
const MAX_WEIGHT_RATIO = 50;

/**
 * Redistributes the weight among the steps that estimate an effect, so that noise widens their
 * intervals about equally. These steps have a `need`, a factor on their weight, and their total
 * weight stays the same. Descriptive steps have no sampling error to compare with, and keep theirs.
 */
export const weightsByNeed = (
  steps: readonly { readonly weight: number; readonly need?: number | undefined }[],
): number[] => {
  const effects = steps.flatMap(({ weight, need }) => (need === undefined ? [] : { weight, wanted: weight * need }));
  const most = MAX_WEIGHT_RATIO * Math.min(...effects.map(({ wanted }) => wanted));
  const scale = sum(effects.map(({ weight }) => weight)) / sum(effects.map(({ wanted }) => Math.min(wanted, most)));
  return steps.map(({ weight, need }) => (need === undefined ? weight : scale * Math.min(weight * need, most)));
};
