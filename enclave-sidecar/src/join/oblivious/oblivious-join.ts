/**
 * Joins the Vaults' sorted rows so that no memory access depends on who matches. Each Vault is one side. For each range
 * of pseudonyms, the WebAssembly of `kernels.ts` does this:
 *
 * 1. `spread` copies each side's rows into one array, at a common width.
 * 2. `merge` combines the sides in pairs, until a person's rows lie next to each other.
 * 3. `link` marks each row that belongs to the same person as the row before.
 * 4. `run` evaluates the program on each batch of rows, and adds to the totals.
 *
 * This file only copies whole ranges and passes public numbers. It reads no row, and no total
 * before the noise is in it.
 */
import { joinRowBytes, rangeCapacity, type JoinSideSize } from '@scs/protocol/task';
import { requireRoom } from '../side.ts';
import { instantiate, memoryOf, type Instantiate } from './engine.ts';
import { BATCH, joinerModule, strideOf, type Movers } from './kernels.ts';
import { TOTAL_BYTES, type Program } from './program.ts';

const sum = (numbers: readonly number[]): number => numbers.reduce((a, b) => a + b, 0);

/** A double holds a total plus a number of so many bits exactly. */
const EXACT_BITS = 52;

/**
 * A side's rows are out of order, which only a broken slice causes. They are refused, because one
 * person of another side could then change many matches. The error does not depend on the other
 * sides' rows.
 */
export class RowsUnsorted extends Error {
  readonly side: number;
  constructor(side: number) {
    super(`the rows of side ${side} are not sorted`);
    this.side = side;
  }
}

const ALIGNMENT_BYTES = 64;

/** The addresses from `start` up to `end`. */
interface Span {
  readonly start: number;
  readonly end: number;
}

/** The parts of the memory that lie behind the program's own. */
interface Layout {
  readonly steps: Span;
  /** A double for each number of the output. */
  readonly output: Span;
  /** The flag that `findDisorder` sets. */
  readonly disorder: Span;
  readonly inboxes: readonly Span[];
  /** The address of each Vault's first row among the merged rows, and of their end. */
  readonly sideStarts: readonly number[];
  readonly bytes: number;
}

const layoutOf = (program: Program, sides: readonly JoinSideSize[], stride: number): Layout => {
  let { end } = program;
  const allocate = (bytes: number): Span => {
    const start = ALIGNMENT_BYTES * Math.ceil(end / ALIGNMENT_BYTES);
    end = start + bytes;
    return { start, end };
  };
  const steps = allocate(program.steps.byteLength);
  const output = allocate(Float64Array.BYTES_PER_ELEMENT * program.outputs);
  const disorder = allocate(BigInt64Array.BYTES_PER_ELEMENT);
  const inboxes = sides.map((side) => allocate(rangeCapacity(side) * joinRowBytes(side.fields)));
  const capacities = sides.map(rangeCapacity);
  // The last batch runs on into rows of zeros, which add nothing.
  const mergedRows = allocate((sum(capacities) + BATCH) * stride);
  const sideStarts = [mergedRows.start];
  for (const rows of capacities) sideStarts.push(sideStarts.at(-1)! + rows * stride);
  return { steps, output, disorder, inboxes, sideStarts, bytes: end };
};

export class ObliviousJoin implements Disposable {
  /** Where each Vault's rows of the next range belong. */
  readonly inboxes: readonly Uint8Array[];
  readonly #memory: Uint8Array;
  readonly #layout: Layout;
  readonly #kernels: Movers;
  /** The bytes from one merged row to the next. */
  readonly #stride: number;
  readonly #rowBytes: readonly number[];
  readonly #numbers: Float64Array;

  constructor(program: Program, sides: readonly JoinSideSize[], instantiateModule: Instantiate = instantiate) {
    this.#stride = strideOf(Math.max(...sides.map(({ fields }) => fields)));
    this.#rowBytes = sides.map(({ fields }) => joinRowBytes(fields));
    this.#layout = layoutOf(program, sides, this.#stride);
    const { steps, output, inboxes, bytes } = this.#layout;

    requireRoom(bytes);
    const memory = memoryOf(bytes);
    this.#kernels = instantiateModule(joinerModule(this.#stride), memory) as Movers;
    this.#memory = new Uint8Array(memory.buffer);
    this.inboxes = inboxes.map(({ start, end }) => this.#memory.subarray(start, end));
    this.#numbers = new Float64Array(memory.buffer, output.start, program.outputs);

    new Int32Array(memory.buffer, steps.start).set(program.steps);
    for (const { address, constant } of program.constants)
      new Float64Array(memory.buffer, address, BATCH).fill(constant);
  }

  /** Sorts the rows of the sides from `first` up to `below`, which are each sorted already. */
  #merge(first: number, below: number): void {
    if (below - first < 2) return;
    const middle = (first + below) >> 1;
    this.#merge(first, middle);
    this.#merge(middle, below);
    const { sideStarts } = this.#layout;
    const start = sideStarts[first]!;
    // A bitonic merge needs rows that first descend and then ascend.
    this.#kernels.reverse(start, sideStarts[middle]! - this.#stride);
    this.#kernels.merge(start, (sideStarts[below]! - start) / this.#stride);
  }

  /** Adds the people of the range that is in the inboxes. Throws RowsUnsorted. */
  addRange(): void {
    const kernels = this.#kernels;
    const { sideStarts, steps, disorder } = this.#layout;
    for (const [side, { byteOffset, length }] of this.inboxes.entries()) {
      kernels.spread(sideStarts[side]!, byteOffset, byteOffset + length, this.#rowBytes[side]!, side);
      kernels.findDisorder(sideStarts[side]!, sideStarts[side + 1]! - this.#stride, disorder.start);
      if (this.#memory[disorder.start]) throw new RowsUnsorted(side);
    }
    this.#merge(0, this.inboxes.length);
    const end = sideStarts.at(-1)!;
    kernels.link(sideStarts[0]!, end);
    for (let batch = sideStarts[0]!; batch < end; batch += BATCH * this.#stride)
      kernels.run(steps.start, steps.end, batch);
  }

  /** Returns the totals with `noise` added. Entries of `noise` beyond the totals are appended. */
  finish(noise: readonly bigint[]): bigint[] {
    // A broken slice could choose a noise so large that a double would round the others' away.
    // So the kernel adds only the noise's low bits, and the rest is added as a bigint.
    const lowNoise = noise.slice(0, this.#numbers.length).map((number) => BigInt.asIntN(EXACT_BITS, number));
    this.#numbers.set(lowNoise.map(Number));
    this.#kernels.addTotals(0, TOTAL_BYTES * this.#numbers.length, this.#numbers.byteOffset);
    const totals = Array.from(this.#numbers, (number, i) => BigInt(number) + noise[i]! - lowNoise[i]!);
    return [...totals, ...noise.slice(totals.length)];
  }

  /** Wipes the memory. A warm pod's process serves other tasks afterwards. */
  [Symbol.dispose](): void {
    this.#memory.fill(0);
  }
}
