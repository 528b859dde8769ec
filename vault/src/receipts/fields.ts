/**
 * Pure functions that convert a parsed receipt to records of `retail.receipt`, in the catalogue's
 * terms (rule S1).
 */
import type { Catalogue } from '@scs/protocol/catalogue';
import { RELIABLE_CONFIDENCE, type ReadReceipt } from '@scs/protocol/task';
import type { ReceiptCorrection, Fields } from '../rights-api/receipts-api.ts';
import { storedFormOf } from './stored-form.ts';
import { longestValueIn, vocabularyOf } from './words.ts';

/** A city's name may be part of a street's or a dish's name, so a person should check it. */
const CITY_CONFIDENCE = RELIABLE_CONFIDENCE - 10;

/** Prefers a name that the catalogue lists, because the list confirms it. */
const merchantOf = ({ merchant, text }: ReadReceipt, known: readonly string[]): Fields['merchant'] => {
  if (merchant && longestValueIn(merchant.value, known) !== undefined)
    return { value: merchant.value, confidence: Math.max(RELIABLE_CONFIDENCE, merchant.confidence) };
  // The brand in the first row outranks the company that runs the shop.
  const firstRow = text.split('\n', 1)[0]!;
  const brand = longestValueIn(firstRow, known);
  return brand === undefined ? merchant : { value: brand, confidence: RELIABLE_CONFIDENCE };
};

export const fieldsOf = (receipt: ReadReceipt, catalogue: Catalogue): Fields => {
  const { date, time, currency, total, items, text } = receipt;
  const vocabulary = vocabularyOf(catalogue);
  const city = longestValueIn(text, vocabulary.city);
  return {
    merchant: merchantOf(receipt, vocabulary.merchant),
    date,
    time,
    currency,
    total,
    items,
    ...(city !== undefined && { city: { value: city, confidence: CITY_CONFIDENCE } }),
  };
};

/** Checks whether the receipt may be stored without review. */
export const isConfident = ({ date, total }: Fields): boolean =>
  [date, total].every((field) => (field?.confidence ?? 0) >= RELIABLE_CONFIDENCE);

const confirmed = <T>(value: T | undefined): { value: T; confidence: number } | undefined =>
  value === undefined ? undefined : { value, confidence: 100 };
export const corrected = (read: Fields, { merchant, date, city, total, items }: ReceiptCorrection): Fields => ({
  ...read,
  merchant: confirmed(merchant),
  date: confirmed(date),
  city: confirmed(city),
  total: confirmed(total),
  items: items.map((item) => ({ ...item, confidence: 100 })),
});

/** Drops a doubtful field: nobody has confirmed it, and a wrong value is worse than none. */
const unlessDoubtful = (field: Fields['merchant']): string | undefined =>
  field && field.confidence >= RELIABLE_CONFIDENCE ? field.value : undefined;

/**
 * Returns one record per line, by canonical attribute. The records add up to what was paid. Lines
 * that the reader doubts give way to one line of the total.
 */
export const recordsOf = (
  fields: Fields,
  catalogue: Catalogue,
): Readonly<Record<string, string | number | undefined>>[] => {
  const isTrusted = fields.items.some(({ confidence }) => confidence >= RELIABLE_CONFIDENCE);
  const contents = {
    merchant: unlessDoubtful(fields.merchant),
    city: fields.city?.value,
    total: fields.total?.value ?? fields.items.reduce((sum, { cents }) => sum + cents, 0),
    items: isTrusted ? fields.items : [],
  };
  const { merchant, city, items } = storedFormOf(contents, vocabularyOf(catalogue));
  return items.map(({ name, quantity, cents }) => ({
    'receipt.day': fields.date?.value,
    'receipt.currency': unlessDoubtful(fields.currency),
    'receipt.merchant': merchant,
    'receipt.city': city,
    'receipt.item': name,
    'receipt.quantity': quantity,
    'receipt.cents': cents,
  }));
};
