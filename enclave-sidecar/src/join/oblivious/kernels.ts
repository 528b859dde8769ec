/**
 * All code of the joiner that reads a row (ADR 0079). Every address and every branch in it follows
 * from its arguments, which are public. Data decide only masks.
 *
 *   a row        16 bytes of key, then a double for each field
 *   its key      a pseudonym, whose byte 8 is replaced by the index of the row's Vault
 *   a register   a double for each of `BATCH` neighbouring rows
 */
import { JOIN_KEY_BYTES } from '@scs/protocol/task';
import {
  assemble,
  call,
  callIndirect,
  f64,
  f64x2,
  get,
  I32,
  i32,
  I64,
  i64,
  PARAMETERS,
  repeat,
  returnIf,
  set,
  V128,
  v128,
  type Code,
  type WasmFunction,
} from './assembler.ts';

export const BATCH = 256;
export const REGISTER_BYTES = 8 * BATCH;
/** The two halves of a key are little-endian, so this byte is the last to decide the order. */
const MEMBER_BYTE = 8;
/** A step is the index of a kernel and four arguments, each of 32 bits. */
export const STEP_WORDS = 5;

/** The parameters of a function, and its first locals. */
const A = 0;
const B = 1;
const C = 2;
const D = 3;
const E = 4;
const X = PARAMETERS;
const Y = PARAMETERS + 1;
const Z = PARAMETERS + 2;
const W = PARAMETERS + 3;
const ZERO = i32.of(0);

const advance = (local: number, bytes: Code): Code => set(local, i32.add(get(local), bytes));
/** Repeats `body` and moves the address in `local` on, until that reaches `end`. */
const sweep = (local: number, step: number, end: Code, ...body: readonly Code[]): Code =>
  repeat([...body, advance(local, i32.of(step))], i32.below(get(local), end));
const offsets = (bytes: number, step: number): number[] => Array.from({ length: bytes / step }, (_, i) => i * step);

/** Vectors in one round of a loop over registers. */
const UNROLLED = 4;
type Lanes = (b: Code, c: Code, d: Code) => Code;
/** Repeats `each` for every vector of 16 bytes in a register. */
const overRegisters = (each: (at: (local: number) => Code, offset: number) => Code): Code =>
  sweep(
    X,
    16 * UNROLLED,
    i32.of(REGISTER_BYTES),
    ...offsets(16 * UNROLLED, 16).map((offset) => each((local) => i32.add(get(local), get(X)), offset)),
  );
const lanesAt = (lanes: Lanes, at: (local: number) => Code, offset: number): Code =>
  lanes(v128.load(at(B), offset), v128.load(at(C), offset), v128.load(at(D), offset));
/** Register A becomes a function of the registers B, C and D. */
const elementwise = (lanes: Lanes): WasmFunction => ({
  locals: [I32],
  body: [overRegisters((at, offset) => v128.store(at(A), offset, lanesAt(lanes, at, offset)))],
});
const asFlag = (mask: Code): Code => v128.and(mask, f64x2.of(1));
const truncatedProduct = (a: Code, b: Code): Code => f64x2.trunc(f64x2.mul(a, b));

