/** Tells from their quartiles whether two sites' numbers seem to have different units. */

export interface Spread {
  readonly rows: number;
  readonly low: number;
  readonly median: number;
  readonly high: number;
}

/** Haemoglobin in g/dL is 1.6 times that in mmol/L, as kilometres are of miles. */
const TELLING_RATIO = 1.4;
/** Skewed values overlap even in different units, so they need a larger ratio. */
const SKEWED_RATIO = 2;
/** A statement may compare hundreds of cells, and none should differ by chance. */
const STANDARD_ERRORS = 5;

/** The error of a log-normal sample's log median is about its log quartile range over √n. */
const logError = ({ low, high, rows }: Spread): number => Math.log(high / low) / Math.sqrt(rows);

const isScaledUp = (small: Spread, large: Spread): boolean => {
  const isApart = small.high < large.low;
  if (isApart && large.median > SKEWED_RATIO * small.median) return true;
  if (small.low <= 0) return false;
  const ratio = Math.min(large.low / small.low, large.median / small.median, large.high / small.high);
  const error = Math.hypot(logError(small), logError(large));
  return ratio > (isApart ? TELLING_RATIO : SKEWED_RATIO) && Math.log(ratio) > STANDARD_ERRORS * error;
};

export const haveOtherScales = (a: Spread, b: Spread): boolean => isScaledUp(a, b) || isScaledUp(b, a);

export const pairsOf = <T>(all: readonly T[]): (readonly [T, T])[] =>
  all.flatMap((a, i) => all.slice(i + 1).map((b) => [a, b] as const));
