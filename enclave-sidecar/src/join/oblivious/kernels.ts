/**
 * All code of the joiner that reads a row. Every address and every branch in it follows from its arguments, which are
 * public. Data decide only masks.
 *
 *   a row        16 bytes of key, then a double for each field
 *   its key      a pseudonym, whose byte 8 is replaced by the index of the row's Vault
 *   a register   a double for each of `BATCH` neighbouring rows
 *   a stride     the bytes from one row to the next
 *
 * The functions here compute nothing: they return WebAssembly. Each first names its parameters and
 * locals, which `get` and `set` take by index. Rows and registers are passed as addresses.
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
const DOUBLE_BYTES = 8;
/** A SIMD vector holds two doubles. */
const VECTOR_BYTES = 16;
export const REGISTER_BYTES = DOUBLE_BYTES * BATCH;
/**
 * The byte of a key that holds the Vault's index. Both halves of a key are little-endian, so it is
 * the least significant byte, and one person's rows sort next to each other.
 */
const MEMBER_BYTE = 8;
/** A step is the index of a kernel and four arguments, each of 32 bits. */
export const STEP_WORDS = 5;

/** The indices of a function's parameters, and of its first locals. A local begins as zero. */
const PARAMS = [0, 1, 2, 3, 4] as const;
const LOCALS = [PARAMETERS, PARAMETERS + 1, PARAMETERS + 2, PARAMETERS + 3] as const;
const ZERO = i32.of(0);
const ALL_BITS = i64.of(-1);

const advance = (local: number, bytes: Code): Code => set(local, i32.add(get(local), bytes));
/** Repeats `body` and moves the address in `local` on, until that reaches `end`. */
const sweep = (local: number, step: number, end: Code, ...body: readonly Code[]): Code =>
  repeat([...body, advance(local, i32.of(step))], i32.below(get(local), end));
const offsets = (bytes: number, step: number): number[] => Array.from({ length: bytes / step }, (_, i) => i * step);

const addressAt = (base: number, offset: number): Code => i32.add(get(base), get(offset));

// Arithmetic on registers

/** Vectors in one round of a loop over registers. */
const UNROLLED = 4;
/** In a loop over registers, this local has the byte offset that the loop has reached. */
const CURSOR = LOCALS[0];

/** Emits a loop over a register. `each` gives the code for the vector at `CURSOR + offset`. */
const forEachVector = (each: (offset: number) => Code): Code => {
  const roundBytes = VECTOR_BYTES * UNROLLED;
  return sweep(CURSOR, roundBytes, i32.of(REGISTER_BYTES), ...offsets(roundBytes, VECTOR_BYTES).map(each));
};
const loadVector = (register: number, offset: number): Code => v128.load(addressAt(register, CURSOR), offset);

/** Builds a kernel that fills the register `target` with an operation on up to three others. */
const elementwise = (operation: (a: Code, b: Code, c: Code) => Code): WasmFunction => {
  const [target, a, b, c] = PARAMS;
  const storeResult = (offset: number): Code => {
    const result = operation(loadVector(a, offset), loadVector(b, offset), loadVector(c, offset));
    return v128.store(addressAt(target, CURSOR), offset, result);
  };
  return { locals: [I32], body: [forEachVector(storeResult)] };
};
const asFlag = (mask: Code): Code => v128.and(mask, f64x2.of(1));
const truncatedProduct = (a: Code, b: Code): Code => f64x2.trunc(f64x2.mul(a, b));

/** Adds every entry times its factor, each cut to a whole number, to the two doubles at `total`. */
const tally = (): WasmFunction => {
  const [total, entries, factors] = PARAMS;
  // Each vector of a round has a local of its own for its sum.
  const partialSums = Array.from({ length: UNROLLED }, (_, i) => LOCALS[1] + i);
  const addProduct = (offset: number): Code => {
    const sum = partialSums[offset / VECTOR_BYTES]!;
    const product = truncatedProduct(loadVector(entries, offset), loadVector(factors, offset));
    return set(sum, f64x2.add(get(sum), product));
  };
  let newTotal = v128.load(get(total));
  for (const sum of partialSums) newTotal = f64x2.add(newTotal, get(sum));
  return {
    locals: [I32, ...partialSums.map(() => V128)],
    body: [forEachVector(addProduct), v128.store(get(total), 0, newTotal)],
  };
};

