/**
 * Extracts the purchased items, which are the rows with an amount above the first sum. A name,
 * quantity or discount may be on its own row.
 */
import { READING_LIMITS } from '@scs/protocol/task';
import { hasWord, type ReceiptEntry } from './entries.ts';
import { sumOf } from './picture.ts';

export interface Item {
  name: string;
  quantity: number;
  cents: number;
  /** From 0 to 1. */
  readonly confidence: number;
}

const NO_ITEM =
  /^\W*(price|description|items?|qty|tel|phone|date|time|table|reg(ular)? price|carried|brought)\b|\d:\d\d/i;
const TIMES = /(?:^|\s)(\d{1,3}) *(?:[x×@*]|pcs?|stk)(?!\p{L})|(?:^|\s)[x×] ?(\d{1,3})(?:\s|$)/iu;

/** A price after this sign is that of one piece. The line's price is then in another row. */
const ONLY_UNIT_PRICE = /@ ?\D{0,3}\d+[.,]\d\d\D{0,6}$/;
/** These are paid back, whatever was bought in the row above. */
const RETURNED_DEPOSIT = /leergut|pfand|deposit|consigne|statiegeld/i;

export interface Items {
  readonly items: readonly Item[];
  /** The cents of discounts and returned deposits that belong to no item. */
  readonly takenOff: number;
  /** Names stand above the first price and below the last, so they may be shifted by one. */
  readonly mayBeShifted: boolean;
}

const nameOf = (label: string): string =>
  label
    .replace(TIMES, ' ')
    .replaceAll(/\b(RM|Rp|EUR|CHF|SR|ZRL?)\b|S?\$|[@€£¥*]|\b\d{6,}\w?\b/g, ' ')
    .replaceAll(/ +/g, ' ')
    .trim()
    .replace(/^\d{1,2} /, '')
    .replace(/( [!-~]){1,4}$/, '')
    .slice(0, READING_LIMITS.name)
    .toWellFormed();

const quantityOf = ({ label, amounts }: ReceiptEntry): number => {
  const times = TIMES.exec(label);
  const numbers = (label.match(/\b\d{1,3}\b/g) ?? []).map(Number);
  const proven = numbers.find((count) => amounts.slice(0, -1).some((each) => each * count === amounts.at(-1)));
  return Math.max(1, proven ?? Number(times?.[1] ?? times?.[2] ?? /^\d{1,2} /.exec(label)?.[0] ?? 1));
};

export const itemsOf = (entries: readonly ReceiptEntry[]): Items => {
  const items: Item[] = [];
  const ofItems = (): number => sumOf(items, ({ cents }) => cents);
  const sums = entries
    .filter(({ role }) => role === 'subtotal' || role === 'total' || role === 'due')
    .flatMap(({ amounts }) => amounts);
  let above = '';
  let announced = 1;
  let takenOff = 0;
  let namedFromAbove = 0;
  let isNameLeft = false;
  for (const [i, entry] of entries.entries()) {
    const { label, role, amounts, confidence } = entry;
    const last = items.at(-1);
    const name = nameOf(label);
    const quantity = quantityOf(entry);
    const isOfOnePiece = amounts.length === 1 && hasWord(name) && ONLY_UNIT_PRICE.test(entry.text);
    const cents = isOfOnePiece ? undefined : amounts.at(-1);
    if (cents === undefined) {
      if (role !== undefined || NO_ITEM.test(label)) above = '';
      else if (hasWord(name) && last?.name === '') last.name = name;
      else if (hasWord(name)) above = name;
      continue;
    }
    // A product's name may contain "Total", as a toothpaste's does.
    const bought =
      role === undefined ||
      (role === 'total' &&
        /^\p{L}+ .*total/iu.test(name) &&
        cents !== ofItems() &&
        !sums.includes(ofItems()) &&
        entries[i + 1]?.role === undefined &&
        sums.some((sum) => sum > cents + ofItems()));
    const each = amounts.length === 1 && !hasWord(name) && TIMES.test(label) && above === '';
    if (role === 'discount' || cents < 0) {
      const isOfLast = last && Math.abs(cents) <= last.cents && !RETURNED_DEPOSIT.test(label);
      if (isOfLast && !sums.includes(ofItems())) last.cents -= Math.abs(cents);
      else takenOff += Math.abs(cents);
    } else if (!bought) {
      isNameLeft = above !== '';
      if (last && role !== 'aside') break;
    } else if (each) {
      if (last?.cents === cents * quantity) last.quantity = quantity;
      else if (entries[i + 1]?.amounts.at(-1) === cents * quantity) announced = quantity;
    } else if (cents > 0 && !NO_ITEM.test(label)) {
      items.push({ name: hasWord(name) ? name : above, quantity: Math.max(quantity, announced), cents, confidence });
      namedFromAbove += Number(!hasWord(name) && above !== '');
      announced = 1;
    }
    above = '';
  }
  return {
    items: items.filter(({ name }) => name !== '').slice(0, READING_LIMITS.items),
    takenOff,
    mayBeShifted: isNameLeft && namedFromAbove === items.length,
  };
};
