/**
 * Sorts one person's rows by SQL values. Groups, distinct counts, joins and windows rest on it.
 * A row's keys are packed into words of 64 bits, with the first key in the highest bits. Each takes
 * only the bits that its range needs. So rows with equal first keys have an equal prefix of bits.
 */
import {
  INDEX_BITS,
  packFields,
  precedes,
  resized,
  word,
  type Field,
  type PackedKey,
  type Person,
  type Size,
  type Word,
} from '../kernel/for-operators.ts';
import { identityOf, orderOf } from './free-text.ts';
import type { Value } from './values.ts';
import { all, any, flag, literal, masked, minus, not, whole, wordOf, ZERO, type Whole } from './whole.ts';

/** A flag as a key. A plain number is a constant, the same in all rows, and so takes no bit. */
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

const fieldsOf = (key: Whole): Field[] => {
  const bits = (key.high - key.low).toString(2).length;
  const [lower, upper] = resized(minus(key, literal(key.low)).words, 2);
  const last = { value: lower!, bits: Math.min(bits, 64) };
  return bits > 64 ? [{ value: upper!, bits: bits - 64 }, last] : [last];
};

export const packed = (keys: readonly Whole[]): PackedKey =>
  packFields(keys.filter(({ low, high }) => low < high).flatMap(fieldsOf));

/** The number in the first so many bits of a packed key. They are fewer than 64. */
export const leadingBits = (words: readonly Word[], bits: number): Whole =>
  bits === 0 ? ZERO : whole([word.shiftRight(words[0]!, 64 - bits)], { low: 0n, high: ones(bits) });

/** A position counts the rows in their sorted order. */
export interface Sorted {
  /**
   * The index of the row at a position. Only this member can reveal the order in which the records
   * were stored, so using it makes the kernel sort the person's records first.
   */
  readonly rowAt: (position: Word) => Word;
  /** The packed keys of the row at a position. */
  readonly wordsAt: (position: Word) => readonly Word[];
  /** Computes for each row the first position that has its keys. */
  readonly ranks: () => (row: Word) => Whole;
  /** 1 unless the row before this position agrees in the first so many keys. */
  readonly startsRun: (position: Word, keys?: number) => Word;
  /** 1 if there is a row at the position, and its first keys are these. */
  readonly hasKeys: (position: Word, keys: readonly Whole[]) => Word;
  /** The position at which the rows with these first keys start or end, if there were any. */
  readonly search: (keys: readonly Whole[], side: 'start' | 'end') => Word;
}

/** The words that hold the first so many bits, with all later bits cleared. */
const prefixOf = (words: readonly Word[], bits: number): Word[] =>
  words.slice(0, Math.ceil(bits / 64)).map((part, i) => {
    const laterBits = Math.max(0, 64 * (i + 1) - bits);
    return word.and(part, ~ones(laterBits));
  });

const agree = (a: readonly Word[], b: readonly Word[]): Word =>
  all(...a.map((wordOfA, i) => word.isEqual(wordOfA, b[i]!)));

/**
 * Returns the first position at which `isPassed` gives 0. The number of turns is fixed, and each
 * decides one bit of the position.
 */
const binarySearch = (person: Person, rows: Size, isPassed: (position: Word) => Word): Word => {
  const turns = rows.plus(1).doublings;
  const highestBit = word.shiftLeft(1, word.subtract(turns.word, 1));
  const rowsPassed = person.variable(0);
  person.loop(turns, (turn) => {
    const before = rowsPassed.get();
    // A probe beyond the rows goes to the last one. If that is passed, all are.
    const after = word.least(word.add(before, word.shiftRight(highestBit, turn)), rows.word);
    rowsPassed.set(word.select(isPassed(word.subtract(after, 1)), after, before));
  });
  return rowsPassed.get();
};

/** Sorts the rows by their keys. Keys must have the same ranges in each row and in each search. */
export const sortRows = (person: Person, rows: Size, keysAt: (row: Word) => readonly Whole[]): Sorted => {
  const sample = keysAt(0);
  const { wordsAt, rowAt, ranks } = person.sort(rows, (row) => packed(keysAt(row)));
  const prefixAt = (position: Word, bits: number): Word[] => prefixOf(wordsAt(position), bits);
  return {
    rowAt,
    wordsAt,
    ranks: () => {
      const rankOf = ranks();
      return (row) => whole([rankOf(row)], { low: 0n, high: ones(INDEX_BITS) });
    },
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
      if (bits === 0) return side === 'start' ? 0 : rows.word;
      if (side === 'start')
        return binarySearch(person, rows, (position) => precedes(prefixAt(word.uncached(position), bits), words));
      // A search for the end follows one for the start, which has cached its rows.
      return binarySearch(person, rows, (position) => not(precedes(words, prefixAt(position, bits))));
    },
  };
};

/**
 * Sorts the rows by place and value, for a distinct count. A place is the number of a row's group,
 * and its range must begin at 0. In the result, `isNew` is 1 at one position for each distinct
 * value of a place, other than NULL.
 */
export const distinctValues = (
  person: Person,
  rows: Size,
  placedAt: (row: Word) => { readonly place: Whole; readonly value: Value },
): ((position: Word) => { readonly place: Word; readonly isNew: Word }) => {
  const keysAt = (row: Word): Whole[] => {
    const { place, value } = placedAt(row);
    return [place, flag(value.known), identityOf(value)];
  };
  const { wordsAt, startsRun } = sortRows(person, rows, keysAt);
  const { bits } = packed(keysAt(0).slice(0, 2));
  return (position) => {
    const placeAndKnown = wordOf(leadingBits(wordsAt(position), bits));
    const known = word.and(placeAndKnown, 1);
    return { place: word.shiftRight(placeAndKnown, 1), isNew: all(known, startsRun(position)) };
  };
};

/**
 * Returns a flag for each row. It is 1 in one of the rows that agree in the keys and in a value
 * that is not NULL.
 */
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
