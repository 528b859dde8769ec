/**
 * Each person's vectors over a statement's cells. Every loop runs once for each of the person's
 * rows, whatever cell it falls into (rule B4), and no result depends on the order of the rows (rule
 * X3).
 */
import type { CellColumn, CompiledStatement, EntryColumn } from './contributions.ts';
import { BitTotals } from './key-bits.ts';
import { bigintAt, numberAt, type PersonRows, type WordColumn } from './person-rows.ts';

/** Counts how many of the ascending numbers are at most a given one, always in the same steps. */
const rankAmong = <T extends number | bigint>(ascending: readonly T[], beyond: T): ((number: T) => number) => {
  const table = Array.from({ length: 2 ** (32 - Math.clz32(ascending.length)) }, (_, i) => ascending[i] ?? beyond);
  return (number) => {
    let count = 0;
    for (let step = table.length >> 1; step > 0; step >>= 1) count += step * Number(table[count + step - 1]! <= number);
    return count;
  };
};

/** Numbers that lie at most so far apart are found in a table with a place for each. */
const MAX_SPAN = 2 ** 16;

/**
 * Gives the exact rank of a row's number. Floats would put large neighbours into one cell, and a
 * person's vector would then be longer than it was measured.
 */
const rankOfRow = (column: WordColumn, ascending: readonly bigint[]): ((row: number) => number) => {
  const numbers = ascending.map(Number);
  if (!numbers.every(Number.isSafeInteger)) {
    const exactRank = rankAmong(ascending, 2n ** 127n);
    return (row) => exactRank(bigintAt(column, row));
  }
  const rank = rankAmong(numbers, Infinity);
  const [before, last] = [(numbers[0] ?? 0) - 1, numbers.at(-1) ?? 0];
  if (last - before >= MAX_SPAN) return (row) => rank(numberAt(column, row));
  const dense = Int32Array.from({ length: last - before + 1 }, (_, i) => rank(before + i));
  return (row) => dense[Math.max(before, Math.min(last, numberAt(column, row))) - before]!;
};

/** The cell of each row. A row outside of the public cells gets `size`, the number of cells. */
const cellsOfRows = (rows: PersonRows, dimensions: readonly CellColumn[], size: number): Int32Array => {
  const cells = new Int32Array(rows.count);
  for (const dimension of dimensions) {
    const ordered = dimension.cells
      .flatMap((number, place) => (number === undefined ? [] : [{ number, place }]))
      .toSorted((a, b) => Number(a.number - b.number));
    // A cell reaches from its number up to the next one, so every second rank is in no cell.
    const edges = ordered.flatMap(({ number }) => [number, number + 1n]);
    const places = Int32Array.from([size, ...ordered.flatMap(({ place }) => [place, size])]);
    const [rank, count] = [rankOfRow(rows.columns[dimension.column]!, edges), dimension.cells.length];
    for (let row = 0; row < cells.length; row++) cells[row] = Math.min(size, cells[row]! * count + places[rank(row)]!);
  }
  return cells;
};

const slotsOfRows = (
  rows: PersonRows,
  cells: Int32Array,
  size: number,
  { column, edges }: NonNullable<EntryColumn['bins']>,
): Int32Array => {
  const rank = rankOfRow(rows.columns[column]!, edges);
  const bins = edges.length + 1;
  return cells.map((cell, row) => Math.min(size * bins, cell * bins + rank(row)));
};

/** One contribution of one person at a time. */
export class PersonVector {
  /** The slot that stands for no cell. All others are below it. */
  readonly size: number;
  readonly unit: number;
  /** The place in the vector that each row adds to. */
  readonly slots: Int32Array;
  /** An entry for each of the person's rows. All rows of a slot but one have 0. */
  readonly entries: Float64Array;
  /** Set for a sum of bits. The entries then only decide the person's factor. */
  readonly bits: BitTotals | undefined;
  readonly #column: WordColumn;
  readonly #sums: WordColumn;
  readonly #most: number;

