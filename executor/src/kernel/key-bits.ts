/**
 * Emits the code for the sums that find the common values of a free text (private partition
 * selection, protocol/src/sql/key-search.ts). The output is split into sections called runs. Each
 * row names a run and gives some bytes, and the run has a total for each of their bits. The row
 * adds an amount to the total of each bit that is set, and subtracts it from the others.
 *
 * A person's rows are also counted by run, and that vector of counts decides the person's clipping
 * factor. The amount is divided by the square root of the run's number of bits, which gives each
 * row the norm 1. So the vector of bits is no longer than the vector of counts (rule B7).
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

const BYTE_VALUES = 256;
/** A run's norm is taken as this much larger, so that no rounding makes a vector longer. */
const NORM_MARGIN = 1e-6;

/**
 * Turns a histogram of each byte's values into a total for each of its bits, highest bit first. A
 * bit's total is the amount of the values that have it set, minus that of the others.
 */
const bitTotals = (histograms: Float64Array, bytes: number): bigint[] => {
  const totals: bigint[] = [];
  for (let byte = 0; byte < bytes; byte++) {
    const amounts = histograms.subarray(BYTE_VALUES * byte, BYTE_VALUES * (byte + 1));
    for (let bitMask = 0x80; bitMask > 0; bitMask >>= 1) {
      const total = amounts.reduce((sum, amount, value) => sum + (value & bitMask ? amount : -amount), 0);
      totals.push(BigInt(total));
    }
  }
  return totals;
};

export class KeyBitTotals {
  readonly #program: Program;
  readonly #routine: Routine;
  /** The number of bytes in each run. */
  readonly #runs: readonly number[];
  readonly #rows: Size;
  /** Each row's run, or -1 if the row does not count. */
  readonly #runOfRow: WorkArray;
  /** Each row's bytes, `TEXT_WORD_BYTES` to a word. */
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
  keep(row: Word, { place, value, bytes = [] }: Entry): void {
    const isCounted = value[0] ?? 0;
    this.#runOfRow.set(row, select(isCounted, place, -1));
    for (const [i, words] of this.#words.entries()) words.set(row, bytes[i] ?? 0);
  }

  /** Returns a stored row's entry in the vector of counts. */
  entryAt(row: Word): Entry {
    return { place: this.#runOfRow.at(row), value: [1] };
  }

  /**
   * Adds the person's rows to the totals. `units` is a row's weight after clipping, as a double.
   * The code keeps a histogram of each byte's values, which takes an eighth of the steps that
   * single bits would. Returns a function that reads the bits' totals from the memory.
   */
  add(units: Word): (memory: ArrayBuffer) => bigint[] {
    const routine = this.#routine;
    // A last run without bytes takes the rows that don't count.
    const runs = [...this.#runs, 0];
    const starts: bigint[] = [];
    let totalBytes = 0;
    for (const length of runs) {
      starts.push(BigInt(totalBytes));
      totalBytes += length;
    }
    const norms = runs.map((length) => double.of(Math.sqrt(8 * length) + NORM_MARGIN));
    // Every row takes the steps of the longest run. A spare histogram takes its surplus bytes.
    const spareHistogram = totalBytes;
    const histograms = this.#program.region(BYTE_VALUES * (totalBytes + 1));
    routine.loop(this.#rows, (row) => {
      const run = this.#runOfRow.at(row);
      const start = lookup(starts, run);
      const length = lookup(runs.map(BigInt), run);
      const amount = double.toSigned(double.divide(units, lookup(norms, run)));
      for (let byte = 0; byte < Math.max(...runs); byte++) {
        const histogram = select(isLess(byte, length), add(start, byte), spareHistogram);
        const place = add(multiply(histogram, BYTE_VALUES), this.#byteAt(row, byte));
        const before = routine.read(histograms.load(place));
        routine.write(histograms.store(place, add(before, amount)));
      }
    });
    return (memory) => bitTotals(Float64Array.from(histograms.words(memory), Number), totalBytes);
  }

  /** Returns one byte of a stored row. A word's first byte is its highest. */
  #byteAt(row: Word, byte: number): Word {
    const word = this.#words[Math.floor(byte / TEXT_WORD_BYTES)]!.at(row);
    const lowerBytes = TEXT_WORD_BYTES - 1 - (byte % TEXT_WORD_BYTES);
    return and(shiftRight(word, 8 * lowerBytes), 0xff);
  }
}
