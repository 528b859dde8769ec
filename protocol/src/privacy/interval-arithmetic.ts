/**
 * Interval arithmetic in fixed point with 512 fractional bits (rule B7). Every step rounds outward,
 * so the result contains the exact value. The samplers use it for thresholds, and the accounting
 * for logarithms.
 */

export const PRECISION = 512n;
export const ONE = 1n << PRECISION;

/** A real number x with low <= x * 2^512 <= high. */
export interface Interval {
  readonly low: bigint;
  readonly high: bigint;
}

/** Returns a / b rounded up, for b > 0. */
export const ceilDivide = (a: bigint, b: bigint): bigint => a / b + (a > 0n && a % b !== 0n ? 1n : 0n);
export const bitLength = (n: bigint): number => n.toString(2).length;

export const product = (a: Interval, b: Interval): Interval => ({
  low: (a.low * b.low) >> PRECISION,
  high: ceilDivide(a.high * b.high, ONE),
});

/**
 * Computes exp(-top/bottom) for 0 <= top/bottom <= 1/2 by the alternating series, whose partial
 * sums enclose the limit.
 */
const expOfSmall = (top: bigint, bottom: bigint): Interval => {
  let term: Interval = { low: ONE, high: ONE };
  let sum: Interval = term;
  for (let n = 1n; term.high > 1n; n++) {
    term = { low: (term.low * top) / (bottom * n), high: ceilDivide(term.high * top, bottom * n) };
    sum =
      n % 2n === 1n
        ? { low: sum.low - term.high, high: sum.high - term.low }
        : { low: sum.low + term.low, high: sum.high + term.high };
  }
  return { low: sum.low - term.high, high: sum.high + term.high };
};

/** Computes exp(-top/bottom) for top/bottom >= 0 by halving the argument and squaring back. */
export const expOfMinus = (top: bigint, bottom: bigint): Interval => {
  let halvings = 0n;
  while (2n * top > bottom << halvings) halvings++;
  let value = expOfSmall(top, bottom << halvings);
  for (let i = 0n; i < halvings; i++) value = product(value, value);
  return value;
};

/** Computes 2 artanh(x) = ln((1+x)/(1-x)) by its series, for 0 <= x = top/bottom <= 1/3. */
const twiceArtanh = (top: bigint, bottom: bigint, bits = PRECISION): Interval => {
  const negligible = ONE >> bits;
  let power: Interval = { low: (2n * ONE * top) / bottom, high: ceilDivide(2n * ONE * top, bottom) };
  let sum: Interval = power;
  for (let n = 3n; power.high > negligible; n += 2n) {
    power = {
      low: (power.low * top * top) / (bottom * bottom),
      high: ceilDivide(power.high * top * top, bottom * bottom),
    };
    sum = { low: sum.low + power.low / n, high: sum.high + ceilDivide(power.high, n) };
  }
  // The omitted tail is bounded by a geometric series of ratio 1/9 that starts below the last term.
  return { low: sum.low, high: sum.high + power.high + 1n };
};

let ln2: Interval | undefined;

/**
 * Computes ln(top/bottom) for top >= bottom > 0. It factors out powers of two and then uses the
 * series of artanh, down to terms of 2^-bits. Throws RangeError if the ratio is below 1.
 */
export const lnOf = (top: bigint, bottom: bigint, bits = PRECISION): Interval => {
  if (bottom <= 0n || top < bottom) throw new RangeError('the logarithm is taken of a rational of at least 1');
  // Write the ratio as 2^twos * r, with r from 2/3 to 4/3. Then ln(r) = 2 artanh((r-1)/(r+1)).
  let twos = BigInt(bitLength(top / bottom) - 1);
  if (top > bottom << twos && 3n * top > (bottom << twos) * 4n) twos++;
  ln2 ??= twiceArtanh(1n, 3n);
  const whole: Interval = { low: ln2.low * twos, high: ln2.high * twos };
  const base = bottom << twos;
  if (top >= base) {
    const rest = twiceArtanh(top - base, top + base, bits);
    return { low: whole.low + rest.low, high: whole.high + rest.high };
  }
  const rest = twiceArtanh(base - top, top + base, bits);
  return { low: whole.low - rest.high, high: whole.high - rest.low };
};
