/**
 * Finds a receipt's total. It can appear beside a keyword, as a sum, or as the payment minus the
 * change. Each kind of evidence adds to a candidate's score.
 */
import type { ReceiptEntry, EntryRole } from './entries.ts';
import { sumOf } from './picture.ts';
import { best, field, type ReadField } from './rows.ts';

/** The points that an amount gets for each kind of evidence. */
const POINTS = {
  labelledTotal: 4,
  labelledDue: 1.5,
  largestLabelledTotal: 1,
  largestAmount: 0.5,
  subtotalWithoutTax: 1,
  paidWithoutChange: 2.5,
  paymentMinusChange: 4.5,
  anyAmountMinusChange: 1,
  sumOfRowsAbove: 3,
  sumOfItems: 1.5,
  roundedTotal: 4,
  beforeRounding: -3,
  labelledTax: -4,
  labelledChange: -2,
};
type Evidence = keyof typeof POINTS;

/** Tills round to five cents. */
const ROUNDING_CENTS = 5;
/** A total is more than so many times its tax. */
const MIN_TOTAL_PER_TAX = 3;
/** A total stands at most so many rows below the sum from which it follows. */
const MAX_ROWS_BELOW_SUM = 7;
const UNCONFIRMED_TAX_CERTAINTY = 0.75;

const lastAmount = ({ amounts }: ReceiptEntry): number => Math.abs(amounts.at(-1) ?? 0);
const valuesOf = (entries: readonly ReceiptEntry[], ...roles: readonly EntryRole[]): readonly number[] =>
  entries
    .filter(({ role, amounts }) => role !== undefined && roles.includes(role) && amounts.length > 0)
    .map(lastAmount);

/** Checks whether the entry equals an earlier sum plus the taxes, fees and discounts in between. */
const addsUp = (entries: readonly ReceiptEntry[], at: number): boolean => {
  const amount = lastAmount(entries[at]!);
  let remainder = amount;
  for (const entry of entries.slice(Math.max(0, at - MAX_ROWS_BELOW_SUM), at).toReversed()) {
    if (entry.role === 'paid' || entry.role === 'change') return false;
    const isWithinOneCent = Math.abs(remainder - lastAmount(entry)) <= 1;
    if (isWithinOneCent && remainder !== amount && entry.role !== undefined) return true;
    if (entry.role === 'discount') remainder += lastAmount(entry);
    else if (entry.role !== 'aside') remainder -= entry.amounts.at(-1) ?? 0;
  }
  return false;
};

/** Whether `rounded` is `exact` rounded to five cents, or to tens by a printed rounding amount. */
const isRoundedTo = (exact: number, rounded: number, printedRoundings: readonly number[]): boolean => {
  const difference = Math.abs(exact - rounded);
  if (difference === 0) return false;
  if (rounded % ROUNDING_CENTS === 0 && difference < ROUNDING_CENTS) return true;
  const hasCents = exact % 100 !== 0;
  return rounded % 10 === 0 && hasCents && difference < 100 && printedRoundings.includes(difference);
};

/** A receipt's amounts in cents, by their roles. */
interface Amounts {
  /** The distinct amounts that end a row, without sign and without 0. */
  readonly printed: readonly number[];
  readonly largest: number;
  readonly totals: readonly number[];
  readonly subtotals: readonly number[];
  readonly paid: readonly number[];
  readonly change: readonly number[];
  readonly roundings: readonly number[];
  readonly taxesAndFees: number;
  readonly itemsTotal: number;
}

const amountsOf = (entries: readonly ReceiptEntry[], itemsTotal: number): Amounts => {
  const printed = [...new Set(entries.map(lastAmount))].filter((value) => value > 0);
  return {
    printed,
    largest: Math.max(...printed),
    totals: valuesOf(entries, 'total', 'due'),
    subtotals: valuesOf(entries, 'subtotal'),
    paid: valuesOf(entries, 'paid'),
    change: valuesOf(entries, 'change'),
    roundings: valuesOf(entries, 'rounding'),
    taxesAndFees: sumOf(valuesOf(entries, 'tax', 'fee'), (value) => value),
    itemsTotal,
  };
};

const entriesWith = (value: number, entries: readonly ReceiptEntry[]): ReceiptEntry[] =>
  entries.filter((entry) => lastAmount(entry) === value);

