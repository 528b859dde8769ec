/**
 * Widens a sum's interval for the people whom noise may hide. The estimate stays.
 *
 * A person above the sum's bound is clipped to it, and the loss is the part that this removes.
 */
import { hasPeriods, weightAt } from '@scs/planner/formats';
import { HIDDEN_PEOPLE } from '../../tuning.ts';
import { stratifiedNormals, type Interval } from '../../numbers/gaussian.ts';
import { total } from '../../numbers/total.ts';
import { hiddenLoss, type HiddenLoss } from '../clipping/hidden-loss.ts';
import { amountOf, lostShares, partOfEvenSpread } from '../clipping/restored-sum.ts';
import type { EstimatedAggregate, EstimatedSum } from '../sums.ts';

const NO_LOSS: HiddenLoss = { share: 0, norm: 0, isUnchecked: false };

/** All counts use one seed, so that they gain their hidden rows in the same runs, and a rate does not move. */
const SEEDS = { rows: -1, spread: -2 };

/** The hidden loss by the sum's own histogram. */
const ownLoss = ({ aggregate, answer, sums }: EstimatedAggregate, index: number, heaviest?: number): HiddenLoss => {
  const { sum, bound, range } = sums[index]!.plain!;
  const histogram = answer.histograms?.[index];
  if (!histogram || sum.scale === 'square' || sum.of.fn === 'people' || sum.of.fn === 'histogram') return NO_LOSS;
  // A plain sum of centred values keeps their range as `rowLimit`. With many rows, their count has its own loss.
  const ofValue = range ? sum.rowLimit! : aggregate.sums[index]!.maxNorm;
  return hiddenLoss({ histogram, sum, bound, limit: Math.min(ofValue, sum.limit ?? Infinity), heaviest });
};

/** A sum under the bound of its rows has no histogram. It loses their rows, each with at most the highest value. */
const lossOf = (estimated: EstimatedAggregate, index: number): HiddenLoss => {
  const { aggregate, answer, sums } = estimated;
  const { heaviest, perRow } = aggregate.sums[index]!;
  if (!perRow || answer.histograms?.[index]) return ownLoss(estimated, index, heaviest);
  const ofRows = ownLoss(estimated, perRow.count, aggregate.sums[perRow.count]!.heaviest);
  const usual = amountOf(sums[index]!.plain!.released) / amountOf(sums[perRow.count]!.plain!.released);
  const byRows = { ...ofRows, share: (ofRows.share * perRow.most) / usual };
  if (heaviest === undefined) return byRows;
  const byDeclaration = ownLoss(estimated, perRow.count, heaviest);
  const isTighter = !byDeclaration.isUnchecked && byDeclaration.share < byRows.share;
  return isTighter ? byDeclaration : byRows;
};

/** The two amounts that a cell may have lost beyond what its estimate adds back. */
interface FurtherLosses {
  /** To hidden people. */
  readonly byPeople: (cell: number) => number;
  /** If heavy people are in more cells than others. A small cell then loses more. */
  readonly bySpread: (cell: number) => number;
}

const widenedInterval = (sum: EstimatedSum, { byPeople, bySpread }: FurtherLosses, cell: number): Interval => {
  const value = sum.value(cell);
  const { low, high } = sum.interval(cell);
  // The shorter side stands for the noise. The longer side also holds the fitted tail's loss, which
  // the further losses replace.
  const noise = Math.min(value - low, high - value);
  const ends = [byPeople(cell), bySpread(cell)].map((lost) => value + Math.sign(lost) * Math.hypot(lost, noise));
  return { low: Math.min(low, ...ends), high: Math.max(high, ...ends) };
};

/** Each loss holds in a few runs, just enough to reach the end of a percentile interval. */
const widenedDraws = (
  sum: EstimatedSum,
  { byPeople, bySpread }: FurtherLosses,
  seed: number,
): EstimatedSum['draws'] => {
  const isFar = (z: number): boolean => z > HIDDEN_PEOPLE.drawsAbove;
  const hasPeople = stratifiedNormals(seed).map(isFar);
  const isSpread = stratifiedNormals(SEEDS.spread).map(isFar);
  const shift = (cell: number, run: number): number => {
    if (hasPeople[run]) return byPeople(cell);
    return isSpread[run] ? bySpread(cell) : 0;
  };
  return (cell) => sum.draws(cell).map((draw, run) => draw + shift(cell, run));
};

/** Widens a sum's interval and draws. Hidden people may have cost at least `leastShare` of the sum. */
export const withHiddenPeople = (estimated: EstimatedAggregate, index: number, leastShare = 0): EstimatedSum => {
  const sum = estimated.sums[index]!;
  // Centred squares have no histogram, and lose the people that their values lose.
  const valuesIndex = sum.plain?.range ? (sum.plain.sum.squaresOf ?? index) : index;
  const { plain, losses, weights } = estimated.sums[valuesIndex]!;
  if (!plain || !losses) return sum;

  const { share, norm, isUnchecked, isLikely } = lossOf(estimated, valuesIndex);
  const ofKept = Math.max(share * (1 + lostShares(losses)(0.5)), leastShare);
  // Business customers may all be in one segment, but hardly in one week.
  const wholeTable =
    isLikely && !hasPeriods(estimated.aggregate) ? total(plain.released.values.map(Number)) : undefined;
  const byPeople = (cell: number): number => {
    const amount = (ofKept * (wholeTable ?? plain.released.values[cell]!)) / weightAt(weights, cell);
    if (valuesIndex === index) return amount;
    // Clipping x to b takes (x - b)(x + b - 2c) from its square around c.
    return Math.abs(amount) * (norm + plain.bound - Math.abs(plain.range!.low + plain.range!.high));
  };

  const evenAmount = partOfEvenSpread(plain.released, losses) * amountOf(plain.released);
  const evenLoss = lostShares(losses)(HIDDEN_PEOPLE.evenLoss) * evenAmount;
  const bySpread = (cell: number): number => {
    const added = Math.abs(sum.value(cell) - sum.noised.values[cell]!);
    return plain.range ? 0 : Math.sign(sum.value(cell)) * Math.max(0, evenLoss / weightAt(weights, cell) - added);
  };

  const further = { byPeople, bySpread };
  const isSquare = estimated.aggregate.sums[index]!.scale === 'square';
  return {
    ...sum,
    allowance: isUnchecked ? 'unchecked' : 'checked',
    // A declaration limits totals, and says little of their squares.
    mayHideOutliers: isSquare && sum.mayHideOutliers === true,
    interval: (cell) => widenedInterval(sum, further, cell),
    draws: widenedDraws(sum, further, plain.sum.scale === 'count' ? SEEDS.rows : valuesIndex),
  };
};
