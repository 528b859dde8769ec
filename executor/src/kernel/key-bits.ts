/**
 * The sums that find keys (protocol/src/sql/key-search.ts). A person's texts are counted in each
 * run, and that vector of counts decides the person's factor. The bits of a text have the norm 1,
 * so the vector of bits is no longer than the vector of counts (rule B7).
 */
import { runsOf, type KeyBits } from '@scs/protocol/sql';
import { TEXT_WORD_BYTES } from './columns.ts';
import type { Person } from './person.ts';
import type { Program } from './program.ts';
import type { Routine } from './routine.ts';
import type { Size } from './sizes.ts';
import type { Entry } from './vectors.ts';
import { add, and, double, isLess, lookup, multiply, select, shiftRight, type Word } from './words.ts';
import type { WorkArray } from './workspace.ts';

export class KeyBitTotals {
  readonly #program: Program;
  readonly #routine: Routine;
  /** The number of bytes in each run. */
  readonly #runs: readonly number[];
  readonly #rows: Size;
  /** Each row's run, or -1 if the row does not count. */
  readonly #runOfRow: WorkArray;
  readonly #words: readonly WorkArray[];

  constructor(program: Program, routine: Routine, person: Person, keyBits: KeyBits, rows: Size) {
    this.#program = program;
    this.#routine = routine;
    this.#runs = runsOf(keyBits);
    this.#rows = rows;
    this.#runOfRow = person.array(rows, 4);
    const words = Math.ceil(Math.max(...this.#runs) / TEXT_WORD_BYTES);
    this.#words = Array.from({ length: words }, () => person.array(rows, 8));
  }

  /** Stores a row. The counts and the bits are both read from this copy, after the operators. */
  keep(row: Word, { place, value: [counts = 0], bytes = [] }: Entry): void {
    this.#runOfRow.set(row, select(counts, place, -1));
    for (const [i, words] of this.#words.entries()) words.set(row, bytes[i] ?? 0);
  }

  entryAt(row: Word): Entry {
    return { place: this.#runOfRow.at(row), value: [1] };
  }

  /**
   * Adds the person's rows, each as so many output units. It adds them up by the value of each
   * byte, which takes an eighth of the steps that bits would.
   */
  add(units: Word): (memory: ArrayBuffer) => bigint[] {
    const routine = this.#routine;
    // A last run without bytes takes the rows that don't count.
    const runs = [...this.#runs, 0];
    let bytes = 0;
    const starts = runs.map((length) => BigInt((bytes += length) - length));
    // A little more than the norm of a run's bits, so that no rounding makes a vector longer.
    const norms = runs.map((length) => double.of(Math.sqrt(8 * length) + 1e-6));
    const byValue = this.#program.region(256 * (bytes + 1));
    routine.loop(this.#rows, (row) => {
      const run = this.#runOfRow.at(row);
      const start = lookup(starts, run);
      const length = lookup(runs.map(BigInt), run);
      const amount = double.toSigned(double.divide(units, lookup(norms, run)));
      for (let byte = 0; byte < Math.max(...runs); byte++) {
        const word = this.#words[Math.floor(byte / TEXT_WORD_BYTES)]!.at(row);
        const value = and(shiftRight(word, 8 * (TEXT_WORD_BYTES - 1 - (byte % TEXT_WORD_BYTES))), 255);
        const place = add(multiply(select(isLess(byte, length), add(start, byte), bytes), 256), value);
        routine.write(byValue.store(place, add(routine.read(byValue.load(place)), amount)));
      }
    });
    // A bit's total is the amount of the byte values that have it set, minus that of the others.
    return (memory) => {
      const amounts = Float64Array.from(byValue.words(memory), Number);
      return Array.from({ length: 8 * bytes }, (_, bit) => {
        const ofByte = amounts.subarray(256 * (bit >> 3), 256 * (bit >> 3) + 256);
        return BigInt(ofByte.reduce((sum, amount, value) => sum + (value & (128 >> (bit & 7)) ? amount : -amount), 0));
      });
    };
  }
}
