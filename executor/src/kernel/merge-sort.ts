/**
 * A stable merge sort that takes the same steps for all keys (rule B4). A row's key and its index
 * are packed into a few unsigned words, with the key's first field in the highest bits.
 */
import { precedes } from './integers.ts';
import type { Addresses } from './memory.ts';
import type { RecordOrder } from './record-order.ts';
import type { Routine } from './routine.ts';
import type { Size } from './sizes.ts';
import * as word from './words.ts';
import type { Word } from './words.ts';
import type { Workspace } from './workspace.ts';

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
    const field = word.shiftLeft(value, 64 - bits);
    const used = total % 64;
    words.push(used === 0 ? field : word.or(words.pop()!, word.shiftRight(field, used)));
    if (used + bits > 64) words.push(word.shiftLeft(field, 64 - used));
    total += bits;
  }
  return { words, bits: total };
};

/** A position counts the rows in their sorted order. Only `rowAt` observes the records' order. */
export interface SortedKeys {
  readonly wordsAt: (position: Word) => Word[];
  readonly rowAt: (position: Word) => Word;
  /** Computes each row's rank, which is the first position that has its key. */
  readonly ranks: () => (row: Word) => Word;
}

/**
 * Merges each two runs of 2^pass items. Runs rise and fall in turn, so the least item of a pair is
 * at one of its ends. `left` and `right` close in by one item in each turn, and meet in the pair's
 * last turn. So they stay within the pair for any keys, and need no check.
 */
const mergeRuns = (
  routine: Routine,
  rows: Size,
  parts: readonly Addresses[],
  { pass, from, to }: Readonly<Record<'pass' | 'from' | 'to', Word>>,
): void => {
  const itemBytes = 8 * parts.length;
  const pairLength = word.shiftLeft(2, pass);
  const next = routine.variable(0);
  routine.loop(rows, (position) => {
    const first = word.and(position, word.subtract(0, pairLength));
    const last = word.least(word.or(position, word.subtract(pairLength, 1)), word.subtract(rows.word, 1));
    const remaining = word.subtract(last, position);
    const left = word.greatest(next.get(), word.add(from, word.multiply(first, itemBytes)));
    const right = word.add(left, word.multiply(remaining, itemBytes));
    const a = parts.map((part) => routine.read(part.load(left, 8)));
    const b = parts.map((part) => routine.read(part.load(right, 8)));
    const takesLeft = precedes(a, b);
    const rises = word.isEqual(word.and(position, pairLength), 0);
    const target = word.add(to, word.multiply(word.select(rises, position, word.add(first, remaining)), itemBytes));
    for (const [i, part] of parts.entries()) routine.write(part.store(target, 8, word.select(takesLeft, a[i]!, b[i]!)));
    next.set(word.select(takesLeft, word.add(left, itemBytes), left));
  });
};

const withoutIndex = (words: readonly Word[]): Word[] => words.with(-1, word.and(words.at(-1)!, ~INDEX_MASK));

/** Adds to `routine` the code that sorts the rows by their keys. */
export const mergeSort = (
  routine: Routine,
  workspace: Workspace,
  order: RecordOrder,
  rows: Size,
  keyAt: (row: Word) => PackedKey,
): SortedKeys => {
  const length = Math.ceil((keyAt(0).bits + INDEX_BITS) / 64);
  const parts = Array.from({ length }, (_, i) => workspace.addresses(i));
  // Each pass reads one of these arrays, and writes the other.
  const even = workspace.reserve(rows, 8 * length);
  const odd = workspace.reserve(rows, 8 * length);
  const arrayAfter = (passes: Word): Word => word.select(word.and(passes, 1), odd, even);
  const addressIn = (array: Word, index: Word): Word => word.add(array, word.multiply(index, 8 * length));
  const { indexOf, observing } = order.derive(rows, (row, index) => {
    const { words } = keyAt(row);
    const key = withoutIndex(parts.map((_, i) => words[i] ?? 0));
    const item = key.with(-1, word.or(key.at(-1)!, index));
    for (const [i, part] of parts.entries()) routine.write(part.store(addressIn(even, index), 8, item[i]!));
  });
  routine.loop(rows.doublings, (pass) =>
    mergeRuns(routine, rows, parts, { pass, from: arrayAfter(pass), to: arrayAfter(word.add(pass, 1)) }),
  );

  const sorted = arrayAfter(rows.doublings.word);
  const itemAt = (position: Word): Word[] =>
    parts.map((part) => part.load(addressIn(sorted, workspace.clamped(position, rows)), 8));
  const wordsAt = (position: Word): Word[] => withoutIndex(itemAt(position));
  const indexAt = (position: Word): Word => word.and(itemAt(position).at(-1)!, INDEX_MASK);
  const ranks: SortedKeys['ranks'] = () => {
    const numbers = workspace.array(rows, 4);
    const rank = routine.variable(0);
    routine.loop(rows, (position) => {
      rank.set(word.select(precedes(wordsAt(word.subtract(position, 1)), wordsAt(position)), position, rank.get()));
      numbers.set(indexAt(position), rank.get());
    });
    return (row) => numbers.at(indexOf(row));
  };
  return { wordsAt, rowAt: (position) => observing(indexAt(position)), ranks };
};
