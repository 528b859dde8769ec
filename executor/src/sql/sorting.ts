/**
 * Sorts one person's rows, by a merge sort that takes the same steps for all keys (rule B4).
 * Groups, distinct counts, joins and windows all rest on it. A row's keys and its index are packed
 * into a few unsigned words, with the first key in the highest bits.
 */
import { resized, word, type Person, type Size, type Word } from '../kernel/for-operators.ts';
import { identityOf, orderOf } from './free-text.ts';
import type { Value } from './values.ts';
import { all, any, flag, literal, masked, minus, not, ZERO, type Whole } from './whole.ts';

/** No workspace has room to sort more rows. */
const INDEX_BITS = 27;

/** A flag as a key. It takes no bit if it is the same in all rows. */
export const flagKey = (isSet: Word): Whole => (typeof isSet === 'number' ? ZERO : flag(isSet));

/** Keys that bring equal values together. All NULLs are equal. */
export const groupKeys = (value: Value): readonly Whole[] => [
  flagKey(value.known),
  masked(identityOf(value), value.known),
];

export const orderKeys = (value: Value, { descending = false, nullsFirst = true } = {}): readonly Whole[] => {
  const number = masked(orderOf(value), value.known);
  return [flagKey(nullsFirst ? value.known : not(value.known)), descending ? minus(ZERO, number) : number];
};

const ones = (bits: number): bigint => (1n << BigInt(bits)) - 1n;

/** The keys as one string of bits, in words. Also returns the number of those bits. */
const packed = (keys: readonly Whole[]): { readonly words: readonly Word[]; readonly bits: number } => {
  const words: Word[] = [];
  let bits = 0;
  const append = (given: Word, width: number): void => {
    // A row that does not exist may hold a number outside of the range.
    const field = word.shiftLeft(given, 64 - width);
    const used = bits % 64;
    words.push(used === 0 ? field : word.or(words.pop()!, word.shiftRight(field, used)));
    if (used + width > 64) words.push(word.shiftLeft(field, 64 - used));
    bits += width;
  };
  for (const key of keys.filter(({ low, high }) => low < high)) {
    const width = (key.high - key.low).toString(2).length;
    const [lower, upper] = resized(minus(key, literal(key.low)).words, 2);
    if (width > 64) append(upper!, width - 64);
    append(lower!, Math.min(width, 64));
  }
  return { words, bits };
};

const precedes = (a: readonly Word[], b: readonly Word[]): Word =>
  a
    .map((own, i) => word.isBelow(own, b[i]!))
    .reduceRight((later, isBelow, i) => word.select(word.isEqual(a[i]!, b[i]!), later, isBelow));

/** A position counts the rows in their sorted order. */
export interface Sorted {
  readonly rowAt: (position: Word) => Word;
  /** 1 unless the row before this position agrees in the first so many keys. */
  readonly startsRun: (position: Word, keys?: number) => Word;
  /** 1 if there is a row at the position, and its first keys are these. */
  readonly hasKeys: (position: Word, keys: readonly Whole[]) => Word;
  /** The position at which the rows with these first keys start or end, if there were any. */
  readonly search: (keys: readonly Whole[], side: 'start' | 'end') => Word;
}

/** Returns the function that reads the sorted records. */
const mergeSort = (person: Person, rows: Size, recordOf: (row: Word) => readonly Word[]) => {
  const count = rows.word;
  // Each pass reads one half of these arrays, and writes the other.
  const arrays = recordOf(0).map(() => person.array(rows.times(2), 8));
  const halfAfter = (passes: Word): Word => word.multiply(word.and(passes, 1), count);
  person.loop(rows, (row) => recordOf(row).forEach((part, i) => arrays[i]!.set(row, part)));
  person.loop(rows.doublings, (pass) => {
    const from = halfAfter(pass);
    const run = word.shiftLeft(1, pass);
    const next = person.variable(0);
    person.loop(rows, (position) => {
      const start = word.and(position, word.multiply(run, -2));
      const middle = word.add(start, run);
      const end = word.least(word.add(middle, run), count);
      const left = word.greatest(next.get(), start);
      const right = word.subtract(word.add(middle, position), left);
      const a = arrays.map((array) => array.get(word.add(from, left)));
      const b = arrays.map((array) => array.get(word.add(from, right)));
      const takesLeft = all(word.isLess(left, middle), any(not(word.isLess(right, end)), precedes(a, b)));
      const to = word.add(word.subtract(count, from), position);
      for (const [i, array] of arrays.entries()) array.set(to, word.select(takesLeft, a[i]!, b[i]!));
      next.set(word.add(left, takesLeft));
    });
  });
  return (position: Word): Word[] =>
    arrays.map((array) => array.at(word.add(halfAfter(rows.doublings.word), position)));
};

/** `keysAt` must give keys of the same ranges for each row, and so must those who search. */
export const sortRows = (person: Person, rows: Size, keysAt: (row: Word) => readonly Whole[]): Sorted => {
  const sample = keysAt(0);
  const length = Math.ceil((packed(sample).bits + INDEX_BITS) / 64);
  const recordAt = mergeSort(person, rows, (row) => {
    const { words } = packed(keysAt(row));
    return Array.from({ length }, (_, i) => word.or(words[i] ?? 0, i === length - 1 ? row : 0));
  });
  /** The words of the first so many bits of a record. */
  const prefixAt = (position: Word, bits: number): Word[] =>
    recordAt(position)
      .slice(0, Math.ceil(bits / 64))
      .map((part, i) => word.and(part, ~ones(Math.max(0, 64 * (i + 1) - bits))));
  const agree = (a: readonly Word[], b: readonly Word[]): Word => all(...a.map((own, i) => word.isEqual(own, b[i]!)));
  return {
    rowAt: (position) => word.and(recordAt(position).at(-1)!, ones(INDEX_BITS)),
    startsRun: (position, keys) => {
      const { bits } = packed(sample.slice(0, keys));
      const continues = agree(prefixAt(position, bits), prefixAt(word.subtract(position, 1), bits));
      return any(word.isEqual(position, 0), not(continues));
    },
    hasKeys: (position, keys) => {
      const { words, bits } = packed(keys);
      return all(word.isLess(position, rows.word), agree(words, prefixAt(position, bits)));
    },
    search: (keys, side) => {
      const { words, bits } = packed(keys);
      const halvings = rows.plus(1).doublings;
      const found = person.variable(0);
      person.loop(halvings, (turn) => {
        const before = found.get();
        const after = word.add(before, word.shiftLeft(1, word.subtract(word.subtract(halvings.word, 1), turn)));
        const last = word.subtract(after, 1);
        const there = prefixAt(last, bits);
        const isPassed = side === 'start' ? precedes(there, words) : not(precedes(words, there));
        found.set(word.select(all(word.isLess(last, rows.word), isPassed), after, before));
      });
      return found.get();
    },
  };
};

/** Returns a flag for each row. Among the rows that agree in the keys and a value, one has it. */
export const onceForEach = (
  person: Person,
  rows: Size,
  distinctAt: (row: Word) => { readonly keys: readonly Whole[]; readonly value: Value },
): ((row: Word) => Word) => {
  const sorted = sortRows(person, rows, (row) => {
    const { keys, value } = distinctAt(row);
    return [flag(value.known), ...keys, identityOf(value)];
  });
  const isFirst = person.array(rows, 1);
  person.loop(rows, (position) =>
    isFirst.set(sorted.rowAt(position), all(sorted.startsRun(position), sorted.hasKeys(position, [flag(1)]))),
  );
  return isFirst.at;
};
