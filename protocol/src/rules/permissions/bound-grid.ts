/**
 * The bounds above which an approval lets people be counted (ADR 0119). Counts above 1233.5 and
 * 1234.5 would tell how many people have exactly 1234, so a submitter can't choose them freely.
 */
import type { Contribution } from '../../sql/plan.ts';

/** Searches use every second step, which leaves them room for finer bins. */
export const STEPS_PER_DOUBLING = 4;

/** From 2^-20 to below 2^60. */
const powers = Array.from({ length: 80 * STEPS_PER_DOUBLING }, (_, i) => 2 ** (i / STEPS_PER_DOUBLING - 20));
const roundNumbers = [1, 1.5, 2, 3, 4, 5, 6, 7, 8, 9].flatMap((digit) =>
  Array.from({ length: 25 }, (_, i) => Number(`${digit}e${i - 6}`)),
);
/** Release 5's clients fall back on these where noise hid everybody from their search. */
const GUESSES = [16.0208, 1001.3, 10_013, 100_130_000];
const GRID = [...powers, ...roundNumbers, ...GUESSES].toSorted((a, b) => a - b);

/**
 * Whether `bound` is `exact` as a plan writes it. A plan rounds a bound up to six places, or from a
 * million on to a whole number.
 */
export const isWrittenFor = (bound: number, exact: number): boolean =>
  bound >= exact * (1 - 4 * Number.EPSILON) && bound <= exact + (exact < 1e6 ? 2.5e-6 : 2);

/** Rounds a bound up to the grid. Nobody is in more than all `cells`, so their root is on it. */
export const boundOnGrid = (bound: number, { fn }: Contribution, cells: number): number => {
  if (fn !== 'sum' && bound < 1) return 1;
  const next = GRID.find((step) => step >= bound || isWrittenFor(bound, step)) ?? bound;
  return Math.max(bound, Math.min(next, fn === 'people' ? Math.sqrt(cells) : Infinity));
};

/** Whether the planner might end a percentile's bin here, where all bins together span `width`. */
export const isRoundEdge = (edge: number, width: number): boolean => {
  const size = Math.abs(edge);
  // The greatest power of ten up to a 128th of the width.
  const powerOfTen = Number((width / 128).toExponential().replace(/^[1-9][^e]*/, '1'));
  const steps = size / powerOfTen;
  return (
    size === Number(size.toPrecision(2)) ||
    Number.isInteger(Number(steps.toPrecision(12))) ||
    powers.some((power) => size === Math.round(power) || size === Number(power.toPrecision(3)))
  );
};
