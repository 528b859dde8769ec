/** Splits a receipt's rows into amounts and a label, and classifies each by its words. */
import type { TextRow } from './rows.ts';

/**
 * The words that give a row its role. The first match wins, so a role can appear twice. An `aside`
 * is only information, such as savings or loyalty points. Add new languages here.
 */
const WORDS = [
  ['heading', /\b(descr?\w*|item|product|artikel|qty|menge)\b.*\b(price|amount|amt|total|preis)\b(?!.*\d)/],
  [
    'aside',
    /\bsav(ed|ings?)\b|points?\b|suggest|(total|no\.?|number)( of)? ?(qty|quant|items?\b|units)|items? (sold|count)|(card|remaining|previous|new|avail\w*) bal|balance (before|after)|taxable|supplies/,
  ],
  ['change', /\bchange|\bchg due|\bcg\b|\bbaki\b|kembali|ruckgeld|zuruck|\brendu\b|cambio|\bresto\b|troco|找零|釣/],
  ['total', /(total|amount|amt)\b.*\b(inc|with|after)|\b(rounded|rnd) ?total|total.*rounded/],
  [
    'subtotal',
    /\bs[ua]b\W{0,2}t(o|t|l)|\bsbtl|\bexcl|total.*before|zwischensumme|sous.total|total h\.?t|\bnetto\b|小[计計]/,
  ],
  ['discount', /\bdisc|\bdsc\b|coupon|voucher|\bpromo|rebate|rabatt|remise|descuento|sconto|diskon|优惠|値引/],
  ['rounding', /\bround(ing| ?off|ed)|\badj|\brnd\b|pembulatan/],
  ['tax', /(?<![a-z])((sales|state)?tax(es)?|[cs]?gst|vat|sst|hst|pst|tva|iva|btw|mwst|ust|ppn|pb1|pajak)(?![a-z])|税/],
  ['fee', /\b(tip|gratuity|service|svc|srv|serv|surcharge|delivery|shipping)\b/],
  ['paid', /tender|received|accepted|total paid|\btend\b|gegeben|預/],
  ['due', /gra?nd ?t|payable|\bdue\b|to pay|\bnett? ?(total|amo?u?n?t)|zu zahlen|a payer|a pagar|\bttc\b|实付|应付/],
  [
    'total',
    /t ?[o0] ?[t1il] ?a ?a?[l1i]|\b(tota|otal|totl?|ttl|tl|bal|balance|amount|amt|jumlah|summe|gesamt\w*|betrag|montant|importe)\b|[合总總] ?[计計]/,
  ],
  [
    'paid',
    /\b(cash|visa|master(card)?|amex|discover|paid|payment|debit|credit|eft(pos)?|nets|tunai|bayar|karte\w*|especes|efectivo|tarjeta|contanti)\b|^\W*(card|carte|bar|cb)\W*$|[现現]金/,
  ],
] as const;
export type EntryRole = (typeof WORDS)[number][0];

export interface ReceiptEntry extends TextRow {
  /** The text without amounts. */
  readonly label: string;
  readonly role: EntryRole | undefined;
  /** The amounts in cents, from left to right. */
  readonly amounts: readonly number[];
}

/**
 * Builds the pattern of an amount with an optional minus sign before or after it. It skips numbers
 * that are part of a date, a time or a percentage.
 */
const amount = (number: string): RegExp =>
  new RegExp(
    `(?<!\\d[.,/:-]?)(?<before>(?<!-)-(?:[$€£¥]|RM|Rp)?)?${number}(?![\\d/:]| ?%|[.,]\\d)(?<after>-(?![-\\d]))?`,
    'g',
  );
/**
 * Matches 12.50 or 1.234,50. OCR confuses points and commas, so the number of digits after the
 * separator decides.
 */
