/**
 * A plan may centre a sum to lower its noise: for ages from 0 to 100, it adds up `age - 50`. A
 * histogram is of the values themselves, so losses are estimated for the plain, uncentred sums.
 */
import { deviationAt, type Estimate } from '@scs/protocol/sql';
import { centringOf, clippingRange, momentsAt, withoutMiddles } from '@scs/planner/formats';
import type { PrintableAggregate, PrintableSum } from '../printable.ts';
import type { AggregateAnswer, PlainSum } from '../sums.ts';

/** A smaller relative difference is floating-point error. */
const TOLERANCE = 1e-9;

export const canClip = (bound: number, { maxNorm }: PrintableSum): boolean => bound < maxNorm * (1 - TOLERANCE);

/** Whether the bound may clip a person who keeps to the row limits. Only that loss is estimated. */
export const clipsWithinLimit = ({ bound, sum }: Pick<PlainSum, 'bound' | 'sum'>): boolean =>
  canClip(bound, { ...sum, maxNorm: Math.min(sum.maxNorm, sum.limit ?? Infinity) });

interface Multiple {
  readonly of: Estimate;
  readonly times: number;
}

/** Adds multiples of other sums to each shown cell. Their independent noise adds in quadrature. */
export const plusMultiples = ({ values, deviation, deviations }: Estimate, terms: readonly Multiple[]): Estimate => ({
  values: values.map((value, cell) =>
    value === null ? null : terms.reduce((sum, { of, times }) => sum + times * of.values[cell]!, value),
  ),
  deviation: Math.hypot(deviation, ...terms.map(({ of, times }) => times * of.deviation)),
  ...(deviations && {
    deviations: deviations.map((own, cell) =>
      Math.hypot(own, ...terms.map(({ of, times }) => times * deviationAt(of, cell))),
    ),
  }),
});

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
  const { count: countIndex, values: valuesIndex, declared } = moments;
  const range = clippingRange(planned.sums[valuesIndex]!.of, bounds[valuesIndex]!, declared);
  const { middle, middleOfSquares } = centringOf(range);
  const isSquare = index !== valuesIndex;
  // With the middle c, x = (x - c) + c, and x² = (x - c)² + c² + 2c (x - c).
  // Centring also took `middleOfSquares` from each square.
  const takenByCentring = isSquare
    ? [
        { of: sums[countIndex]!, times: middleOfSquares + middle ** 2 },
        { of: sums[valuesIndex]!, times: 2 * middle },
      ]
    : [{ of: sums[countIndex]!, times: middle }];
  return {
    range,
    sum: {
      ...presented,
      label: withoutMiddles(presented.label),
      maxNorm: Infinity,
      rowLimit: Math.max(-declared.low, declared.high),
      squaresOf: isSquare ? valuesIndex : undefined,
    },
    released: plusMultiples(sums[index]!, takenByCentring),
    bound: Math.max(-range.low, range.high) ** (isSquare ? 2 : 1),
  };
};