const ARITHMETIC = {
  add: elementwise((a, b) => f64x2.add(a, b)),
  subtract: elementwise((a, b) => f64x2.sub(a, b)),
  multiply: elementwise((a, b) => f64x2.mul(a, b)),
  divide: elementwise((a, b) => f64x2.trunc(f64x2.div(a, b))),
  less: elementwise((a, b) => asFlag(f64x2.lt(a, b))),
  equal: elementwise((a, b) => asFlag(f64x2.eq(a, b))),
  min: elementwise((a, b) => f64x2.min(a, b)),
  max: elementwise((a, b) => f64x2.max(a, b)),
  select: elementwise((flag, ifSet, ifZero) => v128.blend(ifZero, ifSet, f64x2.eq(flag, f64x2.of(0)))),
  /** With the operands of `max` in this order, NaN gives `low`. */
  clamp: elementwise((value, low, high) => f64x2.trunc(f64x2.min(high, f64x2.max(low, value)))),
  root: elementwise((value) => f64x2.sqrt(value)),
  scale: elementwise((value, factor) => truncatedProduct(value, factor)),
  addSquare: elementwise((value, sum) => f64x2.add(sum, f64x2.mul(value, value))),
  tally: tally(),
} satisfies Record<string, WasmFunction>;

// Readers fill a register from a batch of merged rows. By then, `link` has replaced each row's
// first 8 bytes by a mask that says whether the row before belongs to the same person.

/** The last parameter of every kernel is the batch's first row. `forEachRow` moves it on. */
const BATCH_ROW = PARAMS[4];

const forEachRow = (stride: number, ...body: readonly Code[]): Code =>
  sweep(CURSOR, DOUBLE_BYTES, i32.of(REGISTER_BYTES), ...body, advance(BATCH_ROW, i32.of(stride)));

/**
 * Reads a field of one Vault's row, and carries it on to the same person's later rows. The address
 * `carry` keeps it between batches.
 */
const pick = (stride: number): WasmFunction => {
  const [target, fieldOffset, vault, carry] = PARAMS;
  const value = LOCALS[1];
  const isSamePerson = i64.load(get(BATCH_ROW));
  const isOfVault = i64.mask(i32.eq(i32.loadByte(get(BATCH_ROW), MEMBER_BYTE), get(vault)));
  const field = i64.load(addressAt(BATCH_ROW, fieldOffset));
  return {
    locals: [I32, I64],
    body: [
      set(value, i64.load(get(carry))),
      forEachRow(
        stride,
        set(value, i64.or(i64.and(get(value), isSamePerson), i64.and(field, isOfVault))),
        i64.store(addressAt(target, CURSOR), 0, get(value)),
      ),
      i64.store(get(carry), 0, get(value)),
    ],
  };
};

/**
 * Copies `source` at each person's last row, and writes zero at all other rows. Only at the last
 * row has `pick` seen the person's fields from all Vaults.
 */
const atLastRow = (stride: number): WasmFunction => {
  const [target, source] = PARAMS;
  const isNextSamePerson = i64.load(get(BATCH_ROW), stride);
  const isLastRow = i64.xor(isNextSamePerson, ALL_BITS);
  const value = i64.and(i64.load(addressAt(source, CURSOR)), isLastRow);
  return { locals: [I32], body: [forEachRow(stride, i64.store(addressAt(target, CURSOR), 0, value))] };
};

const readers = (stride: number): Record<'pick' | 'atLastRow', WasmFunction> => ({
  pick: pick(stride),
  atLastRow: atLastRow(stride),
});

export type Kernel = keyof typeof ARITHMETIC | keyof ReturnType<typeof readers>;
/** A kernel's place here is its index in the module. */
export const KERNELS: readonly string[] = Object.keys({ ...ARITHMETIC, ...readers(0) });

