/**
 * Weights keep a dominant cell from setting the noise of all (docs/design/intervals.md, "Weighting cells"). The plan
 * multiplies each row by its cell's weight, and the reader divides the noised cell by it:
 *
 *   sum(spend)   becomes   sum(spend * coalesce(lookup(department: GROCERY -> 1, FLORAL -> 6)))
 *   count(*)     becomes   sum(coalesce(lookup(...)))
 *
 * The planner never writes a coalesce of one argument, so that form marks the weights.
 */
import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import { cellCount, type Contribution, type Dimension, type Expression } from '@scs/protocol/sql';

export const CellWeights = z.strictObject({
  /** The index of the dimension whose values have the weights. */
  dimension: z.int().min(0),
  /** The number of consecutive cells that have the same value of that dimension. */
  stride: z.int().min(1),
  /** One for each of its values. */
  factors: z.array(z.int().min(1)).min(1).readonly(),
});
export type CellWeights = z.infer<typeof CellWeights>;

export const weightsAlong = (
  dimensions: readonly Dimension[],
  dimension: number,
  factors: readonly number[],
): CellWeights => ({ dimension, stride: cellCount({ dimensions: dimensions.slice(dimension + 1) }), factors });

export const weightAt = (weights: CellWeights | undefined, cell: number): number =>
  weights ? weights.factors[Math.floor(cell / weights.stride) % weights.factors.length]! : 1;

/** The share of the noise that remains after the division: the root mean square of 1 / weight. */
export const noiseKept = (weights: CellWeights | undefined): number =>
  weights ? Math.hypot(...weights.factors.map((factor) => 1 / factor)) / Math.sqrt(weights.factors.length) : 1;

/**
 * Whether cell weights apply to a sum. People and distinct things count once, whatever their rows
 * weigh.
 */
export const takesWeights = (of: Contribution): boolean => of.fn === 'sum' || (of.fn === 'count' && !of.value);

export const weighted = (
  of: Contribution,
  dimensions: readonly Dimension[],
  weights: CellWeights | undefined,
): Contribution => {
  if (!weights) return of;
  const { value, cells } = dimensions[weights.dimension]!;
  const lookup: Expression = { op: 'lookup', value, from: cells, to: weights.factors.map(String), type: 'integer' };
  const weight: Expression = { op: 'coalesce', args: [lookup] };
  return { ...of, fn: 'sum', value: of.fn === 'sum' ? { op: 'multiply', args: [of.value, weight] } : weight };
};

/** The inverse of `weighted`. */
export const withoutWeights = (
  of: Contribution,
  dimensions: readonly Dimension[],
): { readonly of: Contribution; readonly weights?: CellWeights } => {
  if (of.fn !== 'sum') return { of };
  const { value, ...rest } = of;
  const [amount, weight] = value.op === 'multiply' ? value.args : [undefined, value];
  const lookup = weight?.op === 'coalesce' && weight.args.length === 1 ? weight.args[0] : undefined;
  if (lookup?.op !== 'lookup') return { of };
  const dimension = dimensions.findIndex((one) => isDeepStrictEqual(one, { value: lookup.value, cells: lookup.from }));
  const factors = CellWeights.shape.factors.safeParse(lookup.to.map(Number)).data;
  if (dimension < 0 || !factors) return { of };
  return {
    of: amount ? { ...rest, value: amount } : { ...rest, fn: 'count' },
    weights: weightsAlong(dimensions, dimension, factors),
  };
};
