/**
 * Extracts a receipt's fields from lines of text, or concludes that they are not a receipt. It is
 * pure, and independent of the OCR engine.
 */
import { READING_LIMITS, type ReadReceipt, type ReceiptReading } from '@scs/protocol/task';
import { currencyOf } from './currency.ts';
import { dateOf } from './date.ts';
import { entriesOf, type ReceiptEntry } from './entries.ts';
import { itemsOf, type Items } from './items.ts';
import type { TextLine } from './lines.ts';
import { merchantOf } from './merchant.ts';
import { sumOf } from './picture.ts';
import { field, rowsOf, type ReadField, type TextRow } from './rows.ts';
import { taxOf, totalOf } from './total.ts';

/** Tills round to five cents. */
const ROUNDING_CENTS = 5;
/** A till's labels have fewer characters than this. */
const LONG_LABEL = 40;
/** Factors for the OCR's confidence in an item, by whether the items add up to a printed sum. */
const ITEM_CERTAINTY = { confirmed: 0.95, unconfirmed: 0.7 };

const isSum = ({ role, amounts }: ReceiptEntry): boolean =>
  amounts.length > 0 && (role === 'total' || role === 'due' || role === 'subtotal');

/** Drops a table of taxes at the end, because it repeats the sums without tax. */
const aboveTaxTable = (entries: readonly ReceiptEntry[]): readonly ReceiptEntry[] => {
  const at = entries.findIndex(({ text }) =>
    /(gst|tax|sst|vat) *(summary|analysis)|netto.*brutto|brutto.*netto/i.test(text),
  );
  return at > 0 && entries.slice(0, at).some(isSum) ? entries.slice(0, at) : entries;
};

/** A menu has prices and a letter has a date, but only a receipt also has a till's short rows. */
const looksLikeReceipt = (entries: readonly ReceiptEntry[], hasItemsOrDate: boolean): boolean => {
  const tillRows = entries.filter(
    ({ role, amounts, label }) => role !== undefined && amounts.length > 0 && label.length < LONG_LABEL,
  );
  return tillRows.length >= (hasItemsOrDate ? 1 : 2);
};

/** Whether the pages that have both a date and a total differ in that total. */
const hasSeveralReceipts = (
  pages: readonly (readonly TextRow[])[],
  currency: ReadField<string> | undefined,
): boolean => {
  const pagesWithTotal = pages
    .filter((page) => dateOf(page, currency).date)
    .map((page) => aboveTaxTable(entriesOf(page)))
    .filter((page) => page.some(({ role, amounts }) => (role === 'total' || role === 'due') && amounts.length > 0));
  return new Set(pagesWithTotal.map((page) => totalOf(page, 0)?.value)).size > 1;
};

/** Gives each item its confidence in percent. It is higher if they add up to one of the sums. */
const ratedItems = ({ items, takenOff, mayBeShifted }: Items, sums: readonly number[]): ReadReceipt['items'] => {
  const itemsTotal = sumOf(items, ({ cents }) => cents);
  const matchesSum = (cents: number): boolean => sums.some((sum) => Math.abs(sum - cents) < ROUNDING_CENTS);
  const isConfirmed = !mayBeShifted && (matchesSum(itemsTotal) || matchesSum(itemsTotal - takenOff));
  const certainty = isConfirmed ? ITEM_CERTAINTY.confirmed : ITEM_CERTAINTY.unconfirmed;
  return items.map((item) => ({ ...item, confidence: field(item, item.confidence * certainty).confidence }));
};

export const readingOf = (format: ReadReceipt['format'], pages: readonly (readonly TextLine[])[]): ReceiptReading => {
  const byPage = pages.map(rowsOf);
  const rows = byPage.flat();
  const text = rows.map((row) => row.text).join('\n');
  const document = { format, pages: pages.length, text: text.slice(0, READING_LIMITS.text).toWellFormed() };
  const noReceipt = (message: string): ReceiptReading => ({ kind: 'no_receipt', ...document, message });
  if (rows.length === 0)
    return noReceipt('No text was found. If this is a receipt, take the picture again, closer and in good light.');

  const entries = aboveTaxTable(entriesOf(rows));
  const purchases = itemsOf(entries);
  const itemsTotal = sumOf(purchases.items, ({ cents }) => cents);
  const total = totalOf(entries, itemsTotal);
  const currency = currencyOf(text);
  const merchant = merchantOf(entries);
  const when = dateOf(rows, currency);
  if (!total || !looksLikeReceipt(entries, purchases.items.length > 0 || when.date !== undefined))
    return noReceipt(
      'This does not look like a receipt: no total was found. If it is one, take a picture that shows all of it.',
    );
  const sums = entries.filter(isSum).map(({ amounts }) => amounts.at(-1)!);
  if (sums.includes(-total.value) && !sums.includes(total.value))
    return noReceipt('The total is below zero, so this is a refund and no purchase.');
  if (hasSeveralReceipts(byPage, currency))
    return noReceipt('Several pages have a date and a total of their own. Save each receipt as a file of its own.');

  const tax = taxOf(entries, total.value, itemsTotal);
  const totalBeforeTax = total.value - (tax?.value ?? 0);
  return {
    kind: 'receipt',
    ...document,
    ...(merchant && { merchant }),
    ...when,
    ...(currency && { currency }),
    total,
    ...(tax && { tax }),
    items: ratedItems(purchases, [...sums, total.value, totalBeforeTax]),
  };
};