// Movers work on whole runs of rows. They are the functions that `ObliviousJoin` calls.

/** `merge` is the first mover, so it follows the kernels in the module. */
const MERGE_INDEX = KERNELS.length;

const highKey = (row: number): Code => i64.load(get(row));
const lowKey = (row: number): Code => i64.load(get(row), JOIN_KEY_BYTES / 2);

/** Whether row `a` has a greater key than row `b`. */
const isAbove = (a: number, b: number): Code => {
  const byHighHalf = i64.below(highKey(b), highKey(a));
  const byLowHalf = i32.and(i64.eq(highKey(a), highKey(b)), i64.below(lowKey(b), lowKey(a)));
  return i32.or(byHighHalf, byLowHalf);
};

/** A function that uses `maskedSwap` needs these locals. It sets the first, which is the mask. */
const SWAP_LOCALS = [V128, V128, V128, V128];
const SWAP_MASK = LOCALS[0];

/** Writes both rows, whether `SWAP_MASK` swaps them or not. */
const maskedSwap = (stride: number, a: number, b: number): readonly Code[] => {
  const [, vectorA, vectorB, difference] = LOCALS;
  return offsets(stride, VECTOR_BYTES).flatMap((offset) => [
    set(vectorA, v128.load(get(a), offset)),
    set(vectorB, v128.load(get(b), offset)),
    set(difference, v128.and(v128.xor(get(vectorA), get(vectorB)), get(SWAP_MASK))),
    v128.store(get(a), offset, v128.xor(get(vectorA), get(difference))),
    v128.store(get(b), offset, v128.xor(get(vectorB), get(difference))),
  ]);
};

const powerOfTwoBelow = (count: Code): Code => {
  const highestBit = i32.of(-(2 ** 31));
  return i32.shiftRight(highestBit, i32.leadingZeros(i32.sub(count, i32.of(1))));
};

/**
 * Sorts `count` rows, which first descend and then ascend. This is Batcher's bitonic merge, filled
 * up to a power of two by imagined rows that are above all others and never move.
 */
const merge = (stride: number): WasmFunction => {
  // The last three parameters serve as locals.
  const [first, count, half, left, right] = PARAMS;
  const rowAt = (index: number): Code => i32.add(get(first), i32.mul(get(index), i32.of(stride)));
  const recurse = (address: Code, rows: Code): Code => call(MERGE_INDEX, address, rows, ZERO, ZERO, ZERO);
  return {
    locals: SWAP_LOCALS,
    body: [
      returnIf(i32.below(get(count), i32.of(2))),
      set(half, powerOfTwoBelow(get(count))),
      set(left, get(first)),
      set(right, rowAt(half)),
      sweep(
        right,
        stride,
        rowAt(count),
        set(SWAP_MASK, v128.twice(i64.mask(isAbove(left, right)))),
        ...maskedSwap(stride, left, right),
        advance(left, i32.of(stride)),
      ),
      returnIf(i32.eq(get(count), i32.of(2))),
      recurse(get(first), get(half)),
      recurse(rowAt(half), i32.sub(get(count), get(half))),
    ],
  };
};

/** Sets the 8 bytes at `result` if any row from `row` to `lastRow` is above the next. */
const findDisorder = (stride: number): WasmFunction => {
  // The last parameter serves as a local.
  const [row, lastRow, result, nextRow] = PARAMS;
  const [found] = LOCALS;
  return {
    locals: [I64],
    body: [
      returnIf(i32.eq(get(row), get(lastRow))),
      sweep(
        row,
        stride,
        get(lastRow),
        set(nextRow, i32.add(get(row), i32.of(stride))),
        set(found, i64.or(get(found), i64.mask(isAbove(row, nextRow)))),
      ),
      i64.store(get(result), 0, get(found)),
    ],
  };
};

