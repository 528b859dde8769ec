/**
 * The length of a loop or of an array in a compiled plan (rule B4). A size follows from constants
 * and from the person's numbers of records, and never from a value. It never falls as those numbers
 * rise.
 *
 * A size has two forms. `word` is the expression that the compiled code evaluates for each person.
 * `at` computes the length in advance, to predict time and memory.
 */
import { add, greatest, leadingZeros, least, multiply, subtract, type Word } from './words.ts';

export class Size {
  readonly word: Word;
  readonly #evaluate: (records: number) => number;
  readonly #evaluated = new Map<number, number>();

  /** Only the kernel calls this. Operators begin with `fixedSize` and `Person.records`. */
  constructor(word: Word, evaluate: (records: number) => number) {
    this.word = word;
    this.#evaluate = evaluate;
  }

  /** The size for a person who has so many records in each table. */
  at(records: number): number {
    const size = this.#evaluated.get(records) ?? this.#evaluate(records);
    this.#evaluated.set(records, size);
    return size;
  }

  plus(other: Size | number): Size {
    return this.#with(other, add, (a, b) => a + b);
  }

  times(other: Size | number): Size {
    return this.#with(other, multiply, (a, b) => a * b);
  }

  atMost(other: Size | number): Size {
    return this.#with(other, least, Math.min);
  }

  /** How often 1 must be doubled to reach this size. */
  get doublings(): Size {
    const word = subtract(64, leadingZeros(subtract(greatest(this.word, 1), 1)));
    return new Size(word, (records) => Math.ceil(Math.log2(Math.max(this.at(records), 1))));
  }

  /** Combines two sizes: their run-time words by `ofWords`, and their numbers by `ofNumbers`. */
  #with(given: Size | number, ofWords: typeof add, ofNumbers: (a: number, b: number) => number): Size {
    const other = typeof given === 'number' ? fixedSize(given) : given;
    return new Size(ofWords(this.word, other.word), (records) => {
      const size = ofNumbers(this.at(records), other.at(records));
      // The word could wrap around, and then be anything.
      if (!Number.isSafeInteger(size)) throw new RangeError('a size is too large');
      return size;
    });
  }
}

export const fixedSize = (count: number): Size => {
  if (!Number.isSafeInteger(count) || count < 0) throw new RangeError('a size is a count');
  return new Size(count, () => count);
};
