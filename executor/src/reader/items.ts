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
const LEADING_COUNT = /^\d{1,2} /;
const CURRENCIES_AND_CODES = /\b(RM|Rp|EUR|CHF|SR|ZRL?)\b|S?\$|[@€£¥*]|\b\d{6,}\w?\b/g;
const TRAILING_CHARACTERS = /( [!-~]){1,4}$/;
const TOTAL_AFTER_A_WORD = /^\p{L}+ .*total/iu;

/** A price after this sign is that of one piece. The line's price is then in another row. */
const ONLY_UNIT_PRICE = /@ ?\D{0,3}\d+[.,]\d\d\D{0,6}$/;
/** These are paid back, whatever was bought in the row above. */
const RETURNED_DEPOSIT = /leergut|pfand|deposit|consigne|statiegeld/i;

export interface Items {
  readonly items: readonly Item[];
  /** The cents of discounts and returned deposits that belong to no item. */
  readonly takenOff: number;
  /**
   * Set if every item took its name from the row above, and a name was left over at the end. The
   * names may then belong to the prices above them instead.
   */
  readonly mayBeShifted: boolean;
}

/** Strips quantities, currencies, product codes and trailing single characters from a label. */
const nameOf = (label: string): string =>
  label
    .replace(TIMES, ' ')
    .replaceAll(CURRENCIES_AND_CODES, ' ')
    .replaceAll(/ +/g, ' ')
    .trim()
    .replace(LEADING_COUNT, '')
    .replace(TRAILING_CHARACTERS, '')
    .slice(0, READING_LIMITS.name)
    .toWellFormed();

/** Prefers a number that, times a unit price in the row, gives the row's amount. */
const quantityOf = ({ label, amounts }: ReceiptEntry): number => {
  const times = TIMES.exec(label);
  const numbers = (label.match(/\b\d{1,3}\b/g) ?? []).map(Number);
  const proven = numbers.find((count) =>
    amounts.slice(0, -1).some((unitPrice) => unitPrice * count === amounts.at(-1)),
  );
  const printed = times?.[1] ?? times?.[2] ?? LEADING_COUNT.exec(label)?.[0];
  return Math.max(1, proven ?? Number(printed ?? 1));
};

/** The price of the whole line in cents, if the row has it. */
const priceOf = ({ amounts, text }: ReceiptEntry, name: string): number | undefined => {
  const isOfOnePiece = amounts.length === 1 && hasWord(name) && ONLY_UNIT_PRICE.test(text);
  return isOfOnePiece ? undefined : amounts.at(-1);
};

interface PricedRow extends ReceiptEntry {
  readonly name: string;
  readonly quantity: number;
  readonly cents: number;
}

/** Collects the items from a receipt's rows, which must come from top to bottom. */
class ItemCollector {
  readonly #printedSums: readonly number[];
  readonly #items: Item[] = [];
  /** A name and a quantity from earlier rows, which wait for their price. */
  #pendingName = '';
  #pendingQuantity = 1;
  #takenOff = 0;
  /** The number of items that got a pending name. */
  #namedFromAbove = 0;
  #isNameLeftOver = false;

  constructor(printedSums: readonly number[]) {
    this.#printedSums = printedSums;
  }

  /** Returns 'end' if the row ends the list of items. */
  read(entry: ReceiptEntry, next: ReceiptEntry | undefined): 'more' | 'end' {
    const name = nameOf(entry.label);
    const cents = priceOf(entry, name);
    if (cents === undefined) {
      this.#readName(entry, name);
      return 'more';
    }
    const row = { ...entry, name, cents, quantity: quantityOf(entry) };
    if (row.role === 'discount' || cents < 0) {
      this.#takeOff(row);
    } else if (!this.#isPurchase(row, next)) {
      this.#isNameLeftOver = this.#pendingName !== '';
      if (this.#items.length > 0 && row.role !== 'aside') return 'end';
    } else if (this.#isQuantityRow(row)) {
      this.#readQuantity(row, next);
    } else if (cents > 0 && !NO_ITEM.test(row.label)) {
      this.#addItem(row);
    }
    this.#pendingName = '';
    return 'more';
  }

  result(): Items {
    return {
      items: this.#items.filter(({ name }) => name !== '').slice(0, READING_LIMITS.items),
      takenOff: this.#takenOff,
      mayBeShifted: this.#isNameLeftOver && this.#namedFromAbove === this.#items.length,
    };
  }

  #totalSoFar(): number {
    return sumOf(this.#items, ({ cents }) => cents);
  }

  /** A row without a price may name the item before it or the one after it. */
  #readName({ role, label }: ReceiptEntry, name: string): void {
    const lastItem = this.#items.at(-1);
    if (role !== undefined || NO_ITEM.test(label)) this.#pendingName = '';
    else if (hasWord(name) && lastItem?.name === '') lastItem.name = name;
    else if (hasWord(name)) this.#pendingName = name;
  }

  /** A discount lowers the last item's price, unless the items already add up to a printed sum. */
  #takeOff({ cents, label }: PricedRow): void {
    const discount = Math.abs(cents);
    const lastItem = this.#items.at(-1);
    const fitsLastItem = lastItem && discount <= lastItem.cents && !RETURNED_DEPOSIT.test(label);
    if (fitsLastItem && !this.#printedSums.includes(this.#totalSoFar())) lastItem.cents -= discount;
    else this.#takenOff += discount;
  }

  #isPurchase({ role, name, cents }: PricedRow, next: ReceiptEntry | undefined): boolean {
    if (role === undefined) return true;
    // A product's name may contain "Total", as a toothpaste's does.
    if (role !== 'total' || !TOTAL_AFTER_A_WORD.test(name)) return false;
    const total = this.#totalSoFar();
    const areItemsComplete = cents === total || this.#printedSums.includes(total);
    const doMoreFollow = next?.role === undefined && this.#printedSums.some((sum) => sum > cents + total);
    return !areItemsComplete && doMoreFollow;
  }

  /** Whether the row has only a quantity and a unit price, such as "2 x 1.50". */
  #isQuantityRow({ amounts, name, label }: PricedRow): boolean {
    return amounts.length === 1 && !hasWord(name) && TIMES.test(label) && this.#pendingName === '';
  }

  /** Gives the quantity to the item above or below, whichever has the matching price. */
  #readQuantity({ cents, quantity }: PricedRow, next: ReceiptEntry | undefined): void {
    const lastItem = this.#items.at(-1);
    if (lastItem?.cents === cents * quantity) lastItem.quantity = quantity;
    else if (next?.amounts.at(-1) === cents * quantity) this.#pendingQuantity = quantity;
  }

  #addItem({ name, quantity, cents, confidence }: PricedRow): void {
    this.#items.push({
      name: hasWord(name) ? name : this.#pendingName,
      quantity: Math.max(quantity, this.#pendingQuantity),
      cents,
      confidence,
    });
    if (!hasWord(name) && this.#pendingName !== '') this.#namedFromAbove++;
    this.#pendingQuantity = 1;
  }
}

export const itemsOf = (entries: readonly ReceiptEntry[]): Items => {
  const printedSums = entries
    .filter(({ role }) => role === 'subtotal' || role === 'total' || role === 'due')
    .flatMap(({ amounts }) => amounts);
  const collector = new ItemCollector(printedSums);
  for (const [i, entry] of entries.entries()) {
    if (collector.read(entry, entries[i + 1]) === 'end') break;
  }
  return collector.result();
};
