/**
 * The noise of a mean grows with its column's range. If a study expects far narrower values, a
 * comparison also releases the winsorised sums (Tukey 1962), and uses them if the data agree.
 *
 * Winsorising clamps each value to narrower limits. `whole` is the column with its declared range,
 * and `limited` is the clamped column. An arm is one of the compared groups.
 */
import type { RowColumn } from '@scs/planner';
import { deltaMethod, type Moments, type Noised } from '@scs/statistics/cohort';
import { Z95 } from '@scs/statistics/numbers';
import { expectedMoments, isLongTailed, statedPeople, type Expectations } from './expected.ts';
import { sumOfSquaredDeviations, uncentredSum, type Summand } from './sums.ts';

/** Three deviations on each side hold all but 0.3 % of a normal distribution. */
const LEAST_DEVIATIONS = 3;
/**
 * A limit at k standard deviations shifts a mean by at most 1 / (4k) standard deviations (Scarf
 * 1958). So k grows with sqrt(people), as in Catoni (2012), and that bias shrinks with the standard
 * error. With this divisor, k exceeds `LEAST_DEVIATIONS` from about 2,300 people on.
 */
const ROOT_PEOPLE_PER_DEVIATION = 16;
/** The two further sums cost budget, so the limits must leave at most this part of the range. */
const WORTHWHILE_PART = 0.6;
/**
 * An arm's mean must lie this many standard deviations inside each limit. Any nearer, over 2 % of
 * normally distributed values would lie beyond the limit.
 */
const LEAST_ROOM_DEVIATIONS = 2;
/** If less of the expected variance lies within the limits, the tails carry the mean. */
const LEAST_VARIANCE_KEPT = 0.5;
/** Noise alone puts an arm's two means this far apart once in 370 answers. */
const DISAGREEING_DEVIATIONS = 3;
/**
 * Noise of half the standard error widens an interval by only 12 %. Up to that much noise,
 * winsorising is not worth its bias.
 */
const SLIGHT_NOISE = 0.5;

export interface Winsorising {
  readonly whole: RowColumn;
  readonly limited: Summand;
  readonly expectedVariance: number;
}

/**
 * Chooses limits around the expected mean. Undefined without expectations, for a long tail, and
 * where it would gain little.
 */
export const winsorisingOf = (whole: RowColumn, expected: Expectations): Winsorising | undefined => {
  const { values } = whole;
  const moments = expectedMoments(whole, expected);
  const people = statedPeople(expected);
  if (!moments || !people || isLongTailed(moments, values)) return undefined;
  const { mean, deviation } = moments;
  const reach = deviation * Math.max(LEAST_DEVIATIONS, Math.sqrt(people) / ROOT_PEOPLE_PER_DEVIATION);
  // The limits are rounded outward, at the second significant digit of `reach`.
  const secondDigit = 10 ** (Math.floor(Math.log10(reach)) - 1);
  const step = values.type === 'integer' ? Math.max(1, secondDigit) : secondDigit;
  const low = Math.max(values.low, step * Math.floor((mean - reach) / step));
  const high = Math.min(values.high, step * Math.ceil((mean + reach) / step));
  if (high - low > WORTHWHILE_PART * (values.high - values.low)) return undefined;
  const limited = { ...whole, values: { ...values, low, high }, isWinsorised: true };
  return { whole, limited, expectedVariance: deviation ** 2 };
};

/**
 * Picks the count and the winsorised sums from an arm's sums, which are in this order: people, sum,
 * squares, winsorised sum, winsorised squares.
 */
export const limitedSums = ([people, _sum, _squares, ...limited]: readonly Noised[]): Noised[] => [people!, ...limited];

const momentsOf = (column: RowColumn, sums: readonly Noised[]): Moments => ({
  mean: deltaMethod(sums, ([people, sum]) => uncentredSum(column, people!, sum!) / people!),
  variance: deltaMethod(
    sums,
    ([people, sum, squares]) => sumOfSquaredDeviations(column, people!, sum!, squares!) / people!,
  ),
});

/** Whether an arm's mean has only slight noise even without winsorising. */
export const isPreciseWithout = ({ whole, expectedVariance }: Winsorising, arm: readonly Noised[]): boolean =>
  momentsOf(whole, arm).mean.deviation <= SLIGHT_NOISE * Math.sqrt(expectedVariance / arm[0]!.value);

/** Whether an arm's sums show no sign that the limits cut off much. */
export const fitsLimits = ({ whole, limited, expectedVariance }: Winsorising, arm: readonly Noised[]): boolean => {
  // Each `.deviation` below is the standard deviation of an estimate's noise.
  const plain = momentsOf(whole, arm).mean;
  const { mean, variance } = momentsOf(limited, limitedSums(arm));
  const meansAgree =
    Math.abs(plain.value - mean.value) <= DISAGREEING_DEVIATIONS * Math.hypot(plain.deviation, mean.deviation);
  const keepsVariance = variance.value + Z95 * variance.deviation >= LEAST_VARIANCE_KEPT * expectedVariance;
  const spreadOfValues = Math.sqrt(Math.max(expectedVariance, variance.value - Z95 * variance.deviation));
  const room = Math.min(
    limited.values.low > whole.values.low ? mean.value - limited.values.low : Infinity,
    limited.values.high < whole.values.high ? limited.values.high - mean.value : Infinity,
  );
  return meansAgree && keepsVariance && room >= LEAST_ROOM_DEVIATIONS * spreadOfValues;
};