/** Reverses the rows from `left` to `right`, both included. */
const reverse = (stride: number): WasmFunction => {
  const [left, right] = PARAMS;
  return {
    locals: SWAP_LOCALS,
    body: [
      set(SWAP_MASK, v128.twice(ALL_BITS)),
      sweep(left, stride, get(right), ...maskedSwap(stride, left, right), advance(right, i32.of(-stride))),
    ],
  };
};

/** Copies a Vault's packed rows to `target`, a stride apart, and marks each with that Vault. */
const spread = (stride: number): WasmFunction => {
  const [target, source, sourceEnd, rowBytes, vault] = PARAMS;
  const [offset] = LOCALS;
  const copyWord = i64.store(addressAt(target, offset), 0, i64.load(addressAt(source, offset)));
  const copyRow = [
    set(offset, ZERO),
    sweep(offset, DOUBLE_BYTES, get(rowBytes), copyWord),
    i32.storeByte(get(target), MEMBER_BYTE, get(vault)),
    advance(target, i32.of(stride)),
    advance(source, get(rowBytes)),
  ];
  return { locals: [I32], body: [repeat(copyRow, i32.below(get(source), get(sourceEnd)))] };
};

/**
 * Replaces the first 8 bytes of each sorted row by a mask, which is set if the row before is the
 * same person's.
 */
const link = (stride: number): WasmFunction => {
  const [row, end] = PARAMS;
  const [previousHigh, previousLow, high, low] = LOCALS;
  const lowWithoutVault = i64.shiftRight(lowKey(row), i64.of(8));
  const difference = i64.or(i64.xor(get(previousHigh), get(high)), i64.xor(get(previousLow), get(low)));
  return {
    locals: [I64, I64, I64, I64],
    body: [
      // The first row has no row before it, so it is compared with a key that must differ.
      set(previousHigh, i64.xor(highKey(row), ALL_BITS)),
      sweep(
        row,
        stride,
        get(end),
        set(high, highKey(row)),
        set(low, lowWithoutVault),
        i64.store(get(row), 0, i64.mask(i64.isZero(difference))),
        set(previousHigh, get(high)),
        set(previousLow, get(low)),
      ),
    ],
  };
};

/** Adds each pair of doubles from `pair` up to `end` to the next double from `target` on. */
const addTotals = (): WasmFunction => {
  const [pair, end, target] = PARAMS;
  const total = f64.add(f64.load(get(pair)), f64.load(get(pair), DOUBLE_BYTES));
  const addToTarget = f64.store(get(target), 0, f64.add(total, f64.load(get(target))));
  return {
    locals: [],
    body: [sweep(pair, VECTOR_BYTES, get(end), addToTarget, advance(target, i32.of(DOUBLE_BYTES)))],
  };
};

/** Runs the steps from `step` up to `end` on one batch of rows. */
const run = (): WasmFunction => {
  const [step, end, batch] = PARAMS;
  const wordBytes = Int32Array.BYTES_PER_ELEMENT;
  const stepBytes = wordBytes * STEP_WORDS;
  const [kernel, ...args] = offsets(stepBytes, wordBytes).map((offset) => i32.load(get(step), offset));
  return { locals: [], body: [sweep(step, stepBytes, get(end), callIndirect(...args, get(batch), kernel!))] };
};

type Mover = 'merge' | 'findDisorder' | 'reverse' | 'spread' | 'link' | 'addTotals' | 'run';

const movers = (stride: number): Record<Mover, WasmFunction> => ({
  merge: merge(stride),
  findDisorder: findDisorder(stride),
  reverse: reverse(stride),
  spread: spread(stride),
  link: link(stride),
  addTotals: addTotals(),
  run: run(),
});
export type Movers = Readonly<Record<Mover, (...args: number[]) => void>>;

/** The bytes from one row to the next, where the widest has so many fields. */
export const strideOf = (fields: number): number => JOIN_KEY_BYTES + VECTOR_BYTES * Math.ceil(fields / 2);

export const joinerModule = (stride: number): Uint8Array =>
  assemble({ ...ARITHMETIC, ...readers(stride), ...movers(stride) });
