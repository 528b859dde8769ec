/**
 * Extracts a receipt's fields from lines of text, or concludes that they are not a receipt. It is
 * pure, and independent of the OCR engine.
 */
import { READING_LIMITS, type ReadReceipt, type ReceiptReading } from '@scs/protocol/task';
import { currencyOf } from './currency.ts';
import { dateOf } from './date.ts';
import { entriesOf, type ReceiptEntry } from './entries.ts';
import { itemsOf } from './items.ts';
import type { TextLine } from './lines.ts';
import { merchantOf } from './merchant.ts';
import { sumOf } from './picture.ts';
import { field, rowsOf } from './rows.ts';
import { taxOf, totalOf } from './total.ts';

/** Tills round to five cents. */
const ROUNDING_CENTS = 5;

const isSum = ({ role, amounts }: ReceiptEntry): boolean =>
  amounts.length > 0 && (role === 'total' || role === 'due' || role === 'subtotal');

/** Drops a table of taxes at the end, because it repeats the sums without tax. */
const aboveTaxTable = (entries: readonly ReceiptEntry[]): readonly ReceiptEntry[] => {
  const at = entries.findIndex(({ text }) =>
    /(gst|tax|sst|vat) *(summary|analysis)|netto.*brutto|brutto.*netto/i.test(text),
  );
  return at > 0 && entries.slice(0, at).some(isSum) ? entries.slice(0, at) : entries;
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
  const { items, takenOff, mayBeShifted } = itemsOf(entries);
  const itemsTotal = sumOf(items, ({ cents }) => cents);
  const total = totalOf(entries, itemsTotal);
  const currency = currencyOf(text);
  const merchant = merchantOf(entries);
  const when = dateOf(rows, currency);
  // A menu has prices and a letter has a date, but only a receipt also has a till's short rows.
  const tillRows = entries.filter(
    ({ role, amounts, label }) => role !== undefined && amounts.length > 0 && label.length < 40,
  ).length;
  if (!total || tillRows === 0 || tillRows + Number(items.length > 0) + Number(when.date !== undefined) < 2)
    return noReceipt(
      'This does not look like a receipt: no total was found. If it is one, take a picture that shows all of it.',
    );
  const sums = entries.filter(isSum).map(({ amounts }) => amounts.at(-1)!);
  if (sums.includes(-total.value) && !sums.includes(total.value))
    return noReceipt('The total is below zero, so this is a refund and no purchase.');
  const pagesWithTotal = byPage
    .filter((page) => dateOf(page, currency).date)
    .map((page) => aboveTaxTable(entriesOf(page)))
    .filter((page) => page.some(({ role, amounts }) => (role === 'total' || role === 'due') && amounts.length > 0));
  if (new Set(pagesWithTotal.map((page) => totalOf(page, 0)?.value)).size > 1)
    return noReceipt('Several pages have a date and a total of their own. Save each receipt as a file of its own.');

  const tax = taxOf(entries, total.value, itemsTotal);
  const printed = [...sums, total.value, total.value - (tax?.value ?? 0)];
  const isPrinted = (cents: number): boolean => printed.some((sum) => Math.abs(sum - cents) < ROUNDING_CENTS);
  const itemsAddUp = !mayBeShifted && (isPrinted(itemsTotal) || isPrinted(itemsTotal - takenOff));
  return {
    kind: 'receipt',
    ...document,
    ...(merchant && { merchant }),
    ...when,
    ...(currency && { currency }),
    total,
    ...(tax && { tax }),
    items: items.map((item) => ({
      ...item,
      confidence: field(item, item.confidence * (itemsAddUp ? 0.95 : 0.7)).confidence,
    })),
  };
};
