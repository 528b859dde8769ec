/** Proves that the numbers shown in a result belong to the committed sum (M3, S5). */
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
      return (measure ? cells[i]?.values?.[part - 1] : cells[i]?.count) ?? null;
    }),
  );

export const showsNumbers = (plan: Plan, result: TaskResult): boolean =>
  shownNumbers(plan, result).some((number) => number !== null);

/** The hex digits of each number in `roundedOff`. */
const DIGITS = 4;

/** Returns the dropped bits of the numbers shown. Those of a hidden number stay hidden too. */
const roundedOffIn = (plan: Plan, result: TaskResult, sums: readonly bigint[]): string | undefined => {
  const shown = shownNumbers(plan, result);
  return shiftsOf(plan)
    ?.map((shift, i) => (shown[i] === null ? 0n : BigInt.asUintN(Number(shift), sums[i]! + halfUnit(shift))))
    .map((bits) => bits.toString(16).padStart(DIGITS, '0'))
    .join('');
};

/** Returns the numbers shown in the outputs' units, or undefined if they are not rounded right. */
const claimedNumbers = (plan: Plan, result: TaskResult): OpeningClaim['shown'] | undefined => {
  const shown = shownNumbers(plan, result);
  const shifts = shiftsOf(plan);
  const { roundedOff = '' } = result;
  if (!shifts) return shown;
  if (roundedOff.length !== DIGITS * shifts.length) return undefined;
  const dropped = shifts.map((_, i) => BigInt(`0x${roundedOff.slice(DIGITS * i, DIGITS * (i + 1))}`));
  if (dropped.some((bits, i) => bits >> shifts[i]! > 0n)) return undefined;
  return shown.map((number, i) =>
    number === null ? null : (number << shifts[i]!) + dropped[i]! - halfUnit(shifts[i]!),
  );
};

/** Adds the proof of the numbers shown. A result that shows no number has nothing to open. */
export const withOpening = (rounded: TaskResult, plan: Plan, commitment: string, sum: BlindedVector): TaskResult => {
  const roundedOff = roundedOffIn(plan, rounded, sum.numbers);
  const result = { ...rounded, ...(roundedOff !== undefined && { roundedOff }) };
  const shown = claimedNumbers(plan, result)!;
  return { ...result, opening: showsNumbers(plan, result) ? proveOpening({ commitment, shown }, sum) : null };
};

/** Checks that each number shown in the result equals its entry in the committed vector. */
export const verifyResultOpening = (result: TaskResult, plan: Plan, commitment: string): boolean => {
  if (!result.opening) return !showsNumbers(plan, result);
  const shown = claimedNumbers(plan, result);
  return shown !== undefined && verifyOpening({ commitment, shown }, result.opening);
};
