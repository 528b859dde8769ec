/**
 * A stable merge sort that takes the same steps for all keys (rule B4). A row's key and its index
 * are packed into a few unsigned words, with the key's first field in the highest bits. Those words
 * are an item: `key | zeros | index`. Equal keys are thus ordered by their index.
 *
 * The functions here sort nothing themselves. They add code to a routine, and a `Word` is an
 * expression in that code.
 */
import { precedes } from './integers.ts';
import type { Addresses } from './memory.ts';
import type { RecordOrder } from './record-order.ts';
import type { Routine } from './routine.ts';
import type { Size } from './sizes.ts';
import * as word from './words.ts';
import type { Word } from './words.ts';
import type { Workspace } from './workspace.ts';

const WORD_BITS = 64;
const WORD_BYTES = 8;
/** The bits of a row's index. No workspace has room to sort more rows than these can number. */
export const INDEX_BITS = 27;
const INDEX_MASK = 2 ** INDEX_BITS - 1;

/** The lowest so many bits of a word, from 1 to 64. */
export interface Field {
  readonly value: Word;
  readonly bits: number;
}
export interface PackedKey {
  readonly words: readonly Word[];
  readonly bits: number;
}

/** Concatenates the fields' bits into words, beginning with the highest bit. */
export const packFields = (fields: readonly Field[]): PackedKey => {
  const words: Word[] = [];
  let total = 0;
  for (const { value, bits } of fields) {
    const leftAligned = word.shiftLeft(value, WORD_BITS - bits);
    const usedBits = total % WORD_BITS;
    if (usedBits === 0) {
      words.push(leftAligned);
    } else {
      const partlyFilled = words.pop()!;
      words.push(word.or(partlyFilled, word.shiftRight(leftAligned, usedBits)));
    }
    const spillsOver = usedBits + bits > WORD_BITS;
    if (spillsOver) words.push(word.shiftLeft(leftAligned, WORD_BITS - usedBits));
    total += bits;
  }
  return { words, bits: total };
};

/**
 * The result of a sort. A position is an index into the sorted order. `wordsAt` gives the key
 * there, and `rowAt` the original row. Only `rowAt` can reveal the order in which the rows came.
 */
export interface SortedKeys {
  readonly wordsAt: (position: Word) => Word[];
  readonly rowAt: (position: Word) => Word;
  /** Computes each row's rank, which is the first position that has its key. */
  readonly ranks: () => (row: Word) => Word;
}

/** Loads and stores the items of arrays in the workspace. No address is checked. */
class Items {
  readonly bytes: number;
  readonly #routine: Routine;
  /** The access to each word of an item. */
  readonly #parts: readonly Addresses[];

  constructor(routine: Routine, workspace: Workspace, words: number) {
    this.bytes = WORD_BYTES * words;
    this.#routine = routine;
    this.#parts = Array.from({ length: words }, (_, i) => workspace.addresses(i));
  }

  addressOf(array: Word, index: Word): Word {
    return word.add(array, word.multiply(index, this.bytes));
  }

  /** Reads at this point of the routine. */
  get(address: Word): Word[] {
    return this.#parts.map((part) => this.#routine.read(part.load(address, WORD_BYTES)));
  }

  /** Reads wherever a word is first needed. Use it only after the last write to the array. */
  at(address: Word): Word[] {
    return this.#parts.map((part) => part.load(address, WORD_BYTES));
  }