const ARITHMETIC = {
  add: elementwise((b, c) => f64x2.add(b, c)),
  subtract: elementwise((b, c) => f64x2.sub(b, c)),
  multiply: elementwise((b, c) => f64x2.mul(b, c)),
  divide: elementwise((b, c) => f64x2.trunc(f64x2.div(b, c))),
  less: elementwise((b, c) => asFlag(f64x2.lt(b, c))),
  equal: elementwise((b, c) => asFlag(f64x2.eq(b, c))),
  min: elementwise((b, c) => f64x2.min(b, c)),
  max: elementwise((b, c) => f64x2.max(b, c)),
  select: elementwise((b, c, d) => v128.blend(d, c, f64x2.eq(b, f64x2.of(0)))),
  /** B as a whole number from C to D. With the operands in this order, NaN gives C. */
  clamp: elementwise((b, c, d) => f64x2.trunc(f64x2.min(d, f64x2.max(c, b)))),
  root: elementwise((b) => f64x2.sqrt(b)),
  /** B times C, cut to a whole number. */
  scale: elementwise((b, c) => truncatedProduct(b, c)),
  addSquare: elementwise((b, c) => f64x2.add(c, f64x2.mul(b, b))),
  /** Adds every B times C, each cut to a whole number, to the two doubles at address A. */
  tally: {
    locals: [I32, ...offsets(UNROLLED, 1).map(() => V128)],
    body: [
      overRegisters((at, offset) => {
        const sum = Y + offset / 16;
        return set(sum, f64x2.add(get(sum), lanesAt(truncatedProduct, at, offset)));
      }),
      v128.store(
        get(A),
        0,
        offsets(UNROLLED, 1).reduce((sum, i) => f64x2.add(sum, get(Y + i)), v128.load(get(A))),
      ),
    ],
  },
} satisfies Record<string, WasmFunction>;

/** The kernels that fill a register from the linked rows at address E. */
const readers = (stride: number) => {
  const overRows = (...body: readonly Code[]): Code =>
    sweep(X, 8, i32.of(REGISTER_BYTES), ...body, advance(E, i32.of(stride)));
  const lane = i32.add(get(A), get(X));
  const isTheirs = i64.mask(i32.eq(i32.loadByte(get(E), MEMBER_BYTE), get(C)));
  const field = i64.load(i32.add(get(E), get(B)));
  return {
    /**
     * The field at offset B of Vault C's row, carried on to the same person's later rows. Address D
     * keeps it between batches.
     */
    pick: {
      locals: [I32, I64],
      body: [
        set(Y, i64.load(get(D))),
        overRows(
          set(Y, i64.or(i64.and(get(Y), i64.load(get(E))), i64.and(field, isTheirs))),
          i64.store(lane, 0, get(Y)),
        ),
        i64.store(get(D), 0, get(Y)),
      ],
    },
    /** Register B at each person's last row, which alone has all their fields, and else zero. */
    atLastRow: {
      locals: [I32],
      body: [
        overRows(
          i64.store(lane, 0, i64.and(i64.load(i32.add(get(B), get(X))), i64.xor(i64.load(get(E), stride), i64.of(-1)))),
        ),
      ],
    },
  } satisfies Record<string, WasmFunction>;
};

export type Kernel = keyof typeof ARITHMETIC | keyof ReturnType<typeof readers>;
/** A kernel's place here is its index in the module. */
export const KERNELS: readonly string[] = Object.keys({ ...ARITHMETIC, ...readers(0) });
const MERGE = KERNELS.length;

