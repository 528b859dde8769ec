/**
 * The instructions that a program may use, and the fuel that each costs. None depends on the
 * machine or changes a table or segment, so memory and globals are a program's whole state (X3).
 * Changing a cost changes outputs, and so needs a new protocol version.
 */
import { I32, I64, refuse, type WasmReader } from './binary.ts';

export const Op = {
  unreachable: 0x00,
  block: 0x02,
  loop: 0x03,
  if: 0x04,
  else: 0x05,
  end: 0x0b,
  br: 0x0c,
  brIf: 0x0d,
  brTable: 0x0e,
  return: 0x0f,
  call: 0x10,
  callIndirect: 0x11,
  localGet: 0x20,
  localSet: 0x21,
  localTee: 0x22,
  globalGet: 0x23,
  globalSet: 0x24,
  memorySize: 0x3f,
  memoryGrow: 0x40,
  i32Const: 0x41,
  i64Const: 0x42,
  lessSigned: 0x48,
  greaterUnsigned: 0x4b,
  add: 0x6a,
  subtract: 0x6b,
  shiftRight: 0x76,
  memoryCopy: 0xfc0a,
  memoryFill: 0xfc0b,
} as const;
/** The type of a block without a result. */
export const EMPTY = 0x40;
/** A second number follows this byte. The code of such an instruction is 0xfc00 plus that. */
const PREFIX = 0xfc;

/** The operands after an opcode: a count of numbers, or a special encoding. */
type Immediate = 0 | 1 | 2 | 'type' | 'labels' | 'address';

interface OpcodeRange {
  readonly first: number;
  readonly last: number;
}
interface AllowedRange extends OpcodeRange {
  readonly immediate: Immediate;
  readonly cost: number;
}

const ALLOWED: readonly AllowedRange[] = [
  { first: 0x00, last: 0x01, immediate: 0, cost: 1 }, // unreachable, nop
  { first: 0x02, last: 0x04, immediate: 'type', cost: 1 }, // block, loop, if
  { first: 0x05, last: 0x05, immediate: 0, cost: 0 }, // else
  { first: 0x0b, last: 0x0b, immediate: 0, cost: 0 }, // end
  { first: 0x0c, last: 0x0d, immediate: 1, cost: 1 }, // br, br_if
  { first: 0x0e, last: 0x0e, immediate: 'labels', cost: 4 }, // br_table
  { first: 0x0f, last: 0x0f, immediate: 0, cost: 1 }, // return
  { first: 0x10, last: 0x10, immediate: 1, cost: 8 }, // call
  { first: 0x11, last: 0x11, immediate: 2, cost: 12 }, // call_indirect
  { first: 0x1a, last: 0x1b, immediate: 0, cost: 1 }, // drop, select
  { first: 0x20, last: 0x24, immediate: 1, cost: 1 }, // locals and globals
  { first: 0x28, last: 0x29, immediate: 'address', cost: 2 }, // loads
  { first: 0x2c, last: 0x37, immediate: 'address', cost: 2 }, // narrow loads, stores
  { first: 0x3a, last: 0x3e, immediate: 'address', cost: 2 }, // narrow stores
  { first: 0x3f, last: 0x40, immediate: 1, cost: 8 }, // memory.size, memory.grow
  { first: 0x41, last: 0x42, immediate: 1, cost: 1 }, // constants
  { first: 0x45, last: 0x5a, immediate: 0, cost: 1 }, // comparisons
  { first: 0x67, last: 0x6c, immediate: 0, cost: 1 }, // i32: clz to mul
  { first: 0x6d, last: 0x70, immediate: 0, cost: 12 }, // i32: division
  { first: 0x71, last: 0x7e, immediate: 0, cost: 1 }, // i32: bits; i64: clz to mul
  { first: 0x7f, last: 0x82, immediate: 0, cost: 24 }, // i64: division
  { first: 0x83, last: 0x8a, immediate: 0, cost: 1 }, // i64: bits
  { first: 0xa7, last: 0xa7, immediate: 0, cost: 1 }, // wrap
  { first: 0xac, last: 0xad, immediate: 0, cost: 1 }, // extend
  { first: 0xc0, last: 0xc4, immediate: 0, cost: 1 }, // sign extension
  { first: Op.memoryCopy, last: Op.memoryCopy, immediate: 2, cost: 24 },
  { first: Op.memoryFill, last: Op.memoryFill, immediate: 1, cost: 24 },
];

const FLOATS = 'floating-point numbers. Compute with integers, such as cents or thousandths';
const VECTORS = 'SIMD. Build it without that feature';
/** Names of forbidden instructions, for error messages. `ALLOWED` wins where the two overlap. */
const FORBIDDEN: readonly (OpcodeRange & { readonly name: string })[] = [
  { first: 0x2a, last: 0xbf, name: FLOATS },
  { first: 0xfc00, last: 0xfc07, name: FLOATS },
  { first: 0xfd, last: 0xfd, name: VECTORS },
  { first: 0xfe, last: 0xfe, name: 'atomic instructions. Build it without threads' },
  { first: 0x25, last: 0x26, name: 'a table for more than calls' },
  { first: 0xfc08, last: 0xfc11, name: 'instructions on tables or passive segments' },
];

const findRange = <T extends OpcodeRange>(ranges: readonly T[], code: number): T | undefined =>
  ranges.find(({ first, last }) => first <= code && code <= last);

const forbiddenName = (code: number): string =>
  findRange(FORBIDDEN, code)?.name ?? `instruction 0x${code.toString(16)}, which no program may have`;

/** The value types f32, f64 and v128. */
const FORBIDDEN_TYPES: Readonly<Record<number, string>> = { 0x7d: FLOATS, 0x7c: FLOATS, 0x7b: VECTORS };
/** Accepts only integer types. `place` is the start of the error message. */
export const integerType = (type: number, place: string): number =>
  type === I32 || type === I64
    ? type
    : refuse(`${place} uses ${FORBIDDEN_TYPES[type] ?? 'references. A program has integers only'}.`);

const skipImmediates = (reader: WasmReader, immediate: Immediate, place: string): void => {
  if (immediate === 'labels') {
    // The default label follows the counted ones.
    for (let labels = reader.number(); labels >= 0; labels--) reader.number();
  } else if (immediate === 'type') {
    const type = reader.byte();
    const isTypeIndex = type < EMPTY || type >= 0x80;
    if (isTypeIndex) refuse(`${place} has a block of several values. Build it without multi-value.`);
    if (type !== EMPTY) integerType(type, place);
  } else if (immediate === 'address') {
    // An alignment of 64 or more means that a memory index follows.
    if (reader.number() >= 64) refuse(`${place} names a memory. Build it without multi-memory.`);
    reader.number();
  } else {
    for (let i = 0; i < immediate; i++) reader.number();
  }
};

export interface Instruction {
  readonly code: number;
  readonly cost: number;
  readonly bytes: Uint8Array;
}
export const readInstruction = (reader: WasmReader, place: string): Instruction => {
  const from = reader.at;
  const first = reader.byte();
  const code = first === PREFIX ? PREFIX * 256 + reader.number() : first;
  const allowed = findRange(ALLOWED, code);
  if (!allowed) return refuse(`${place} uses ${forbiddenName(code)}.`);
  skipImmediates(reader, allowed.immediate, place);
  return { code, cost: allowed.cost, bytes: reader.since(from) };
};