  constructor(
    rows: PersonRows,
    cells: Int32Array,
    cellCount: number,
    { column, unit, most, bins, bits }: EntryColumn,
    maxRows: number,
  ) {
    this.size = cellCount * ((bins?.edges.length ?? 0) + 1);
    this.unit = unit;
    this.slots = bins ? slotsOfRows(rows, cells, cellCount, bins) : cells;
    this.bits = bits && new BitTotals(rows, bits, column, this.slots);
    this.entries = new Float64Array(maxRows);
    this.#column = rows.columns[column]!;
    const { width } = this.#column;
    this.#sums = { words: new Int32Array((this.size + 1) * width), width, offset: 0, stride: width };
    this.#most = most;
  }

  /** For rows that all have different slots. */
  copy(first: number, count: number): void {
    const { slots, entries, size } = this;
    const column = this.#column;
    for (let i = 0; i < count; i++) entries[i] = numberAt(column, first + i) * Number(slots[first + i]! < size);
  }

  /** Adds the rows up as whole numbers of the column's width, so that their order can't matter. */
  merge(first: number, count: number): void {
    const { slots, entries, size } = this;
    const { words, width, offset, stride } = this.#column;
    const sums = this.#sums.words;
    for (let row = first; row < first + count; row++) {
      const at = slots[row]! * width;
      for (let word = 0, carry = 0; word < width; word++) {
        const sum = (sums[at + word]! >>> 0) + (words[offset + row * stride + word]! >>> 0) + carry;
        sums[at + word] = sum;
        carry = Number(sum >= 2 ** 32);
      }
    }
    for (let i = 0; i < count; i++) {
      const slot = slots[first + i]!;
      entries[i] = Math.min(this.#most, numberAt(this.#sums, slot)) * Number(slot < size);
      for (let word = 0; word < width; word++) sums[slot * width + word] = 0;
    }
  }
}

export interface People {
  readonly vectors: readonly PersonVector[];
  /** Reads each person's vectors in turn. The entries belong to `count` rows from `first` on. */
  readonly each: (visit: (first: number, count: number) => void) => void;
}

export const peopleOf = (rows: PersonRows, { dimensions, entries, isMerged }: CompiledStatement): People => {
  const { starts } = rows;
  const cellCount = dimensions.reduce((product, { cells }) => product * cells.length, 1);
  const cells = cellsOfRows(rows, dimensions, cellCount);
  const maxRows = starts.reduce((most, start, place) => Math.max(most, start - (starts[place - 1] ?? 0)), 0);
  const vectors = entries.map((entry) => new PersonVector(rows, cells, cellCount, entry, maxRows));
  const each: People['each'] = (visit) => {
    for (let place = 0; place + 1 < starts.length; place++) {
      const [first, count] = [starts[place]!, starts[place + 1]! - starts[place]!];
      for (const vector of vectors) {
        if (isMerged) vector.copy(first, count);
        else vector.merge(first, count);
      }
      visit(first, count);
    }
  };
  return { vectors, each };
};

const float = new Float64Array(1);
const floatWords = new Int32Array(float.buffer);
const POWERS_OF_TWO = Float64Array.from({ length: 256 }, (_, exponent) => Number(1n << BigInt(exponent)));

/**
 * The L2 norm of whole numbers, too large by a millionth for each root of their count at
 * most. They are rounded up to 20 bits of the largest, so that 2^13 squares add up exactly.
 */
export const lengthOf = (entries: Float64Array, count: number): number => {
  let largest = 1;
  for (let i = 0; i < count; i++) largest = Math.max(largest, Math.abs(entries[i]!));
  float[0] = largest;
  const step = POWERS_OF_TWO[(floatWords[1]! >>> 20) - 1023]! / 2 ** 19;
  const perStep = 1 / step;
  let squares = 0;
  for (let i = 0; i < count; i++) {
    const steps = Math.ceil(Math.abs(entries[i]!) * perStep);
    squares += steps * steps;
  }
  return step * Math.sqrt(squares);
};