  set(address: Word, item: readonly Word[]): void {
    for (const [i, part] of this.#parts.entries()) this.#routine.write(part.store(address, WORD_BYTES, item[i]!));
  }
}

/**
 * Merges each two runs of 2^pass items. Runs rise and fall in turn, so the least item of a pair is
 * at one of its ends. `left` and `right` close in by one item in each turn, and meet in the pair's
 * last turn. So they stay within the pair for any keys, and need no check.
 */
const mergeRuns = (
  routine: Routine,
  rows: Size,
  items: Items,
  { pass, from, to }: Readonly<Record<'pass' | 'from' | 'to', Word>>,
): void => {
  const pairLength = word.shiftLeft(2, pass);
  const nextLeft = routine.variable(0);
  routine.loop(rows, (position) => {
    // `pairLength` is a power of two, so masks round the position down and up to the pair's ends.
    const first = word.and(position, word.subtract(0, pairLength));
    const lastIfFull = word.or(position, word.subtract(pairLength, 1));
    const last = word.least(lastIfFull, word.subtract(rows.word, 1));
    const remaining = word.subtract(last, position);

    // When a new pair begins, `left` jumps to its first item.
    const left = word.greatest(nextLeft.get(), items.addressOf(from, first));
    const right = items.addressOf(left, remaining);
    const leftItem = items.get(left);
    const rightItem = items.get(right);
    const takesLeft = precedes(leftItem, rightItem);
    const leastItem = leftItem.map((leftWord, i) => word.select(takesLeft, leftWord, rightItem[i]!));

    // Every second pair is written backward, and so becomes a falling run.
    const rises = word.isEqual(word.and(position, pairLength), 0);
    const target = word.select(rises, position, word.add(first, remaining));
    items.set(items.addressOf(to, target), leastItem);
    nextLeft.set(word.select(takesLeft, word.add(left, items.bytes), left));
  });
};

const withoutIndex = (words: readonly Word[]): Word[] => words.with(-1, word.and(words.at(-1)!, ~INDEX_MASK));

/** Fills a key up to `itemWords` words, and puts the index into the lowest bits of the last. */
const itemOf = ({ words }: PackedKey, index: Word, itemWords: number): Word[] => {
  const key = withoutIndex(Array.from({ length: itemWords }, (_, i) => words[i] ?? 0));
  return key.with(-1, word.or(key.at(-1)!, index));
};

/** Adds to `routine` the code that sorts the rows by their keys. */
export const mergeSort = (
  routine: Routine,
  workspace: Workspace,
  order: RecordOrder,
  rows: Size,
  keyAt: (row: Word) => PackedKey,
): SortedKeys => {
  const itemWords = Math.ceil((keyAt(0).bits + INDEX_BITS) / WORD_BITS);
  const items = new Items(routine, workspace, itemWords);
  // Each pass reads one of these arrays, and writes the other.
  const even = workspace.reserve(rows, items.bytes);
  const odd = workspace.reserve(rows, items.bytes);
  const arrayAfter = (passes: Word): Word => word.select(word.and(passes, 1), odd, even);
  // Fill the first array. `order` tracks whether later reads could reveal the records' order.
  const { indexOf, observing } = order.derive(rows, (row, index) =>
    items.set(items.addressOf(even, index), itemOf(keyAt(row), index, itemWords)),
  );
  // `doublings` is the number of passes: log2 of the rows, rounded up.
  routine.loop(rows.doublings, (pass) =>
    mergeRuns(routine, rows, items, { pass, from: arrayAfter(pass), to: arrayAfter(word.add(pass, 1)) }),
  );

  const sorted = arrayAfter(rows.doublings.word);
  const itemAt = (position: Word): Word[] => items.at(items.addressOf(sorted, workspace.clamped(position, rows)));
  const wordsAt = (position: Word): Word[] => withoutIndex(itemAt(position));
  const indexAt = (position: Word): Word => word.and(itemAt(position).at(-1)!, INDEX_MASK);
  const ranks: SortedKeys['ranks'] = () => {
    const rankByIndex = workspace.array(rows, 4);
    const rank = routine.variable(0);
    routine.loop(rows, (position) => {
      const isNewKey = precedes(wordsAt(word.subtract(position, 1)), wordsAt(position));
      rank.set(word.select(isNewKey, position, rank.get()));
      rankByIndex.set(indexAt(position), rank.get());
    });
    return (row) => rankByIndex.at(indexOf(row));
  };
  return { wordsAt, rowAt: (position) => observing(indexAt(position)), ranks };
};
