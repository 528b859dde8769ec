/**
 * The arithmetic of quality rewards (rule K4). The policy weights a receipt's scores, each epoch's
 * pot is divided by score, and each producer's reward is capped. Rewards are claimed with the
 * dividends, so the contract halves them for a producer without a stake (K5).
 */
import { qualities, type Economy, type QualityCriterion } from './parameters.ts';
import { mergeTransfers } from './settlement.ts';
import type { Transfer } from './settlement-layout.ts';

export const MAX_SCORE = 10_000;
export type Scores = Readonly<Record<QualityCriterion, number>>;

/**
 * Returns a weighted score from 0 to 10,000, rounded down. A duplicate (`nonDuplication` 0) scores
 * 0. Throws RangeError if an input score is out of that range.
 */
export const recordScore = (scores: Scores, weights: Economy['quality']['weights']): number => {
  if (qualities.some((q) => !Number.isInteger(scores[q]) || scores[q] < 0 || scores[q] > MAX_SCORE))
    throw new RangeError('scores are whole numbers from 0 to 10,000');
  if (scores.nonDuplication === 0) return 0;
  return Math.floor(qualities.reduce((sum, q) => sum + scores[q] * weights[q], 0) / MAX_SCORE);
};

const capped = (amount: bigint, cap: bigint): bigint => (amount < cap ? amount : cap);

/**
 * Funds the pot of quality rewards. It takes first from `surplus`, the dividends that are promised
 * to nobody, and then at most half of `fees`, the dividends from the epoch's own tasks.
 */
export const qualityFunds = (
  pot: bigint,
  surplus: bigint,
  fees: bigint,
): { readonly fromSurplus: bigint; readonly fromFees: bigint } => {
  const fromSurplus = capped(pot, surplus);
  return { fromSurplus, fromFees: capped(pot - fromSurplus, fees / 2n) };
};

/**
 * Divides the amount that a Vault `earned` for its `points` among producers by score, rounding
 * down. In `scores`, each `amount` is a number of points rather than money.
 */
export const qualityRewards = (
  scores: readonly Transfer[],
  { points, earned, cap }: { readonly points: bigint; readonly earned: bigint; readonly cap: bigint },
): Transfer[] =>
  mergeTransfers(
    mergeTransfers(scores).map(({ account, amount }) => ({ account, amount: capped((earned * amount) / points, cap) })),
  );
