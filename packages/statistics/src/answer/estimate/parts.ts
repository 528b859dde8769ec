/**
 * Restores a part, such as count(*) FILTER (WHERE bought), from which the plan subtracted half of
 * its whole. The part's draws hold the whole's, so that this noise cancels in a rate.
 */
import { partIn, type PartCentring } from '@scs/planner/formats';
import type { Estimate } from '@scs/protocol/sql';
import { plusMultiples } from '../clipping/plain-sum.ts';
import { combined, type TrueSum } from '../clipping/restored-sum.ts';
import type { AggregateAnswer, EstimatedSum } from '../sums.ts';

type Released = Pick<AggregateAnswer, 'sums' | 'planned'>;

export const centringAt = ({ planned }: Pick<Released, 'planned'>, index: number): PartCentring | undefined =>
  planned && partIn(planned.sums[index]!.of, planned.sums);

/** Set for a sum that is centred on a count of rows. Only such parts are clipped with their whole. */
export const rowCentringAt = (answer: Pick<Released, 'planned'>, index: number): PartCentring | undefined =>
  answer.planned?.sums[index]!.sharedFactor === undefined ? undefined : centringAt(answer, index);

/** A released sum with the deviation of its noise. A centred part gets its whole's half back. */
export const releasedSum = (answer: Released, index: number): Estimate => {
  const { sums } = answer;
  const centring = centringAt(answer, index);
  return centring ? plusMultiples(sums[index]!, [{ of: sums[centring.whole]!, times: centring.middle }]) : sums[index]!;
};

/** Computes a part from the estimate of its whole among `sums`. Any other sum stays as it is. */
export const withWhole = (sum: EstimatedSum, sums: readonly TrueSum[]): EstimatedSum => {
  if (!sum.part) return sum;
  const { centred, middle } = sum.part;
  const whole = sums[sum.part.whole]!;
  const { value, draws } = combined((read) => read(centred) + middle * read(whole));
  const reach = (cell: number, end: 'low' | 'high'): number =>
    Math.hypot(
      centred.interval(cell)[end] - centred.value(cell),
      middle * (whole.interval(cell)[end] - whole.value(cell)),
    );
  return {
    ...sum,
    value,
    draws,
    interval: (cell) => ({ low: value(cell) - reach(cell, 'low'), high: value(cell) + reach(cell, 'high') }),
  };
};

/** The noise of each simulated run, if the sum at `index` is released as `noised`. */
type NoiseOf = (index: number, noised: Estimate, cell: number) => readonly number[];

/**
 * A centred sum over several rows of a person is estimated as a plain sum, because clipping takes the same from both.
 * That estimate samples all its noise anew, so the share that comes from the count is replaced by the count's samples.
 */
const withNoiseOfWhole = (
  sum: EstimatedSum,
  index: number,
  { whole, middle }: PartCentring,
  answer: Released,
  noiseOf: NoiseOf,
): EstimatedSum['draws'] => {
  const plain = releasedSum(answer, index);
  return (cell) => {
    const drawnAnew = noiseOf(index, plain, cell);
    const ofPart = noiseOf(index, answer.sums[index]!, cell);
    const ofWhole = noiseOf(whole, answer.sums[whole]!, cell);
    const growth = sum.value(cell) / plain.values[cell]! || 1;
    return sum
      .draws(cell)
      .map((draw, run) => draw + growth * (ofPart[run]! + middle * ofWhole[run]! - drawnAnew[run]!));
  };
};

/** Restores the parts among the estimates of an answer's sums. */
export const withParts = (sums: readonly EstimatedSum[], answer: Released, noiseOf: NoiseOf): EstimatedSum[] =>
  sums.map((sum, index) => {
    const centring = centringAt(answer, index);
    if (!centring) return sum;
    const noised = releasedSum(answer, index);
    if (!rowCentringAt(answer, index)) return withWhole({ ...sum, noised, part: { ...centring, centred: sum } }, sums);
    const restored = { ...sum, noised, draws: withNoiseOfWhole(sum, index, centring, answer, noiseOf) };
    const centred = combined((read) => read(restored) - centring.middle * read(sums[centring.whole]!));
    return { ...restored, part: { ...centring, centred } };
  });

/** Returns the `widened` sums, but widens each part by its share of its whole's widening. */
export const widenedAlike = (sums: readonly EstimatedSum[], widened: readonly EstimatedSum[]): EstimatedSum[] =>
  sums.map((sum, index) => {
    if (!sum.part) return widened[index]!;
    const { whole, middle } = sum.part;
    return { ...sum, ...combined((read) => read(sum) + middle * (read(widened[whole]!) - read(sums[whole]!))) };
  });
