/**
 * Joins the Vaults' sorted rows, one range of pseudonyms after the other (ADR 0079):
 *
 *   spread each Vault's rows -> merge them as a tree -> link a person's rows -> run the program
 *
 * This file only copies whole ranges and passes public numbers to `kernels.ts`. It reads no row,
 * and no total before the noise is in it.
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
 * In a merge with unsorted rows, one person of another side could change many matches. Only a
 * broken slice sends such rows, and the error depends on no other side's.
 */
export class RowsUnsorted extends Error {
  readonly side: number;
  constructor(side: number) {
    super(`the rows of side ${side} are not sorted`);
    this.side = side;
  }
}

export class ObliviousJoin implements Disposable {
  /** Where each Vault's rows of the next range belong. */
  readonly inboxes: readonly Uint8Array[];
  readonly #memory: Uint8Array;
  readonly #kernels: Movers;
  readonly #stride: number;
  readonly #rowBytes: readonly number[];
  /** The address of each Vault's first row among the merged rows, and of their end. */
  readonly #starts: readonly number[];
  readonly #steps: readonly [from: number, below: number];
  readonly #numbers: Float64Array;
  /** The address at which `findDisorder` reports. */
  readonly #disorder: number;

  constructor(program: Program, sides: readonly JoinSideSize[], start: Instantiate = instantiate) {
    this.#stride = strideOf(Math.max(...sides.map(({ fields }) => fields)));
    this.#rowBytes = sides.map(({ fields }) => joinRowBytes(fields));
    const capacities = sides.map(rangeCapacity);
    let { end } = program;
    // Lay out the memory behind the program's. Each allocation is aligned to 64 bytes.
    const allocate = (bytes: number): number => {
      const address = end + (-end & 63);
      end = address + bytes;
      return address;
    };
    const steps = allocate(program.steps.byteLength);
    const numbers = allocate(8 * program.outputs);
    this.#disorder = allocate(8);
    const inboxes = capacities.map((rows, side) => ({ at: allocate(rows * this.#rowBytes[side]!), end }));
    // The last batch runs on into rows of zeros, which add nothing.
    const rows = allocate((sum(capacities) + BATCH) * this.#stride);
    this.#starts = [0, ...capacities].map((_, side) => rows + sum(capacities.slice(0, side)) * this.#stride);

    // Create the memory, and load the program's steps and constants into it.
    requireRoom(end);
    const memory = memoryOf(end);
    this.#kernels = start(joinerModule(this.#stride), memory) as Movers;
    this.#memory = new Uint8Array(memory.buffer);
    this.inboxes = inboxes.map((inbox) => this.#memory.subarray(inbox.at, inbox.end));
    this.#numbers = new Float64Array(memory.buffer, numbers, program.outputs);
    this.#steps = [steps, steps + program.steps.byteLength];
    new Int32Array(memory.buffer, steps).set(program.steps);
    for (const { address, constant } of program.constants)
      new Float64Array(memory.buffer, address, BATCH).fill(constant);
  }

  /** Sorts the rows of the sides from `first` up to `below`, which are each sorted already. */
  #merge(first: number, below: number): void {
    if (below - first < 2) return;
    const middle = (first + below) >> 1;
    this.#merge(first, middle);
    this.#merge(middle, below);
    const start = this.#starts[first]!;
    this.#kernels.reverse(start, this.#starts[middle]! - this.#stride);
    this.#kernels.merge(start, (this.#starts[below]! - start) / this.#stride);
  }

  /** Adds the people of the range that is in the inboxes. Throws RowsUnsorted. */
  addRange(): void {
    const kernels = this.#kernels;
    const starts = this.#starts;
    for (const [side, { byteOffset, length }] of this.inboxes.entries()) {
      kernels.spread(starts[side]!, byteOffset, byteOffset + length, this.#rowBytes[side]!, side);
      kernels.findDisorder(starts[side]!, starts[side + 1]! - this.#stride, this.#disorder);
      if (this.#memory[this.#disorder]) throw new RowsUnsorted(side);
    }
    this.#merge(0, this.inboxes.length);
    const end = starts.at(-1)!;
    kernels.link(starts[0]!, end);
    for (let batch = starts[0]!; batch < end; batch += BATCH * this.#stride) kernels.run(...this.#steps, batch);
  }

  /** Returns the output's numbers with this noise added. Any numbers beyond them pass through. */
  finish(noise: readonly bigint[]): bigint[] {
    // A broken slice could choose a noise so large that a double would round the others' away.
    const low = noise.slice(0, this.#numbers.length).map((number) => BigInt.asIntN(EXACT_BITS, number));
    this.#numbers.set(low.map(Number));
    this.#kernels.addTotals(0, TOTAL_BYTES * this.#numbers.length, this.#numbers.byteOffset);
    const totals = Array.from(this.#numbers, (number, i) => BigInt(number) + noise[i]! - low[i]!);
    return [...totals, ...noise.slice(totals.length)];
  }

  /** Wipes the memory. A warm pod's process serves other tasks afterwards. */
  [Symbol.dispose](): void {
    this.#memory.fill(0);
  }
}