const evidenceFor = (value: number, entries: readonly ReceiptEntry[], amounts: Amounts): Record<Evidence, boolean> => {
  const { printed, largest, totals, subtotals, paid, change, roundings, taxesAndFees, itemsTotal } = amounts;
  const ownEntries = entriesWith(value, entries);
  const hasRole = (role: EntryRole): boolean => ownEntries.some((entry) => entry.role === role);
  const endsAddition = ownEntries.some((entry) => entry.role !== 'subtotal' && addsUp(entries, entries.indexOf(entry)));
  const isSubtotalWithTax = taxesAndFees > 0 && subtotals.includes(value - taxesAndFees);
  return {
    labelledTotal: totals.includes(value),
    labelledDue: hasRole('due'),
    largestLabelledTotal: value === Math.max(...totals),
    largestAmount: value === largest,
    subtotalWithoutTax: hasRole('subtotal') && taxesAndFees === 0,
    paidWithoutChange: hasRole('paid') && change.every((back) => back === 0),
    paymentMinusChange: change.some((back) => back > 0 && paid.includes(value + back)),
    anyAmountMinusChange: change.some((back) => back > 0 && back !== value && printed.includes(value + back)),
    sumOfRowsAbove: endsAddition || isSubtotalWithTax,
    sumOfItems: itemsTotal + taxesAndFees === value || itemsTotal === value,
    roundedTotal: totals.some((exact) => isRoundedTo(exact, value, roundings)),
    beforeRounding: printed.some((other) => isRoundedTo(value, other, roundings)),
    labelledTax: hasRole('tax') && value * MIN_TOTAL_PER_TAX < largest,
    labelledChange: hasRole('change'),
  };
};

const scoreOf = (evidence: Record<Evidence, boolean>): number =>
  sumOf(Object.keys(POINTS) as Evidence[], (kind) => (evidence[kind] ? POINTS[kind] : 0));

/** Rises to 1 at a score of 8.25 points, with a lead of 4.5 over the runner-up. */
const certaintyOf = (score: number, lead: number): number => Math.min(1, 0.25 + score / 11, 0.55 + lead / 10);

/** Returns the printed amount with the highest score, in cents. */
export const totalOf = (allEntries: readonly ReceiptEntry[], itemsTotal: number): ReadField<number> | undefined => {
  const entries = allEntries.filter((entry) => entry.amounts.length > 0);
  const amounts = amountsOf(entries, itemsTotal);
  const candidates = amounts.printed.map((value) => ({ value, score: scoreOf(evidenceFor(value, entries, amounts)) }));
  const winner = best(candidates);
  if (!winner) return undefined;
  const runnerUp = best(candidates.filter((other) => other !== winner));
  const lead = winner.score - (runnerUp?.score ?? 0);
  const ocrConfidence = Math.max(...entriesWith(winner.value, entries).map(({ confidence }) => confidence));
  return field(winner.value, ocrConfidence * certaintyOf(winner.score, lead));
};

/** Finds the tax, in cents. Several taxes are added up if that agrees with the total. */
export const taxOf = (
  entries: readonly ReceiptEntry[],
  total: number,
  itemsTotal: number,
): ReadField<number> | undefined => {
  const taxes = entries.flatMap(({ role, amounts, confidence }) => {
    const value = amounts.findLast((amount) => amount >= 0 && amount < total / MIN_TOTAL_PER_TAX);
    return role === 'tax' && value !== undefined ? [{ value, confidence }] : [];
  });
  const first = taxes.find(({ value }) => value > 0) ?? taxes[0];
  if (!first) return undefined;
  const fees = sumOf(valuesOf(entries, 'fee'), (value) => value);
  const netSums = [itemsTotal, ...valuesOf(entries, 'subtotal')];
  const explainsTotal = (tax: number): boolean =>
    tax > 0 && netSums.some((net) => Math.abs(net + fees + tax - total) < ROUNDING_CENTS);
  const sumOfTaxes = sumOf(taxes, ({ value }) => value);
  const confirmed = [sumOfTaxes, ...taxes.map(({ value }) => value)].find(explainsTotal);
  if (confirmed !== undefined) return field(confirmed, first.confidence);
  return field(first.value, first.confidence * UNCONFIRMED_TAX_CERTAINTY);
};
