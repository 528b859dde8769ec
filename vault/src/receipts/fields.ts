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

export const fieldsOf = (
  { merchant, date, time, currency, total, items, text }: ReadReceipt,
  catalogue: Catalogue,
): Fields => {
  const city = longestValueIn(text, 'receipt.city', catalogue);
  // The brand in the first row outranks the company that runs the shop.
  const [named, brand] = [merchant?.value ?? '', text.split('\n', 1)[0]!].map((name) =>
    longestValueIn(name, 'receipt.merchant', catalogue),
  );
  // The catalogue's list confirms a name.
  const listed = named === undefined ? brand : merchant?.value;
  const confidence = Math.max(RELIABLE_CONFIDENCE, named === undefined ? 0 : merchant!.confidence);
  return {
    merchant: listed === undefined ? merchant : { value: listed, confidence },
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

const confirmed = <T>(value: T | undefined) => (value === undefined ? undefined : { value, confidence: 100 });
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
  const paidUpTo = (part: number): number => (part === listed ? paid : Math.round(paid * (part / listed)));
  let part = 0;
  let spread = 0;
  return items.map((item) => {
    part += item.cents;
    const cents = paidUpTo(part) - spread;
    spread += cents;
    return { ...item, cents };
  });
};

/** Drops a doubtful field: nobody has confirmed it, and a wrong value is worse than none. */
const unlessDoubtful = (field: Fields['merchant']): string | undefined =>
  field && field.confidence >= RELIABLE_CONFIDENCE ? field.value : undefined;

/** Returns one record per line, by canonical attribute. The records add up to what was paid. */
export const recordsOf = (
  fields: Fields,
  catalogue: Catalogue,
): Readonly<Record<string, string | number | undefined>>[] => {
  const word = (attribute: string, text: string | undefined, valueIn = longestValueIn) => ({
    [attribute]: text && (valueIn(text, attribute, catalogue) ?? text),
  });
  const shared = {
    'receipt.day': fields.date?.value,
    'receipt.currency': unlessDoubtful(fields.currency),
    ...word('receipt.merchant', unlessDoubtful(fields.merchant)),
    ...word('receipt.city', fields.city?.value),
  };
  return paidLines(fields).map(({ name, quantity, cents }) => ({
    ...shared,
    ...word('receipt.item', name, lastValueIn),
    'receipt.quantity': quantity,
    'receipt.cents': cents,
  }));
};
