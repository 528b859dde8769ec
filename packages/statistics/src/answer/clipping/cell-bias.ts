/**
 * Estimates each cell's bias where clipping fell unevenly on the cells of a table. Clipping limits
 * each person's contribution, and the estimate adds the same lost share back to every cell. A heavy
 * cell lost more than that share, so it gets too little, and the others too much.
 *
 * This sensitivity analysis divides the table's loss again, by each cell's load: its relative rate
 * of loss (heavy-cells.ts). It assumes no further people, and it moves no estimate.
 */
import type { Estimate } from '@scs/protocol/sql';
import { CELL_BIAS, LOSS, NOTABLE } from '../../tuning.ts';
import { Z95 } from '../../numbers/gaussian.ts';
import { total } from '../../numbers/total.ts';
import type { PrintableAggregate } from '../printable.ts';
import type { AggregateAnswer, Bias, PlainSum } from '../sums.ts';
import { loadsByLoss, loadsByMean, loadsByNorm, type CellLoads } from './heavy-cells.ts';
import type { Loss } from './loss.ts';
import { amountOf, cancellation, estimateFraction, lostShares, quantilesOf, spreadOf } from './restored-sum.ts';

/** One of the sums that clipping scales by a shared factor, with its index in the aggregate. */
export interface ClippedSum extends PlainSum {
  readonly index: number;
  readonly losses: readonly Loss[];
}

/**
 * Finds the heavy cells: by measured losses if the Task has them, and else by the cells' means.
 * Sums that share a factor lose the same people, so one of them speaks for all. Undefined if the
 * answer shows neither.
 */
export const cellLoadsOf = (
  group: readonly ClippedSum[],
  { sums, factors }: PrintableAggregate,
  answer: AggregateAnswer,
): CellLoads | undefined => {
  for (const { index, released, losses } of group) {
    const centred = answer.centredLosses?.[index];
    if (!centred) continue;
    const measured = loadsByLoss(released, centred);
    if (measured.size > 0) return measured;
    return loadsByNorm(released, centred, answer.sums[0]!, quantilesOf(losses, ({ kept }) => kept)(0.5));
  }
  const representative = group.findLast(
    ({ sum }) => sum.scale !== 'square' && !['people', 'histogram'].includes(sum.of.fn),
  );
  // Sum 0 counts people. If it shares a factor, a clipped person counts as less than one.
  const countsWholePeople = factors[0] === undefined;
  if (!representative || !countsWholePeople) return undefined;
  const isInOneCell =
    sums[0]!.maxNorm <= 1 || spreadOf(representative.released, representative.losses) < CELL_BIAS.oneCellSpread;
  return isInOneCell ? loadsByMean(representative, answer.sums[0]!, answer.scaledDown) : undefined;
};

/** Whether the table lost so much that a cell would be far off if the loss fell on it alone. */
export const mayFallOnOneCell = ({ released, losses }: Pick<ClippedSum, 'released' | 'losses'>): boolean => {
  const sizes = released.values.flatMap((value) => (value === null ? [] : Math.abs(value)));
  if (sizes.length < 2) return false;
  const lostAt = quantilesOf(losses, ({ lost }) => lost);
  const harmless = Math.max(Z95 * released.deviation, NOTABLE.share * Math.min(...sizes));
  return lostAt(estimateFraction(losses)) > harmless && lostAt(LOSS.lowQuantile) > harmless / 2;
};

/** Returns a function that gives the bias of a shown cell. Undefined if no cell is heavy. */
export const cellBias = (
  kept: Estimate,
  losses: readonly Loss[],
  loads: CellLoads,
): ((cell: number) => Bias) | undefined => {
  if (loads.size === 0) return undefined;
  const meanRate = total([...loads].map(([cell, { rate }]) => rate * Math.abs(kept.values[cell]!))) / amountOf(kept);
  const shareAt = lostShares(losses);
  // Nothing is added back as far as positive and negative amounts cancel. `added` is the share by
  // which the estimate grew, and `highest` is the share at the upper end of its interval.
  const ofOneSign = 1 - cancellation(kept, losses);
  const added = ofOneSign * shareAt(estimateFraction(losses));
  const highest = ofOneSign * shareAt(LOSS.ends.high);
  return (cell) => {
    const value = kept.values[cell]!;
    const { isHeavy, rate, measuredShare, isSaturated } = loads.get(cell)!;
    // The cell loses the table's share times its relative rate, and at least its measured share.
    const shiftIfTableLost = (share: number): number =>
      value * (Math.max((share * rate) / meanRate, measuredShare) - added);
    return {
      likely: shiftIfTableLost(added),
      most: shiftIfTableLost(isHeavy ? highest : added),
      openSides: isSaturated ? [value < 0 ? -Infinity : Infinity] : [],
    };
  };
};
