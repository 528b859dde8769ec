/**
 * Estimates a mean or a variance whose values were clipped within their declared range.
 * The histogram is of the values themselves, so the losses are estimated for their plain sums:
 * L1 for x, and L2 for x². The sum of x - c then lacks L1, and that of (x - c)² lacks L2 - 2c L1.
 */
import { centringOf, clippingRange, momentsAt, withoutMiddles, type Moments, type ValueRange } from '../../centring.ts';
import type { PrintableAggregate } from '../../presentation/printable.ts';
import type { AggregateAnswer, EstimatedSum, PlainSum } from '../sums.ts';

export interface ClippedMoments extends Moments {
  readonly range: ValueRange;
}

/** Undefined unless the sum at `index` is centred, and its bound is below its declared range's. */
export const clippedMomentsAt = (
  { block, sums }: PrintableAggregate,
  { planned, bounds }: AggregateAnswer,
  index: number,
): ClippedMoments | undefined => {
  const moments = momentsAt(block.measures, index);
  if (!moments || !planned || !bounds) return undefined;
  const { values, declared } = moments;
  if (bounds[values]! >= sums[values]!.maxNorm * (1 - 1e-9)) return undefined;
  return { ...moments, range: clippingRange(planned.sums[values]!.of, bounds[values]!, declared) };
};

export const plainSum = (
  aggregate: PrintableAggregate,
  { sums }: AggregateAnswer,
  index: number,
  moments: ClippedMoments,
): PlainSum => {
  const { count, values, declared, range } = moments;
  const { middle, middleOfSquares } = centringOf(range);
  const isSquare = index !== values;
  const terms = isSquare
    ? [
        { of: count, times: middleOfSquares + middle ** 2 },
        { of: values, times: 2 * middle },
      ]
    : [{ of: count, times: middle }];
  const own = aggregate.sums[index]!;
  return {
    sum: {
      ...own,
      label: withoutMiddles(own.label),
      maxNorm: Infinity,
      rowLimit: Math.max(-declared.low, declared.high),
      squaresOf: isSquare ? values : undefined,
    },
    released: {
      values: sums[index]!.values.map((value, cell) =>
        value === null ? null : terms.reduce((sum, { of, times }) => sum + times * sums[of]!.values[cell]!, value),
      ),
      deviation: Math.hypot(sums[index]!.deviation, ...terms.map(({ of, times }) => times * sums[of]!.deviation)),
    },
    bound: Math.max(-range.low, range.high) ** (isSquare ? 2 : 1),
  };
};

/** An aggregate's sums in three forms, whose draws have the same seeds. */
interface Estimates {
  readonly centred: readonly EstimatedSum[];
  readonly plain: readonly EstimatedSum[];
  /** The plain ones with their loss added back. */
  readonly restored: readonly EstimatedSum[];
}

export const centredWithLoss = (
  { centred, plain, restored }: Estimates,
  index: number,
  { values, range }: ClippedMoments,
): EstimatedSum => {
  const crossTerm = index === values ? 0 : 2 * centringOf(range).middle;
  const withLoss = (read: (sum: EstimatedSum) => readonly number[]): number[] => {
    const lossOf = (at: number): number[] => {
      const kept = read(plain[at]!);
      return read(restored[at]!).map((number, i) => number - kept[i]!);
    };
    const own = lossOf(index);
    const ofValues = crossTerm === 0 ? own : lossOf(values);
    return read(centred[index]!).map((number, i) => number + own[i]! - crossTerm * ofValues[i]!);
  };
  return {
    ...restored[index]!,
    noised: centred[index]!.noised,
    range,
    value: (cell) => withLoss((sum) => [sum.value(cell)])[0]!,
    draws: (cell) => withLoss((sum) => sum.draws(cell)),
    interval: (cell) => {
      const ends = withLoss((sum) => [sum.interval(cell).low, sum.interval(cell).high]);
      return { low: Math.min(...ends), high: Math.max(...ends) };
    },
  };
};
