/** A histogram is of the values themselves, so losses are estimated for sums without centring. */
import { centringOf, clippingRange, momentsAt, withoutMiddles } from '@scs/planner/formats';
import type { PrintableAggregate, PrintableSum } from '../printable.ts';
import type { AggregateAnswer, PlainSum } from '../sums.ts';

export const canClip = (bound: number, { maxNorm }: PrintableSum): boolean => bound < maxNorm * (1 - 1e-9);

/** Whether the bound may clip a person who keeps to the row limits. Only that loss is estimated. */
export const clipsWithinLimit = ({ bound, sum }: Pick<PlainSum, 'bound' | 'sum'>): boolean =>
  canClip(bound, { ...sum, maxNorm: Math.min(sum.maxNorm, sum.limit ?? Infinity) });

/**
 * Undoes the centring of a sum that is clipped within its declared range. Others stay as they are.
 */
export const plainSum = (
  aggregate: PrintableAggregate,
  { sums, planned, bounds }: AggregateAnswer,
  index: number,
): PlainSum => {
  const presented = aggregate.sums[index]!;
  const moments = momentsAt(aggregate.block.measures, index);
  if (!moments || !planned || !bounds || !canClip(bounds[moments.values]!, aggregate.sums[moments.values]!))
    return { sum: presented, released: sums[index]!, bound: bounds?.[index] ?? Infinity };
  const { count, values, declared } = moments;
  const range = clippingRange(planned.sums[values]!.of, bounds[values]!, declared);
  const { middle, middleOfSquares } = centringOf(range);
  const isSquare = index !== values;
  const terms = isSquare
    ? [
        { of: count, times: middleOfSquares + middle ** 2 },
        { of: values, times: 2 * middle },
      ]
    : [{ of: count, times: middle }];
  return {
    range,
    sum: {
      ...presented,
      label: withoutMiddles(presented.label),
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