const WITH_CENTS = amount(
  String.raw`(?<whole>\d{1,3}(?:[.,']\d{2,3}){0,2}[.,']\d{3}|\d{1,3} \d{3}(?=,)|\d{1,7}|(?<![\w.]))(?: ?\. ?|, ?)(?<cents>\d\d)`,
);
/** Matches amounts of currencies without cents, such as 12.000 or ¥850. */
const IN_THOUSANDS = amount(String.raw`(?<whole>\d{1,3}(?:[.,] ?\d{3}){1,3}|(?<=(?:[¥₩]|  )-?)\d{1,6}(?=\D?$))`);
/** Matches a row that hints at a currency without cents. */
const HINT_OF_NO_CENTS = /\d[.,]\d{3}\D?$|[¥₩]\d+$|\d円/;
/** Matches a whole number at the end of a row. */
const PLAIN = amount(String.raw`(?<![\w#])(?<whole>\d{1,3}(?:,\d{3}){1,2}|\d{1,6})(?=\D?$)`);

/** Converts text to lower case and removes accents. */
export const foldText = (text: string): string => text.normalize('NFD').replaceAll(/\p{M}/gu, '').toLowerCase();
/** Whether the text has three letters in a row or a Han character, currencies and units aside. */
export const hasWord = (text: string): boolean =>
  /\p{L}{3}|\p{sc=Han}/u.test(text.replaceAll(/\b(EUR|USD|SGD|MYR|CHF|GBP|ZRL|pcs|each|unit)\b/gi, ''));

/** Chooses the format of amounts, which is the same throughout a receipt. */
const patternOf = (rows: readonly TextRow[]): RegExp => {
  const count = (pattern: RegExp): number => rows.filter(({ text }) => text.search(pattern) >= 0).length;
  if (count(HINT_OF_NO_CENTS) > count(WITH_CENTS)) return IN_THOUSANDS;
  return count(WITH_CENTS) > 0 ? WITH_CENTS : PLAIN;
};

const centsOf = ({ groups }: RegExpExecArray): number => {
  const { before, whole = '', cents = 0, after } = groups!;
  const value = Number(whole.replaceAll(/\D/g, '')) * 100 + Number(cents);
  const minusSign = before ?? after;
  // Unlike a negation, the subtraction never gives -0.
  return minusSign ? 0 - value : value;
};

const roleOf = (label: string, amounts: readonly number[]): EntryRole | undefined => {
  const text = foldText(label);
  for (const [role, words] of WORDS) {
    if (role === 'heading' && amounts.length > 0) continue;
    if (words.test(text)) return role;
  }
  return undefined;
};

const entryOf = (row: TextRow, amountPattern: RegExp): ReceiptEntry => {
  const label = row.text.replaceAll(amountPattern, ' ').replaceAll(/ +/g, ' ').trim();
  const amounts = [...row.text.matchAll(amountPattern)].map(centsOf);
  return { ...row, label, amounts, role: roleOf(label, amounts) };
};

/** Joins a label such as "Total" with an amount that is printed slightly above or below it. */
const joinBareAmounts = (entries: readonly ReceiptEntry[]): readonly ReceiptEntry[] => {
  const bareAmounts = new Set(entries.filter(({ label, amounts }) => amounts.length === 1 && !hasWord(label)));
  const taken = new Set<ReceiptEntry>();
  const joined = entries.map((entry, i) => {
    if (entry.role === undefined || entry.role === 'heading' || entry.amounts.length > 0) return entry;
    const [near] = [entries[i + 1], entries[i - 1]]
      .filter((other): other is ReceiptEntry => other !== undefined && bareAmounts.has(other) && !taken.has(other))
      .toSorted((a, b) => Math.abs(a.y - entry.y) - Math.abs(b.y - entry.y));
    if (!near) return entry;
    taken.add(near);
    return { ...entry, amounts: near.amounts };
  });
  return joined.filter((entry) => !taken.has(entry));
};

export const entriesOf = (rows: readonly TextRow[]): readonly ReceiptEntry[] => {
  const amountPattern = patternOf(rows);
  return joinBareAmounts(rows.map((row) => entryOf(row, amountPattern)));
};
