/**
 * Writes the joiner's WebAssembly (Core Specification 2.0, section 5). JavaScript would not do: V8
 * specialises it for the values that it has seen, and recompiles it when others come.
 *
 * Each function returns the bytes of an instruction with its operands, so calls nest like an
 * expression: `set(0, i32.add(get(0), i32.of(8)))` adds 8 to local 0.
 */
import { encodeVector, signed, sized, unsigned } from '@scs/protocol/plan';

/** An expression or a statement, with its operands before its operator. */
export type Code = readonly number[];

export const I32 = 0x7f;
export const I64 = 0x7e;
export const V128 = 0x7b;
const SIMD = 0xfd;
const NO_RESULT = 0x40;
const END = 0x0b;
const LOOP = 0x03;
/** Branches to the innermost label: the start of a loop, or else the end of the function. */
const BRANCH_IF: Code = [0x0d, 0];
const I64_CONST = 0x42;
const I64_FROM_I32 = 0xad;
const I64_SUBTRACT = 0x7d;

const op =
  (...opcode: Code) =>
  (...operands: readonly Code[]): Code => [...operands.flat(), ...opcode];
const simd = (opcode: number): ReturnType<typeof op> => op(SIMD, ...unsigned(opcode));
/** Builds a load or a store. The 0 after the opcode is its alignment hint. */
const access =
  (...opcode: Code) =>
  (address: Code, offset = 0, value: Code = []): Code => [...address, ...value, ...opcode, 0, ...unsigned(offset)];

export const get = (local: number): Code => [0x20, local];
export const set = (local: number, value: Code): Code => [...value, 0x21, local];
export const call = (index: number, ...args: readonly Code[]): Code => [...args.flat(), 0x10, index];
/** Calls the function whose index the last operand gives. */
export const callIndirect = op(0x11, 0, 0);
/** Leaves the function. It must stand outside of all loops. */
export const returnIf = (condition: Code): Code => [...condition, ...BRANCH_IF];
/** Runs `body` at least once, and again while `condition` holds. */
export const repeat = (body: readonly Code[], condition: Code): Code => [
  LOOP,
  NO_RESULT,
  ...body.flat(),
  ...condition,
  ...BRANCH_IF,
  END,
];

export const i32 = {
  of: (number: number): Code => [0x41, ...signed(number)],
  load: access(0x28),
  loadByte: access(0x2d),
  storeByte: access(0x3a),
  eq: op(0x46),
  below: op(0x49),
  leadingZeros: op(0x67),
  add: op(0x6a),
  sub: op(0x6b),
  mul: op(0x6c),
  and: op(0x71),
  or: op(0x72),
  shiftRight: op(0x76),
};
export const i64 = {
  of: (number: number): Code => [I64_CONST, ...signed(number)],
  load: access(0x29),
  store: access(0x37),
  isZero: op(0x50),
  eq: op(0x51),
  below: op(0x54),
  and: op(0x83),
  or: op(0x84),
  xor: op(0x85),
  shiftRight: op(0x88),
  /** Turns a condition's 0 or 1 into no bits or all bits, by subtracting it from 0. */
  mask: (condition: Code): Code => [I64_CONST, 0, ...condition, I64_FROM_I32, I64_SUBTRACT],
};
export const f64 = { load: access(0x2b), store: access(0x39), add: op(0xa0) };
export const v128 = {
  load: access(SIMD, 0x00),
  store: access(SIMD, 0x0b),
  and: simd(0x4e),
  xor: simd(0x51),
  /** Takes the first operand's bits where the third has ones, and else the second's. */
  blend: simd(0x52),
  /** Puts one i64 into both halves (`i64x2.splat`). */
  twice: simd(0x12),
};
/** Operations on two doubles at once. A comparison gives no bits or all bits. */
export const f64x2 = {
  of: (number: number): Code => [SIMD, 0x0c, ...new Uint8Array(Float64Array.of(number, number).buffer)],
  eq: simd(0x47),
  lt: simd(0x49),
  trunc: simd(0x7a),
  sqrt: simd(0xef),
  add: simd(0xf0),
  sub: simd(0xf1),
  mul: simd(0xf2),
  div: simd(0xf3),
  min: simd(0xf6),
  max: simd(0xf7),
};

/** The number of 32-bit parameters. All functions have as many, so any can be called indirectly. */
export const PARAMETERS = 5;
export interface WasmFunction {
  /** The types of the locals that follow the parameters. */
  readonly locals: readonly number[];
  readonly body: readonly Code[];
}

const MAGIC_AND_VERSION: Code = [0x00, 0x61, 0x73, 0x6d, 1, 0, 0, 0];
const SECTION = { type: 1, import: 2, function: 3, table: 4, export: 7, element: 9, code: 10 };
/** The kinds of imports and exports. */
const KIND = { function: 0, memory: 2 };
const FUNCTION_TYPE = 0x60;
const FUNCTION_REFERENCE = 0x70;
/** The index of the type that all functions share. */
const SHARED_TYPE = 0;
/** Begins an element segment that fills the module's table from index 0 on. */
const FILL_TABLE: Code = [0, ...i32.of(0), END];

const section = (id: number, ...items: readonly Code[]): Code => [id, ...sized(encodeVector(items))];
const name = (text: string): Code => sized(Buffer.from(text));
/** The limits of a memory or a table that has no maximum size. */
const atLeast = (size: number): Code => [0, size];

const encodeFunction = ({ locals, body }: WasmFunction): Code => {
  const countsAndTypes = locals.map((type) => [1, type]);
  return sized([...encodeVector(countsAndTypes), ...body.flat(), END]);
};

/**
 * Encodes a module. The module imports `joiner.memory`, and exports each function. Indices follow
 * their order.
 */
export const assemble = (functions: Readonly<Record<string, WasmFunction>>): Uint8Array => {
  const names = Object.keys(functions);
  const parameterTypes = sized(Array.from({ length: PARAMETERS }, () => I32));
  const resultTypes = sized([]);
  return Uint8Array.from(
    [
      MAGIC_AND_VERSION,
      section(SECTION.type, [FUNCTION_TYPE, ...parameterTypes, ...resultTypes]),
      section(SECTION.import, [...name('joiner'), ...name('memory'), KIND.memory, ...atLeast(0)]),
      section(SECTION.function, ...names.map(() => [SHARED_TYPE])),
      section(SECTION.table, [FUNCTION_REFERENCE, ...atLeast(names.length)]),
      section(SECTION.export, ...names.map((text, index) => [...name(text), KIND.function, index])),
      section(SECTION.element, [...FILL_TABLE, ...sized([...names.keys()])]),
      section(SECTION.code, ...Object.values(functions).map(encodeFunction)),
    ].flat(),
  );
};
