/**
 * Pure functions that convert a parsed receipt to records of `retail.receipt`, in the catalogue's
 * terms (rule S1).
 */
import type { Catalogue } from '@scs/protocol/catalogue';
import { RELIABLE_CONFIDENCE, type ReadReceipt } from '@scs/protocol/task';
import type { ReceiptCorrection, Fields } from '../rights-api/receipts-api.ts';
import { lastValueIn, longestValueIn } from './words.ts';

/** A city's name may be part of a street's or a dish's name, so a person should check it. */
const CITY_CONFIDENCE = RELIABLE_CONFIDENCE - 10;

/** Prefers a name that the catalogue lists, because the list confirms it. */
const merchantOf = ({ merchant, text }: ReadReceipt, catalogue: Catalogue): Fields['merchant'] => {
  if (merchant && longestValueIn(merchant.value, 'receipt.merchant', catalogue) !== undefined)
    return { value: merchant.value, confidence: Math.max(RELIABLE_CONFIDENCE, merchant.confidence) };
  // The brand in the first row outranks the company that runs the shop.
  const firstRow = text.split('\n', 1)[0]!;
  const brand = longestValueIn(firstRow, 'receipt.merchant', catalogue);
  return brand === undefined ? merchant : { value: brand, confidence: RELIABLE_CONFIDENCE };
};

export const fieldsOf = (receipt: ReadReceipt, catalogue: Catalogue): Fields => {
  const { date, time, currency, total, items, text } = receipt;
  const city = longestValueIn(text, 'receipt.city', catalogue);
  return {
    merchant: merchantOf(receipt, catalogue),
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

/** Taxes, service and a tip add at most this share. More means that lines are missing. */
const MAX_SURCHARGE = 0.4;

interface Line {
  readonly name?: string;
  readonly quantity?: number;
  readonly cents: number | undefined;
}

/**
 * Spreads taxes, fees, rounding and the discounts of the whole receipt over its lines, so that they
 * add up to what was paid. Lines that the reader doubts give way to one line of the total.
 */
const paidLines = ({ items, total }: Fields): readonly Line[] => {
  const listed = items.reduce((sum, { cents }) => sum + cents, 0);
  const paid = total?.value ?? listed;
  const isTrusted = items.some(({ confidence }) => confidence >= RELIABLE_CONFIDENCE);
  if (!isTrusted || paid > listed * (1 + MAX_SURCHARGE)) return [{ cents: total?.value }];
  // Rounding the running sum loses no cent.
  const lines: Line[] = [];
  let listedSoFar = 0;
  let paidSoFar = 0;
  for (const item of items) {
    listedSoFar += item.cents;
    const paidWithItem = listedSoFar === listed ? paid : Math.round(paid * (listedSoFar / listed));
    const cents = paidWithItem - paidSoFar;
    paidSoFar += cents;
    lines.push({ ...item, cents });
  }
  return lines;
};

/** Drops a doubtful field: nobody has confirmed it, and a wrong value is worse than none. */
const unlessDoubtful = (field: Fields['merchant']): string | undefined =>
  field && field.confidence >= RELIABLE_CONFIDENCE ? field.value : undefined;

/** Returns one record per line, by canonical attribute. The records add up to what was paid. */
export const recordsOf = (
  fields: Fields,
  catalogue: Catalogue,
): Readonly<Record<string, string | number | undefined>>[] => {
  /** Returns the catalogue's value that occurs in the text, or else the text as it is. */
  const normalize = (text: string | undefined, attribute: string, findValue = longestValueIn): string | undefined => {
    if (!text) return text;
    return findValue(text, attribute, catalogue) ?? text;
  };
  const shared = {
    'receipt.day': fields.date?.value,
    'receipt.currency': unlessDoubtful(fields.currency),
    'receipt.merchant': normalize(unlessDoubtful(fields.merchant), 'receipt.merchant'),
    'receipt.city': normalize(fields.city?.value, 'receipt.city'),
  };
  return paidLines(fields).map(({ name, quantity, cents }) => ({
    ...shared,
    'receipt.item': normalize(name, 'receipt.item', lastValueIn),
    'receipt.quantity': quantity,
    'receipt.cents': cents,
  }));
};
