/**
 * Builds the loads and stores of a compiled plan. A `Word` is a 64-bit expression in the compiled
 * code. Only the trusted kernel uses this file, and it checks each index that a plan's operator
 * computed. The memory has three parts:
 *
 *   regions     public tables, totals and the kernel's own scratch, at fixed addresses
 *   workspace   the arrays of one person's operators (workspace.ts)
 *   batch       the decoded records of many people (batch.ts)
 */
import { unsigned } from '@scs/protocol/plan';
import { multiply, TO_32_BITS, type Instruction, type Word } from './words.ts';

/** A width in bytes. A single byte is unsigned, and wider numbers are signed. */
export type Width = 1 | 4 | 8;

/** WebAssembly's opcodes that load and store an i64, by width. */
const LOADS = { 1: 0x31, 4: 0x34, 8: 0x29 };
const LOAD_UNSIGNED_32 = 0x35;
const STORES = { 1: 0x3c, 4: 0x3e, 8: 0x37 };

export type Access = Extract<Word, { kind: 'apply' }>;

/** WebAssembly's `memory.fill`. */
const FILL: Instruction = {
  code: () => [0xfc, 0x0b, 0],
  conversions: [TO_32_BITS, TO_32_BITS, TO_32_BITS],
  steps: 100,
};

/** Fills so many bytes with zeros. */
export const wipe = (address: Word, bytes: Word): Access => ({
  kind: 'apply',
  instruction: FILL,
  args: [address, 0, bytes],
});

/** Builds accesses relative to one base. `base` is called only when the code is encoded. */
export class Addresses {
  readonly #base: () => number;
  readonly #instructions = new Map<number, Instruction>();

  constructor(base: () => number) {
    this.#base = base;
  }

  load(address: Word, width: Width): Access {
    return this.#access(LOADS[width], [address]);
  }

  /** Loads four bytes without a sign. V8 compiles a signed load into two loads. */
  loadUnsigned(address: Word): Access {
    return this.#access(LOAD_UNSIGNED_32, [address]);
  }

  store(address: Word, width: Width, value: Word): Access {
    return this.#access(STORES[width], [address, value]);
  }

  #access(opcode: number, args: readonly Word[]): Access {
    // The opcode is followed by an alignment hint of 0, and by the base as a constant offset.
    const code = (): number[] => [opcode, 0, ...unsigned(this.#base())];
    const instruction = this.#instructions.get(opcode) ?? { code, conversions: [TO_32_BITS], steps: 3 };
    this.#instructions.set(opcode, instruction);
    return { kind: 'apply', instruction, args };
  }
}

/** Words at a fixed address. They are zeros until they are written. */
export class Region {
  readonly length: number;
  readonly #base: number;
  readonly #addresses: Addresses;

  constructor(base: number, length: number) {
    this.length = length;
    this.#base = base;
    this.#addresses = new Addresses(() => base);
  }

  load(index: Word): Access {
    return this.#addresses.load(multiply(index, 8), 8);
  }

  store(index: Word, value: Word): Access {
    return this.#addresses.store(multiply(index, 8), 8, value);
  }

  words(memory: ArrayBuffer): BigInt64Array {
    return new BigInt64Array(memory, this.#base, this.length);
  }

  doubles(memory: ArrayBuffer): Float64Array {
    return new Float64Array(memory, this.#base, this.length);
  }
}
