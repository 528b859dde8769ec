/**
 * Finds a receipt's total. It can appear beside a keyword, as a sum, or as the payment minus the
 * change. Each kind of evidence adds to a candidate's score.
 */
import type { ReceiptEntry, EntryRole } from './entries.ts';
import { sumOf } from './picture.ts';
import { best, field, type ReadField } from './rows.ts';

const lastOf = ({ amounts }: ReceiptEntry): number => Math.abs(amounts.at(-1) ?? 0);
const valuesOf = (entries: readonly ReceiptEntry[], ...roles: readonly EntryRole[]): readonly number[] =>
  entries.filter(({ role, amounts }) => role !== undefined && roles.includes(role) && amounts.length > 0).map(lastOf);

/** Checks whether the entry equals an earlier sum plus the taxes, fees and discounts in between. */
const addsUp = (entries: readonly ReceiptEntry[], at: number): boolean => {
  let rest = lastOf(entries[at]!);
  for (const entry of entries.slice(Math.max(0, at - 7), at).toReversed()) {
    if (entry.role === 'paid' || entry.role === 'change') return false;
    if (Math.abs(rest - lastOf(entry)) <= 1 && rest !== lastOf(entries[at]!) && entry.role !== undefined) return true;
    if (entry.role !== 'aside') rest -= entry.role === 'discount' ? -lastOf(entry) : (entry.amounts.at(-1) ?? 0);
  }
  return false;
};

export const totalOf = (all: readonly ReceiptEntry[], ofItems: number): ReadField<number> | undefined => {
  const entries = all.filter(({ amounts }) => amounts.length > 0);
  const named = valuesOf(entries, 'total', 'due');
  const paid = valuesOf(entries, 'paid');
  const change = valuesOf(entries, 'change');
  const subtotals = valuesOf(entries, 'subtotal');
  const added = sumOf(valuesOf(entries, 'tax', 'fee'), (value) => value);
  const printed = [...new Set(entries.map(lastOf))].filter((value) => value > 0);
  const largest = Math.max(...printed);
  const rounded = (exact: number, to: number): boolean => {
    const off = Math.abs(exact - to);
    return (
      off > 0 &&
      ((to % 5 === 0 && off < 5) ||
        (to % 10 === 0 && exact % 100 !== 0 && off < 100 && valuesOf(entries, 'rounding').includes(off)))
    );
  };
  const candidates = printed.map((value) => {
    const own = entries.filter((entry) => lastOf(entry) === value);
    const is = (role: EntryRole): boolean => own.some((entry) => entry.role === role);
    const votes: readonly (readonly [holds: boolean, weight: number])[] = [
      [named.includes(value), 4],
      [is('due'), 1.5],
      [value === Math.max(...named), 1],
      [value === largest, 0.5],
      [is('subtotal') && added === 0, 1],
      [is('paid') && change.every((back) => back === 0), 2.5],
      [change.some((back) => back > 0 && paid.includes(value + back)), 4.5],
      [change.some((back) => back > 0 && back !== value && printed.includes(value + back)), 1],
      [
        own.some((entry) => entry.role !== 'subtotal' && addsUp(entries, entries.indexOf(entry))) ||
          (added > 0 && subtotals.includes(value - added)),
        3,
      ],
      [ofItems + added === value || ofItems === value, 1.5],
      [named.some((exact) => rounded(exact, value)), 4],
      [printed.some((other) => rounded(value, other)), -3],
      [is('tax') && value * 3 < largest, -4],
      [is('change'), -2],
    ];
    return {
      value,
      score: sumOf(votes, ([holds, weight]) => (holds ? weight : 0)),
      clear: Math.max(...own.map((entry) => entry.confidence)),
    };
  });
  const first = best(candidates);
  if (!first) return undefined;
  const lead = first.score - (best(candidates.filter((other) => other !== first))?.score ?? 0);
  return field(first.value, first.clear * Math.min(1, 0.25 + first.score / 11, 0.55 + lead / 10));
};

/** Several taxes are added up if that agrees with the total. */
export const taxOf = (
  entries: readonly ReceiptEntry[],
  total: number,
  ofItems: number,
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
      tax > 0 && [ofItems, ...valuesOf(entries, 'subtotal')].some((net) => Math.abs(net + fees + tax - total) < 5),
  );
  return field(fitting ?? first.value, first.confidence * (fitting === undefined ? 0.75 : 1));
};
