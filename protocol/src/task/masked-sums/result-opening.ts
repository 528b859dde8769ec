/**
 * Proves that the numbers shown in a result belong to the committed sum (M3, S5).
 *
 * With shared noise, the sum counts in units that are 2^shift times finer than the result's. The
 * result then carries the bits that rounding dropped, so that a reader can restore the sum:
 *
 *   sum + half a unit = (number shown << shift) + dropped bits
 */
import type { TaskResult } from '../evidence.ts';
import { outputParts } from '../../plan/output-layout.ts';
import { reportOf, type Plan } from '../../plan/plan.ts';
import { halfUnit, shiftsOf } from '../../plan/shared-mechanism.ts';
import type { BlindedVector } from './curve.ts';
import { verifyOpening, proveOpening, type OpeningClaim } from './opening.ts';

/**
 * Each number of the sum as the result shows it, or null if it is hidden. Suppressed cells stay
 * hidden, and so do the bins from which a quantile was read.
 */
const shownNumbers = (plan: Plan, { cells, vector: sums, numbers }: TaskResult): OpeningClaim['shown'] =>
  outputParts(plan).flatMap(({ measure, vector, offset, length }, part) =>
    Array.from({ length }, (_, i) => {
      if (reportOf(plan)) return numbers?.[offset + i] ?? null;
      if (vector) return sums?.values?.[i] ?? null;
      if (measure?.kind === 'quantile') return null;
      // Part 0 has the counts, and the measures follow it.
      if (measure) return cells[i]?.values?.[part - 1] ?? null;
      return cells[i]?.count ?? null;
    }),
  );

export const showsNumbers = (plan: Plan, result: TaskResult): boolean =>
  shownNumbers(plan, result).some((number) => number !== null);

/** The hex digits of each number in `roundedOff`. */
const DIGITS = 4;

/** Returns the dropped bits of the numbers shown. Those of a hidden number stay hidden too. */
const roundedOffIn = (plan: Plan, result: TaskResult, sums: readonly bigint[]): string | undefined => {
  const shown = shownNumbers(plan, result);
  const shifts = shiftsOf(plan);
  if (!shifts) return undefined;
  const dropped = shifts.map((shift, i) => {
    if (shown[i] === null) return 0n;
    return BigInt.asUintN(Number(shift), sums[i]! + halfUnit(shift));
  });
  return dropped.map((bits) => bits.toString(16).padStart(DIGITS, '0')).join('');
};

/** Reads `roundedOff`. Undefined unless it has one entry for each shift, of so many bits. */
const parseRoundedOff = (text: string, shifts: readonly bigint[]): readonly bigint[] | undefined => {
  if (text.length !== DIGITS * shifts.length) return undefined;
  const dropped = shifts.map((_, i) => BigInt(`0x${text.slice(DIGITS * i, DIGITS * (i + 1))}`));
  const hasExtraBits = dropped.some((bits, i) => bits >> shifts[i]! !== 0n);
  return hasExtraBits ? undefined : dropped;
};

/** Returns the numbers shown in the outputs' units, or undefined if they are not rounded right. */
const claimedNumbers = (plan: Plan, result: TaskResult): OpeningClaim['shown'] | undefined => {
  const shown = shownNumbers(plan, result);
  const shifts = shiftsOf(plan);
  if (!shifts) return shown;
  const dropped = parseRoundedOff(result.roundedOff ?? '', shifts);
  if (!dropped) return undefined;
  return shown.map((number, i) => {
    if (number === null) return null;
    const shift = shifts[i]!;
    return (number << shift) + dropped[i]! - halfUnit(shift);
  });
};

/** Adds the proof of the numbers shown. A result that shows no number has nothing to open. */
export const withOpening = (rounded: TaskResult, plan: Plan, commitment: string, sum: BlindedVector): TaskResult => {
  const roundedOff = roundedOffIn(plan, rounded, sum.numbers);
  const result = roundedOff === undefined ? rounded : { ...rounded, roundedOff };
  const shown = claimedNumbers(plan, result)!;
  return { ...result, opening: showsNumbers(plan, result) ? proveOpening({ commitment, shown }, sum) : null };
};

/** Checks that each number shown in the result equals its entry in the committed vector. */
export const verifyResultOpening = (result: TaskResult, plan: Plan, commitment: string): boolean => {
  if (!result.opening) return !showsNumbers(plan, result);
  const shown = claimedNumbers(plan, result);
  return shown !== undefined && verifyOpening({ commitment, shown }, result.opening);
};
