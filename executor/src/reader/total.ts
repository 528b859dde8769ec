/**
 * Finds a receipt's total. It can appear beside a keyword, as a sum, or as the payment minus the
 * change. Each kind of evidence adds to a candidate's score.
 */
import type { ReceiptEntry, EntryRole } from './entries.ts';
import { sumOf } from './picture.ts';
import { best, field, type ReadField } from './rows.ts';

const lastAmount = ({ amounts }: ReceiptEntry): number => Math.abs(amounts.at(-1) ?? 0);
const valuesOf = (entries: readonly ReceiptEntry[], ...roles: readonly EntryRole[]): readonly number[] =>
  entries
    .filter(({ role, amounts }) => role !== undefined && roles.includes(role) && amounts.length > 0)
    .map(lastAmount);

/** Checks whether the entry equals an earlier sum plus the taxes, fees and discounts in between. */
const addsUp = (entries: readonly ReceiptEntry[], at: number): boolean => {
  let remainder = lastAmount(entries[at]!);
  for (const entry of entries.slice(Math.max(0, at - 7), at).toReversed()) {
    if (entry.role === 'paid' || entry.role === 'change') return false;
    if (
      Math.abs(remainder - lastAmount(entry)) <= 1 &&
      remainder !== lastAmount(entries[at]!) &&
      entry.role !== undefined
    )
      return true;
    if (entry.role !== 'aside')
      remainder -= entry.role === 'discount' ? -lastAmount(entry) : (entry.amounts.at(-1) ?? 0);
  }
  return false;
};

/** Returns the printed amount with the highest score, in cents. */
export const totalOf = (allEntries: readonly ReceiptEntry[], itemsTotal: number): ReadField<number> | undefined => {
  const entries = allEntries.filter(({ amounts }) => amounts.length > 0);
  const labelledTotals = valuesOf(entries, 'total', 'due');
  const paid = valuesOf(entries, 'paid');
  const change = valuesOf(entries, 'change');
  const subtotals = valuesOf(entries, 'subtotal');
  const taxesAndFees = sumOf(valuesOf(entries, 'tax', 'fee'), (value) => value);
  const printed = [...new Set(entries.map(lastAmount))].filter((value) => value > 0);
  const largest = Math.max(...printed);
  /** Whether `to` is `exact` rounded to five cents, or by a printed rounding amount. */
  const isRoundedTo = (exact: number, to: number): boolean => {
    const off = Math.abs(exact - to);
    return (
      off > 0 &&
      ((to % 5 === 0 && off < 5) ||
        (to % 10 === 0 && exact % 100 !== 0 && off < 100 && valuesOf(entries, 'rounding').includes(off)))
    );
  };
  const candidates = printed.map((value) => {
    const entriesWithValue = entries.filter((entry) => lastAmount(entry) === value);
    const hasRole = (role: EntryRole): boolean => entriesWithValue.some((entry) => entry.role === role);
    const votes: readonly (readonly [holds: boolean, weight: number])[] = [
      [labelledTotals.includes(value), 4],
      [hasRole('due'), 1.5],
      [value === Math.max(...labelledTotals), 1],
      [value === largest, 0.5],
      [hasRole('subtotal') && taxesAndFees === 0, 1],
      [hasRole('paid') && change.every((back) => back === 0), 2.5],
      [change.some((back) => back > 0 && paid.includes(value + back)), 4.5],
      [change.some((back) => back > 0 && back !== value && printed.includes(value + back)), 1],
      [
        entriesWithValue.some((entry) => entry.role !== 'subtotal' && addsUp(entries, entries.indexOf(entry))) ||
          (taxesAndFees > 0 && subtotals.includes(value - taxesAndFees)),
        3,
      ],
      [itemsTotal + taxesAndFees === value || itemsTotal === value, 1.5],
      [labelledTotals.some((exact) => isRoundedTo(exact, value)), 4],
      [printed.some((other) => isRoundedTo(value, other)), -3],
      [hasRole('tax') && value * 3 < largest, -4],
      [hasRole('change'), -2],
    ];
    return {
      value,
      score: sumOf(votes, ([holds, weight]) => (holds ? weight : 0)),
      clear: Math.max(...entriesWithValue.map((entry) => entry.confidence)),
    };
  });
  const winner = best(candidates);
  if (!winner) return undefined;
  // The confidence rises with the winner's score, and with its lead over the runner-up.
  const lead = winner.score - (best(candidates.filter((other) => other !== winner))?.score ?? 0);
  return field(winner.value, winner.clear * Math.min(1, 0.25 + winner.score / 11, 0.55 + lead / 10));
};

/** Finds the tax, in cents. Several taxes are added up if that agrees with the total. */
export const taxOf = (
  entries: readonly ReceiptEntry[],
  total: number,
  itemsTotal: number,
): ReadField<number> | undefined => {
  const taxes = entries.flatMap(({ role, amounts, confidence }) => {
    const value = amounts.findLast((amount) => amount >= 0 && amount < total / 3);
    return role === 'tax' && value !== undefined ? [{ value, confidence }] : [];
  });
  const first = taxes.find(({ value }) => value > 0) ?? taxes[0];
  if (!first) return undefined;
  const fees = sumOf(valuesOf(entries, 'fee'), (value) => value);
  const fitting = [sumOf(taxes, ({ value }) => value), ...taxes.map(({ value }) => value)].find(
    (tax) =>
      tax > 0 && [itemsTotal, ...valuesOf(entries, 'subtotal')].some((net) => Math.abs(net + fees + tax - total) < 5),
  );
  return field(fitting ?? first.value, first.confidence * (fitting === undefined ? 0.75 : 1));
};
