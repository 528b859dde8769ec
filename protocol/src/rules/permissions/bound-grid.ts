/**
 * The grid of contribution bounds that a task may use under an owner's approval
 * (docs/design/governance.md, "Rules and approved statements").
 *
 * A task can count the people whose contribution exceeds a bound. Counts for the bounds 1233.5 and
 * 1234.5 would tell how many people have exactly 1234, so a submitter can't choose bounds freely.
 * The grid consists mainly of fractional powers of two and of round decimal numbers.
 */
import type { Contribution } from '../../sql/plan.ts';

/** A client's search for a bound uses every second step, which leaves it room for finer bins. */
export const STEPS_PER_DOUBLING = 4;

/** The fractional powers of two reach from 2^-20 to below 2^60. */
const LEAST_BINARY_EXPONENT = -20;
const DOUBLINGS = 80;
const powersOfTwo = Array.from(
  { length: DOUBLINGS * STEPS_PER_DOUBLING },
  (_, i) => 2 ** (i / STEPS_PER_DOUBLING + LEAST_BINARY_EXPONENT),
);

/** The round numbers reach from 1e-6 to 9e18. */
const LEAST_DECIMAL_EXPONENT = -6;
const DECADES = 25;
const roundNumbers = [1, 1.5, 2, 3, 4, 5, 6, 7, 8, 9].flatMap((mantissa) =>
  Array.from({ length: DECADES }, (_, i) => Number(`${mantissa}e${i + LEAST_DECIMAL_EXPONENT}`)),
);

/** Stored Tasks of release 5 have these bounds where noise hid everybody from the search for one. */
const GUESSES = [16.0208, 1001.3, 10_013, 100_130_000];
const GRID = [...powersOfTwo, ...roundNumbers, ...GUESSES].toSorted((a, b) => a - b);

/**
 * Whether `bound` is `exact` as a plan writes it. A plan rounds a bound up to six places, or from a
 * million on to a whole number.
 */
export const isWrittenFor = (bound: number, exact: number): boolean => {
  const floatTolerance = 4 * Number.EPSILON;
  const roundingTolerance = exact < 1e6 ? 2.5e-6 : 2;
  return bound >= exact * (1 - floatTolerance) && bound <= exact + roundingTolerance;
};

/** Rounds a bound on the L2 norm of a person's vector up to the grid. */
export const boundOnGrid = (bound: number, { fn }: Contribution, cells: number): number => {
  if (fn !== 'sum' && bound < 1) return 1;
  const nextStep = GRID.find((step) => step >= bound || isWrittenFor(bound, step)) ?? bound;
  // In a count of people, the greatest norm is that of a person with a 1 in every cell. This norm
  // is allowed as a bound too.
  const greatestNorm = fn === 'people' ? Math.sqrt(cells) : Infinity;
  return Math.max(bound, Math.min(nextStep, greatestNorm));
};

/** The "3.5" of "3.5e+2". */
const MANTISSA = /^[1-9][^e]*/;
const floorToPowerOfTen = (value: number): number => Number(value.toExponential().replace(MANTISSA, '1'));

const toSignificantDigits = (value: number, digits: number): number => Number(value.toPrecision(digits));

/** Rounding to so many digits removes the floating-point error of a division. */
const RELIABLE_DIGITS = 12;
/** An edge may be a multiple of the largest power of ten that fits this often into `width`. */
const MIN_STEPS_IN_WIDTH = 128;

/** Whether the planner might end a percentile's bin here, where all bins together span `width`. */
export const isRoundEdge = (edge: number, width: number): boolean => {
  const size = Math.abs(edge);
  if (size === toSignificantDigits(size, 2)) return true;
  const step = floorToPowerOfTen(width / MIN_STEPS_IN_WIDTH);
  if (Number.isInteger(toSignificantDigits(size / step, RELIABLE_DIGITS))) return true;
  return powersOfTwo.some((power) => size === Math.round(power) || size === toSignificantDigits(power, 3));
};
