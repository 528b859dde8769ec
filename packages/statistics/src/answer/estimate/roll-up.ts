/**
 * Answers from a finer stored table, by picking its cells and adding them up. The true sums are
 * estimated on the whole stored table first, because its bound and histogram are about all cells.
 *
 * For example, a stored table by month answers a question by year. A month that was suppressed for
 * too few people adds nothing to the year's value, but widens its interval.
 */
import { deviationAt } from '@scs/protocol/sql';
import { weightAt } from '@scs/planner/formats';
import { intervalOfDraws, SIMULATIONS, Z95, type Interval } from '../../numbers/gaussian.ts';
import type { PrintableAggregate } from '../printable.ts';
import { total } from '../../numbers/total.ts';
import { normalsOf } from '../clipping/restored-sum.ts';
import type { AggregateAnswer, Bias, EstimatedSum } from '../sums.ts';
import { trueSumsOf } from './true-sums.ts';

/** How the cells of an answer follow from those of a stored table. */
export interface RollUp {
  /** For each cell of the answer, the stored cells that it is the sum of. */
  readonly members: readonly (readonly number[])[];
  /** For each sum, the largest norm that a person can have in the stored table. */
  readonly maxNorms: readonly number[];
  /** The dimensions of the stored table. */
  readonly dimensions?: PrintableAggregate['dimensions'];
  /** The most people that a suppressed cell is likely to hold. */
  readonly hiddenPeople: number;
}

/** With `rollUp`, the sums have the cells of the stored table. */
export interface DerivableAnswer extends AggregateAnswer {
  readonly rollUp?: RollUp | undefined;
}

const totalBias = (parts: readonly Bias[]): Bias => ({
  likely: total(parts.map(({ likely }) => likely)),
  most: total(parts.map(({ most }) => most)),
  openSides: parts.flatMap(({ openSides }) => openSides),
});

/** The draws of the total of some stored cells. */
const drawsOfTotal = (stored: EstimatedSum, cells: readonly number[]): number[] => {
  const drawsByCell = cells.map(stored.draws);
  return Array.from({ length: SIMULATIONS }, (_, run) => total(drawsByCell.map((draws) => draws[run]!)));
};

/** The interval of the total of some stored cells. With losses, its draws may widen it. */
const intervalOfTotal = (stored: EstimatedSum, cells: readonly number[]): Interval => {
  if (cells.length === 1) return stored.interval(cells[0]!);
  const value = total(cells.map(stored.value));
  const halfWidth =
    Z95 * Math.hypot(...cells.map((cell) => deviationAt(stored.noised, cell) / weightAt(stored.weights, cell)));
  const ofNoise = { low: value - halfWidth, high: value + halfWidth };
  if (!stored.losses) return ofNoise;
  const { low, high } = intervalOfDraws(drawsOfTotal(stored, cells));
  return { low: Math.min(low, ofNoise.low), high: Math.max(high, ofNoise.high) };
};

/**
 * Adds up the stored cells of one sum. `hidden` is the range of what one suppressed cell may add.
 */
const rolledUp = (stored: EstimatedSum, { members }: RollUp, hidden: Interval, seed: number): EstimatedSum => {
  // The weights are those of the stored cells, so the result has none.
  const { weights: _weights, bias, isUnmeasured, ...rest } = stored;
  const { values, deviation } = stored.noised;
  const shown = members.map((cells) => cells.filter((cell) => values[cell] !== null));
  const suppressedIn = (cell: number): number => members[cell]!.length - shown[cell]!.length;
  // The table's total has the whole loss, wherever it fell.
  const isTotal = members.length === 1 && members[0]!.length === values.length;
  return {
    ...rest,
    ...(isUnmeasured && !isTotal && { isUnmeasured }),
    noised: {
      values: shown.map((cells) => (cells.length > 0 ? total(cells.map((cell) => values[cell]!)) : null)),
      deviation: deviation * Math.sqrt(Math.max(...shown.map((cells) => cells.length))),
    },
    value: (cell) => total(shown[cell]!.map(stored.value)),
    bias: bias && ((cell) => totalBias(shown[cell]!.map(bias))),
    interval: (cell) => {
      const { low, high } = intervalOfTotal(stored, shown[cell]!);
      return { low: low + suppressedIn(cell) * hidden.low, high: high + suppressedIn(cell) * hidden.high };
    },
    draws: (cell) => {
      const normal = normalsOf(~seed, cell);
      const hiddenDraw = (): number => {
        const share = normal() / Z95;
        return suppressedIn(cell) * Math.abs(share) * (share < 0 ? hidden.low : hidden.high);
      };
      return drawsOfTotal(stored, shown[cell]!).map((draw) => draw + hiddenDraw());
    },
  };
};

/**
 * Suppression drops the counts whose noise is low, so those that stay add up to too much. This
 * bounds the excess for each suppressed cell, by the mean of a truncated normal distribution.
 */
const survivorsExcess = ({ sums: [people], release }: AggregateAnswer): number => {
  const { deviation } = people!;
  const thresholdScore = (release?.threshold ?? Infinity) / deviation;
  return deviation * Math.sqrt(2 / Math.PI) * Math.exp(-(thresholdScore ** 2) / 2);
};

/**
 * Estimates the true sums of an aggregate, and rolls them up if the answer comes from a finer
 * table. `widen` may widen the intervals of the cells as the Task released them, before any
 * roll-up.
 */
export const estimatedSums = (
  aggregate: PrintableAggregate,
  answer: DerivableAnswer,
  seed: number,
  widen = (sums: EstimatedSum[]) => sums,
): EstimatedSum[] => {
  const { rollUp, bounds } = answer;
  if (!rollUp) return widen(trueSumsOf(aggregate, answer, seed));
  const asStored = {
    ...aggregate,
    dimensions: rollUp.dimensions ?? aggregate.dimensions,
    sums: aggregate.sums.map((sum, i) => ({ ...sum, maxNorm: rollUp.maxNorms[i]! })),
  };
  return widen(trueSumsOf(asStored, answer, seed)).map((stored, i) => {
    const most = rollUp.hiddenPeople * bounds![i]!;
    const least = aggregate.sums[i]!.of.fn === 'sum' ? -most : 0;
    const countsPeople = i === 0;
    const hidden = { low: countsPeople ? -survivorsExcess(answer) : least, high: most };
    return rolledUp(stored, rollUp, hidden, 1000 * seed + i);
  });
};
