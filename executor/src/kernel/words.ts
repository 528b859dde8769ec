/**
 * The instructions of which a plan's operators are made (rules B4, X3). Each maps 64-bit words to a
 * word. None of them branches or traps, so no value can change a program's steps or make it fail.
 * V8's machine code still jumps within `double.toSigned` and `double.isEqual`, for NaN or overflow.
 *
 * These functions compute nothing. They build an expression, which `routine.ts` turns into
 * WebAssembly (Core Specification 2.0, section 5.4).
 */

export interface Instruction {
  /** Returns the bytes. It is called when the program is complete, and all addresses are known. */
  readonly code: () => readonly number[];
  /** The code that follows each argument, to convert its type. */
  readonly conversions: readonly (readonly number[])[];
  /** Its time, as a multiple of an addition's. */
  readonly steps: number;
}

/** A pure function that is too long to be written out at each use. */
export type Subroutine = (...args: Word[]) => readonly Word[];

export interface Register {
  readonly kind: 'register';
  readonly id: number;
  /** The loop that computes it, or the part of the routine outside of all loops. */
  readonly scope: { readonly depth: number };
  readonly isVariable: boolean;
}

export type Word =
  | number
  | bigint
  | Register
  | { readonly kind: 'apply'; readonly instruction: Instruction; readonly args: readonly Word[] }
  | { readonly kind: 'call'; readonly subroutine: Subroutine; readonly args: readonly Word[]; readonly result: number }
  | { readonly kind: 'lookup'; readonly table: readonly bigint[]; readonly index: Word }
  | { readonly kind: 'deferred'; readonly make: () => Word };

export const TO_32_BITS = [0xa7];
const FROM_32_BITS = 0xad;
const BITS_TO_DOUBLE = [0xbf];
const DOUBLE_TO_BITS = 0xbd;

/** Defines an instruction by its opcode, and returns the function that applies it to words. */
const define = (code: readonly number[], steps = 1, conversions: Instruction['conversions'] = []) => {
  const instruction = { code: () => code, conversions, steps };
  return (...args: readonly Word[]): Word => ({ kind: 'apply', instruction, args });
};

type Unary = (a: Word) => Word;
type Binary = (a: Word, b: Word) => Word;

export const add: Binary = define([0x7c]);
export const subtract: Binary = define([0x7d]);
export const multiply: Binary = define([0x7e], 2);
export const and: Binary = define([0x83]);
export const or: Binary = define([0x84]);
export const xor: Binary = define([0x85]);
export const shiftLeft: Binary = define([0x86]);
export const shiftRightSigned: Binary = define([0x87]);
export const shiftRight: Binary = define([0x88]);
export const leadingZeros: Unary = define([0x79]);

export const UNCACHED: Instruction = { code: () => [], conversions: [], steps: 0 };
/** Returns the index unchanged, but has the timing padding count a cache miss for the next load. */
export const uncached: Unary = (index) => ({ kind: 'apply', instruction: UNCACHED, args: [index] });

/** Comparisons give a flag, which is 0 or 1. `isBelow` reads its words as unsigned. */
export const isEqual: Binary = define([0x51, FROM_32_BITS]);
export const isLess: Binary = define([0x53, FROM_32_BITS]);
export const isBelow: Binary = define([0x54, FROM_32_BITS]);

const conditionalMove = define([0x1b], 2, [[], [], TO_32_BITS]);
/** `a` where the flag is 1, and else `b`. Both are always computed. */
export const select = (flag: Word, a: Word, b: Word): Word => {
  if (flag === 1 || a === b) return a;
  return flag === 0 ? b : conditionalMove(a, b, flag);
};

export const least: Binary = (a, b) => select(isLess(a, b), a, b);
export const greatest: Binary = (a, b) => select(isLess(a, b), b, a);
/** An index from 0 to `last`. Any other word, also a negative one, becomes `last`. */
export const indexUpTo = (index: Word, last: Word): Word => select(isBelow(index, last), index, last);

const byConstant = define([0x80], 10);
const byVariable = define([0x80], 100);
/** Unsigned division. WebAssembly would trap on a divisor of 0, so that counts as 1. */
export const divide: Binary = (a, b) =>
  typeof b === 'object' ? byVariable(a, or(b, isEqual(b, 0))) : byConstant(a, BigInt.asUintN(64, BigInt(b)) || 1);

/** An entry of a public table. An index outside of the table gives its last entry. */
export const lookup = (table: readonly bigint[], index: Word): Word => ({ kind: 'lookup', table, index });

export const call = (subroutine: Subroutine, args: readonly Word[], result = 0): Word => ({
  kind: 'call',
  subroutine,
  args,
  result,
});

/** `make` runs only if the program needs the word. */
export const deferred = (make: () => Word): Word => ({ kind: 'deferred', make });

const DOUBLES = [BITS_TO_DOUBLE, BITS_TO_DOUBLE];
const ofDoubles = (opcode: number, steps: number) => define([opcode, DOUBLE_TO_BITS], steps, DOUBLES);

/** A word can hold the bits of a double. IEEE 754 defines each of these results exactly. */
export const double = {
  of: (number: number): bigint => new BigInt64Array(Float64Array.of(number).buffer)[0]!,
  fromSigned: define([0xb9, DOUBLE_TO_BITS], 5),
  /** It cuts toward zero, and saturates. */
  toSigned: define([0xfc, 0x06], 8, DOUBLES),
  isLess: define([0x63, FROM_32_BITS], 4, DOUBLES),
  isEqual: define([0x61, FROM_32_BITS], 4, DOUBLES),
  abs: ofDoubles(0x99, 1),
  ceil: ofDoubles(0x9b, 5),
  floor: ofDoubles(0x9c, 5),
  trunc: ofDoubles(0x9d, 5),
  sqrt: ofDoubles(0x9f, 30),
  add: ofDoubles(0xa0, 5),
  subtract: ofDoubles(0xa1, 5),
  multiply: ofDoubles(0xa2, 5),
  divide: ofDoubles(0xa3, 20),
};