/** The functions that work on whole runs of rows, which are `stride` bytes apart. */
const movers = (stride: number) => {
  const bytesOf = (rows: Code): Code => i32.mul(rows, i32.of(stride));
  const high = (row: number) => i64.load(get(row));
  const low = (row: number) => i64.load(get(row), 8);
  const isAbove = (a: number, b: number): Code =>
    i32.or(i64.below(high(b), high(a)), i32.and(i64.eq(high(a), high(b)), i64.below(low(b), low(a))));
  /** Writes both rows, whether the mask in X swaps them or not. */
  const swap = (a: number, b: number): readonly Code[] =>
    offsets(stride, 16).flatMap((offset) => [
      set(Y, v128.load(get(a), offset)),
      set(Z, v128.load(get(b), offset)),
      set(W, v128.and(v128.xor(get(Y), get(Z)), get(X))),
      v128.store(get(a), offset, v128.xor(get(Y), get(W))),
      v128.store(get(b), offset, v128.xor(get(Z), get(W))),
    ]);
  const mergeAt = (address: Code, rows: Code): Code => call(MERGE, address, rows, ZERO, ZERO, ZERO);
  const powerOfTwoBelowB = i32.shiftRight(i32.of(-(2 ** 31)), i32.leadingZeros(i32.sub(get(B), i32.of(1))));
  return {
    /**
     * Sorts the B rows at address A, which first descend and then ascend. This is Batcher's bitonic
     * merge, filled up to a power of two by imagined rows that are above all others and never move.
     */
    merge: {
      locals: [V128, V128, V128, V128],
      body: [
        returnIf(i32.below(get(B), i32.of(2))),
        set(C, powerOfTwoBelowB),
        set(D, get(A)),
        set(E, i32.add(get(A), bytesOf(get(C)))),
        sweep(
          E,
          stride,
          i32.add(get(A), bytesOf(get(B))),
          set(X, v128.twice(i64.mask(isAbove(D, E)))),
          ...swap(D, E),
          advance(D, i32.of(stride)),
        ),
        returnIf(i32.eq(get(B), i32.of(2))),
        mergeAt(get(A), get(C)),
        mergeAt(i32.add(get(A), bytesOf(get(C))), i32.sub(get(B), get(C))),
      ],
    },
    /** Sets the 8 bytes at address C if a row from address A to the one at B is above the next. */
    findDisorder: {
      locals: [I64],
      body: [
        returnIf(i32.eq(get(A), get(B))),
        sweep(
          A,
          stride,
          get(B),
          set(D, i32.add(get(A), i32.of(stride))),
          set(X, i64.or(get(X), i64.mask(isAbove(A, D)))),
        ),
        i64.store(get(C), 0, get(X)),
      ],
    },
    /** Reverses the rows from address A to the one at B. */
    reverse: {
      locals: [V128, V128, V128, V128],
      body: [set(X, v128.twice(i64.of(-1))), sweep(A, stride, get(B), ...swap(A, B), advance(B, i32.of(-stride)))],
    },
    /**
     * Copies the rows of D bytes from address B up to C into the rows at A, as those of Vault E.
     */
    spread: {
      locals: [I32],
      body: [
        repeat(
          [
            set(X, ZERO),
            sweep(X, 8, get(D), i64.store(i32.add(get(A), get(X)), 0, i64.load(i32.add(get(B), get(X))))),
            i32.storeByte(get(A), MEMBER_BYTE, get(E)),
            advance(A, i32.of(stride)),
            advance(B, get(D)),
          ],
          i32.below(get(B), get(C)),
        ),
      ],
    },
    /**
     * Replaces the first 8 bytes of each sorted row from address A up to B by a mask, which is set
     * if the row before is the same person's.
     */
    link: {
      locals: [I64, I64, I64, I64],
      body: [
        set(X, i64.xor(high(A), i64.of(-1))),
        sweep(
          A,
          stride,
          get(B),
          set(Z, high(A)),
          set(W, i64.shiftRight(low(A), i64.of(8))),
          i64.store(get(A), 0, i64.mask(i64.isZero(i64.or(i64.xor(get(X), get(Z)), i64.xor(get(Y), get(W)))))),
          set(X, get(Z)),
          set(Y, get(W)),
        ),
      ],
    },
    /** Adds each pair of doubles from address A up to B to the next double from address C on. */
    addTotals: {
      locals: [],
      body: [
        sweep(
          A,
          16,
          get(B),
          f64.store(get(C), 0, f64.add(f64.add(f64.load(get(A)), f64.load(get(A), 8)), f64.load(get(C)))),
          advance(C, i32.of(8)),
        ),
      ],
    },
    /** Runs the steps from address A up to B on the batch of rows at C. */
    run: {
      locals: [],
      body: [
        sweep(
          A,
          4 * STEP_WORDS,
          get(B),
          callIndirect(...[4, 8, 12, 16].map((offset) => i32.load(get(A), offset)), get(C), i32.load(get(A))),
        ),
      ],
    },
  } satisfies Record<string, WasmFunction>;
};
export type Movers = Readonly<Record<keyof ReturnType<typeof movers>, (...args: number[]) => void>>;

/** The bytes from one row to the next, where the widest has so many fields. */
export const strideOf = (fields: number): number => JOIN_KEY_BYTES + 16 * Math.ceil(fields / 2);

export const joinerModule = (stride: number): Uint8Array =>
  assemble({ ...ARITHMETIC, ...readers(stride), ...movers(stride) });
