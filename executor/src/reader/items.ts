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
/** Matches a quantity, such as "2 x", "2 pcs" or "x2". */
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

/** Strips quantities, currencies, product codes and trailing single characters from a label. */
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

/** Prefers a number that, times a unit price in the row, gives the row's amount. */
const quantityOf = ({ label, amounts }: ReceiptEntry): number => {
  const times = TIMES.exec(label);
  const numbers = (label.match(/\b\d{1,3}\b/g) ?? []).map(Number);
  const proven = numbers.find((count) =>
    amounts.slice(0, -1).some((unitPrice) => unitPrice * count === amounts.at(-1)),
  );
  return Math.max(1, proven ?? Number(times?.[1] ?? times?.[2] ?? /^\d{1,2} /.exec(label)?.[0] ?? 1));
};

export const itemsOf = (entries: readonly ReceiptEntry[]): Items => {
  const items: Item[] = [];
  const itemsTotal = (): number => sumOf(items, ({ cents }) => cents);
  const printedSums = entries
    .filter(({ role }) => role === 'subtotal' || role === 'total' || role === 'due')
    .flatMap(({ amounts }) => amounts);
  let pendingName = '';
  let pendingQuantity = 1;
  let takenOff = 0;
  let namedFromAbove = 0;
  let isNameLeft = false;
  for (const [i, entry] of entries.entries()) {
    const { label, role, amounts, confidence } = entry;
    const lastItem = items.at(-1);
    const name = nameOf(label);
    const quantity = quantityOf(entry);
    const isOfOnePiece = amounts.length === 1 && hasWord(name) && ONLY_UNIT_PRICE.test(entry.text);
    const cents = isOfOnePiece ? undefined : amounts.at(-1);
    // A row without a price may name the item before it or the one after it.
    if (cents === undefined) {
      if (role !== undefined || NO_ITEM.test(label)) pendingName = '';
      else if (hasWord(name) && lastItem?.name === '') lastItem.name = name;
      else if (hasWord(name)) pendingName = name;
      continue;
    }
    // A product's name may contain "Total", as a toothpaste's does.
    const isPurchase =
      role === undefined ||
      (role === 'total' &&
        /^\p{L}+ .*total/iu.test(name) &&
        cents !== itemsTotal() &&
        !printedSums.includes(itemsTotal()) &&
        entries[i + 1]?.role === undefined &&
        printedSums.some((sum) => sum > cents + itemsTotal()));
    const isQuantityRow = amounts.length === 1 && !hasWord(name) && TIMES.test(label) && pendingName === '';
    if (role === 'discount' || cents < 0) {
      const isOfLast = lastItem && Math.abs(cents) <= lastItem.cents && !RETURNED_DEPOSIT.test(label);
      if (isOfLast && !printedSums.includes(itemsTotal())) lastItem.cents -= Math.abs(cents);
      else takenOff += Math.abs(cents);
    } else if (!isPurchase) {
      isNameLeft = pendingName !== '';
      if (lastItem && role !== 'aside') break;
    } else if (isQuantityRow) {
      if (lastItem?.cents === cents * quantity) lastItem.quantity = quantity;
      else if (entries[i + 1]?.amounts.at(-1) === cents * quantity) pendingQuantity = quantity;
    } else if (cents > 0 && !NO_ITEM.test(label)) {
      items.push({
        name: hasWord(name) ? name : pendingName,
        quantity: Math.max(quantity, pendingQuantity),
        cents,
        confidence,
      });
      namedFromAbove += Number(!hasWord(name) && pendingName !== '');
      pendingQuantity = 1;
    }
    pendingName = '';
  }
  return {
    items: items.filter(({ name }) => name !== '').slice(0, READING_LIMITS.items),
    takenOff,
    mayBeShifted: isNameLeft && namedFromAbove === items.length,
  };
};
