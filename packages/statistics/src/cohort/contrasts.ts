/**
 * Compares two quotients of noised sums. Each gets a score interval, as Wilson's for a risk and
 * Fieller's for a ratio. The method of variance estimates recovery (MOVER) joins the two intervals.
 */
import { chiSquareTail } from '../fit/estimates.ts';
import { total } from '../numbers/total.ts';
import { clamp, Z95, type Interval } from '../numbers/gaussian.ts';
import type { Comparison, Figure } from './model.ts';
import { effectsOn, valuesOf, type Formula, type Noised } from './noised.ts';

export interface Quotient {
  readonly inputs: readonly Noised[];
  /** Both are linear in the inputs. */
  readonly numerator: Formula;
  readonly denominator: Formula;
  /** At a true quotient q, sampling gives numerator - q denominator the variance a + bq + cq^2. */
  readonly sampling: readonly [a: number, b: number, c: number];
  readonly range: Interval;
}

/** The quotient, with the values that lie within `z` standard errors of it. */
export type Scored = (z: number) => Figure;

/** Null if noise has left no positive denominator. */
export const scored = ({ inputs, numerator, denominator, sampling: [a, b, c], range }: Quotient): Scored | null => {
  const size = denominator(valuesOf(inputs));
  if (!(size > 0)) return null;
  const value = clamp(numerator(valuesOf(inputs)) / size, range);
  const ofExcess = effectsOn(inputs, (values) => numerator(values) - value * denominator(values));
  const ofSize = effectsOn(inputs, denominator);
  // At the distance d from the estimate, the whole variance is constant + linear d + square d^2.
  const constant = Math.max(0, a + b * value + c * value ** 2) + Math.hypot(...ofExcess) ** 2;
  const linear = b + 2 * c * value - 2 * total(ofExcess.map((effect, i) => effect * ofSize[i]!));
  const square = c + Math.hypot(...ofSize) ** 2;
  return (z) => {
    const leading = (size / z) ** 2 - square;
    if (leading <= 0) return { value, low: range.low, high: range.high };
    const root = Math.sqrt(linear ** 2 + 4 * leading * constant);
    const end = (sign: number): number => clamp(value + (linear + sign * root) / (2 * leading), range);
    return { value, low: end(-1), high: end(1) };
  };
};

const differenceOf = (first: Figure, second: Figure): Figure => {
  const value = second.value - first.value;
  return {
    value,
    low: value - Math.hypot(second.value - second.low, first.high - first.value),
    high: value + Math.hypot(second.high - second.value, first.value - first.low),
  };
};

/** The factor r at which the interval of above - r below begins at zero. */
const leastRatio = (above: Figure, below: Figure): number => {
  const product = above.value * below.value;
  const ofAbove = above.low * (2 * above.value - above.low);
  const ofBelow = below.high * (2 * below.value - below.high);
  return ofAbove && ofAbove / (product + Math.sqrt(Math.max(0, product ** 2 - ofAbove * ofBelow)));
};

const ratioOf = (first: Figure, second: Figure): Figure | null =>
  first.value > 0 && first.low >= 0 && second.low >= 0
    ? { value: second.value / first.value, low: leastRatio(second, first), high: 1 / leastRatio(first, second) }
    : null;

/** The p-value is the level at which the difference's interval reaches zero. */
const pValueOf = (first: Scored, second: Scored): number => {
  let z = 0;
  for (let step = 4; step > 1e-9; step /= 2) {
    const { low, high } = differenceOf(first(z + step), second(z + step));
    if (low > 0 || high < 0) z += step;
  }
  return chiSquareTail(z ** 2, 1);
};

export const contrastOf = (
  first: Scored | null,
  second: Scored | null,
): Pick<Comparison, 'difference' | 'ratio' | 'pValue'> => ({
  difference: first && second && differenceOf(first(Z95), second(Z95)),
  ratio: first && second && ratioOf(first(Z95), second(Z95)),
  pValue: first && second && pValueOf(first, second),
});
