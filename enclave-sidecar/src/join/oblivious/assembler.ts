/**
 * Writes the joiner's WebAssembly (Core Specification 2.0, section 5). JavaScript would not do: V8
 * specialises it for the values that it has seen, and recompiles it when others come.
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

const op =
  (...opcode: Code) =>
  (...operands: readonly Code[]): Code => [...operands.flat(), ...opcode];
const simd = (opcode: number) => op(SIMD, ...unsigned(opcode));
/** Builds a load or a store. The 0 after the opcode is its alignment hint. */
const access =
  (...opcode: Code) =>
  (address: Code, offset = 0, value: Code = []): Code => [...address, ...value, ...opcode, 0, ...unsigned(offset)];

export const get = (local: number): Code => [0x20, local];
export const set = (local: number, value: Code): Code => [...value, 0x21, local];
export const call = (index: number, ...args: readonly Code[]): Code => [...args.flat(), 0x10, index];
/** Calls the function whose index the last operand gives. */
export const callIndirect = op(0x11, 0, 0);
export const returnIf = (condition: Code): Code => [...condition, 0x0d, 0];
/** Runs `body` at least once, and again while `condition` holds. */
export const repeat = (body: readonly Code[], condition: Code): Code =>
  [[0x03, NO_RESULT], ...body, condition, [0x0d, 0, END]].flat();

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
  of: (number: number): Code => [0x42, ...signed(number)],
  load: access(0x29),
  store: access(0x37),
  isZero: op(0x50),
  eq: op(0x51),
  below: op(0x54),
  and: op(0x83),
  or: op(0x84),
  xor: op(0x85),
  shiftRight: op(0x88),
  /** Turns a condition's 0 or 1 into no bits or all bits. */
  mask: (condition: Code): Code => [0x42, 0, ...condition, 0xad, 0x7d],
};
export const f64 = { load: access(0x2b), store: access(0x39), add: op(0xa0) };
export const v128 = {
  load: access(SIMD, 0x00),
  store: access(SIMD, 0x0b),
  and: simd(0x4e),
  xor: simd(0x51),
  /** Takes the first operand's bits where the third has ones, and else the second's. */
  blend: simd(0x52),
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

const section = (id: number, ...items: readonly Code[]): Code => [id, ...sized(encodeVector(items))];
const name = (text: string): Code => sized(Buffer.from(text));

/**
 * Encodes a module. The module imports `joiner.memory`, and exports each function. Indices follow
 * their order.
 */
export const assemble = (functions: Readonly<Record<string, WasmFunction>>): Uint8Array => {
  const entries = Object.entries(functions);
  const code = ({ locals, body }: WasmFunction): Code =>
    sized([...encodeVector(locals.map((type) => [1, type])), ...body.flat(), END]);
  return Uint8Array.from(
    [
      // The magic number and the version, then the sections: type (1), import (2), function (3),
      // table (4), export (7), element (9) and code (10).
      [0x00, 0x61, 0x73, 0x6d, 1, 0, 0, 0],
      section(1, [0x60, ...sized(Array.from({ length: PARAMETERS }, () => I32)), 0]),
      section(2, [...name('joiner'), ...name('memory'), 2, 0, 0]),
      section(3, ...entries.map(() => [0])),
      section(4, [0x70, 0, entries.length]),
      section(7, ...entries.map(([text], index) => [...name(text), 0, index])),
      section(9, [0, ...i32.of(0), END, ...sized([...entries.keys()])]),
      section(10, ...entries.map(([, each]) => code(each))),
    ].flat(),
  );
};
