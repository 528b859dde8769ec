/**
 * Merges one person's rows into a vector, and measures its norm (rule B7). Each row gives a value
 * and a place, which is an index into the vector. The plan's operators are not trusted with either.
 * So rows with the same place are always added up before the norm is taken, and a place outside of
 * the vector is dropped.
 *
 * The methods emit the code that the routine runs for each person. A `Word` is a 64-bit expression
 * in that code, and a `Region` is an array of words at a fixed address.
 */
import { DECIMAL_ONE } from '@scs/protocol/sql';
import { addIntegers, toDouble, type Integer } from './integers.ts';
import type { Region } from './memory.ts';
import type { Program } from './program.ts';
import type { Routine } from './routine.ts';
import type { Size } from './sizes.ts';
import { and, double, greatest, indexUpTo, isBelow, isLess, select, subtract, type Word } from './words.ts';

/** One row's part of one vector. */
export interface Entry {
  readonly place: Word;
  readonly value: Integer;
  /** Set if the value counts billionths. */
  readonly isDecimal?: boolean;
  /**
   * Set if the entry computes with its row's index, and so can see the rows' order. Such entries
   * are merged in a loop of their own.
   */
  readonly usesRow?: boolean;
  /** For a search of keys: the bytes whose bits the row adds (key-bits.ts). */
  readonly bytes?: readonly Word[];
}

/** A double's exponent is the 11 bits from this one on. */
const EXPONENT_SHIFT = 52n;
const EXPONENT_MASK = 0x7ffn << EXPONENT_SHIFT;
/** Entries are rounded up to 20 bits of the largest, so that 2^13 squares add up exactly. */
const FRACTION_BITS = 19n;

export class PersonVector {
  /** The number of places. An extra place at this index takes the entries that are dropped. */
  readonly size: number;
  /** The stored value that stands for 1: a billion for decimals, and otherwise 1. */
  readonly unit: number;
  readonly #routine: Routine;
  readonly #rows: Size;
  /** The person's sum in each place, in one or two words. They are zeros between two people. */
  readonly #sums: readonly Region[];
  /** The place of each of the first `size` rows. With few rows, only these places are visited. */
  readonly #places: Region;
  /** The merged entries, as doubles. */
  readonly #entries: Region;

  /** All entries have the form of `sample`. */
  constructor(program: Program, routine: Routine, size: number, rows: Size, sample: Entry) {
    this.size = size;
    this.unit = sample.isDecimal ? Number(DECIMAL_ONE) : 1;
    this.#routine = routine;
    this.#rows = rows;
    this.#sums = sample.value.slice(0, 2).map(() => program.region(size + 1));
    this.#places = program.region(size + 1);
    this.#entries = program.region(size);
  }

  /** Adds a row's entry to the sum at its place. Call it once for each row. */
  merge(row: Word, entry: Entry): void {
    const routine = this.#routine;
    const place = indexUpTo(entry.place, this.size);
    const before = this.#sums.map((sums) => routine.read(sums.load(place)));
    for (const [i, sum] of addIntegers(before, entry.value).entries()) routine.write(this.#sums[i]!.store(place, sum));
    routine.write(this.#places.store(indexUpTo(row, this.size), place));
  }

  /**
   * Turns each sum into an entry by `convert`, and clears the sums. An entry is a whole number in a
   * double. Returns the entries' L2 norm, rounded up. Its relative error is of the order of a
   * millionth times the square root of the number of entries.
   */
  finish(convert: (sum: Word, place: Word) => Word): Word {
    const routine = this.#routine;
    const largest = routine.variable(double.of(1));
    this.#forEachPlace((place, i) => {
      const sum = toDouble(this.#sums.map((sums) => routine.read(sums.load(place))));
      // Clear the sum, so that a place that is visited again counts as 0.
      for (const sums of this.#sums) routine.write(sums.store(place, 0));
      const entry = convert(select(isBelow(place, this.size), sum, 0), place);
      routine.write(this.#entries.store(i, entry));
      // Doubles without a sign are ordered as their bits are.
      largest.set(greatest(largest.get(), double.abs(entry)));
    });
    return this.#roundedUpNorm(largest.get());
  }

  /**
   * Rounds each entry's magnitude up to a whole number of steps, and returns the norm of those.
   * `largest` is a double that no magnitude exceeds.
   */
  #roundedUpNorm(largest: Word): Word {
    const routine = this.#routine;
    // `step` is the largest entry's power of two, divided by 2^FRACTION_BITS.
    const step = subtract(and(largest, EXPONENT_MASK), FRACTION_BITS << EXPONENT_SHIFT);
    const perStep = double.divide(double.of(1), step);
    const squares = routine.variable(0);
    routine.loop(this.#rows.atMost(this.size), (i) => {
      const steps = double.ceil(double.multiply(double.abs(routine.read(this.#entries.load(i))), perStep));
      squares.set(double.add(squares.get(), double.multiply(steps, steps)));
    });
    return double.multiply(step, double.sqrt(squares.get()));
  }

  /** Visits the entries that `finish` has measured. */
  forEach(visit: (entry: Word, place: Word) => void): void {
    this.#forEachPlace((place, i) => visit(this.#routine.read(this.#entries.load(i)), place));
  }

  /** Visits each row's place, or each place if there are more rows than places. */
  #forEachPlace(visit: (place: Word, i: Word) => void): void {
    const hasFewRows = isLess(this.#rows.word, this.size);
    this.#routine.loop(this.#rows.atMost(this.size), (i) =>
      visit(select(hasFewRows, this.#routine.read(this.#places.load(i)), i), i),
    );
  }
}
