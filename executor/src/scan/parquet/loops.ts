/**
 * The Parquet reader's loops that run once for each record. They are compiled to WebAssembly from
 * the kernel's branch-free instructions (rule B4). In JavaScript they would be slower, and V8 would
 * compile them for the values that it has seen.
 *
 * A compiled loop takes the number of turns in place of the `Builder`. Arrays are addresses, and
 * the caller checks their lengths. The last argument of `get` and `set` is an element's width in
 * bytes, which is 4 if left out. Numbers of 4 bytes are read without a sign.
 */
import { compileModule, type Memory } from '../../kernel/batch.ts';
import { encodeModule } from '../../kernel/encode.ts';
import { Addresses, type Width } from '../../kernel/memory.ts';
import { Program } from '../../kernel/program.ts';
import { Routine } from '../../kernel/routine.ts';
import { Size } from '../../kernel/sizes.ts';
import {
  add,
  and,
  divide,
  greatest,
  isBelow,
  isEqual,
  multiply,
  or,
  select,
  shiftLeft,
  shiftRight,
  subtract,
  type Word,
} from '../../kernel/words.ts';

/** A loop takes so many turns at once. They share the work of counting and of finding addresses. */
const LANES = 8;

/** The turn `first + lane`. `first` is a multiple of `LANES`, and `lane` is below that. */
interface Turn {
  readonly first: Word;
  readonly lane: Word;
}
const isTurn = (index: Word | Turn): index is Turn => typeof index === 'object' && 'lane' in index;
const numberOf = ({ first, lane }: Turn): Word => add(first, lane);

/** The address of an array's element, with a constant part that the instruction adds for free. */
const placeOf = (array: Word, index: Word | Turn, width: Width): [Addresses, Word] => {
  const at = (variable: Word, constant: number): [Addresses, Word] => [
    new Addresses(() => constant * width),
    add(array, multiply(variable, width)),
  ];
  if (!isTurn(index)) return at(index, 0);
  return typeof index.lane === 'number' ? at(index.first, index.lane) : at(numberOf(index), 0);
};

const builderOf = (routine: Routine) => ({
  each: (build: (turn: Turn) => void): void => {
    const count = routine.parameters[0]!;
    routine.loop(new Size(divide(count, LANES), Number), (group) => {
      for (let lane = 0; lane < LANES; lane++) build({ first: multiply(group, LANES), lane });
    });
    routine.loop(new Size(and(count, LANES - 1), Number), (lane) => build({ first: and(count, -LANES), lane }));
  },
  variable: (initial: Word) => routine.variable(initial),
  get: (array: Word, index: Word | Turn, width: Width = 4): Word => {
    const [addresses, address] = placeOf(array, index, width);
    return routine.read(width === 4 ? addresses.loadUnsigned(address) : addresses.load(address, width));
  },
  set: (array: Word, index: Word | Turn, value: Word, width: Width = 4): void => {
    const [addresses, address] = placeOf(array, index, width);
    routine.write(addresses.store(address, width, value));
  },
});
type Builder = ReturnType<typeof builderOf>;

/** The byte and the bit at which a turn's number of `bits` bits begins. Eight fill whole bytes. */
const packedAt = (packed: Word, bits: Word, { first, lane }: Turn): { start: Word; shift: Word } => {
  const bit = multiply(lane, bits);
  return { start: add(add(packed, multiply(shiftRight(first, 3), bits)), shiftRight(bit, 3)), shift: and(bit, 7) };
};

/**
 * Copies the numbers of the listed `rows`. `codes` has a code for each row, and `entries` a number
 * for each code. Code 0 is NULL.
 */
const gather =
  (width: Width) =>
  ({ each, get, set }: Builder, rows: Word, codes: Word, entries: Word, numbers: Word, known: Word): void =>
    each((i) => {
      const code = get(codes, get(rows, i));
      set(numbers, i, get(entries, code, width), width);
      set(known, i, isBelow(0, code), 1);
    });

const LOOPS = {
  ascend: ({ each, set }: Builder, into: Word, first: Word): void => each((i) => set(into, i, add(first, numberOf(i)))),

  /**
   * Unpacks codes of `bits` bits, and adds `offset` to each. `results` gets the sum and the maximum
   * of the codes without the offset.
   */
  unpack: (
    { each, get, set, variable }: Builder,
    packed: Word,
    bits: Word,
    offset: Word,
    into: Word,
    results: Word,
  ): void => {
    const sum = variable(0);
    const maximum = variable(0);
    each((i) => {
      const { start, shift } = packedAt(packed, bits, i);
      const code = and(shiftRight(get(start, 0, 8), shift), subtract(shiftLeft(1, bits), 1));
      sum.set(add(sum.get(), code));
      maximum.set(greatest(maximum.get(), code));
      set(into, i, add(code, offset));
    });
    set(results, 0, sum.get());
    set(results, 1, maximum.get());
  },

  /**
   * Adds up packed deltas, starting from the integer before `into`. `least` is the address of a
   * word to add to each delta.
   */
  addDeltas: ({ each, get, set, variable }: Builder, packed: Word, bits: Word, least: Word, into: Word): void => {
    const base = get(least, 0, 8);
    const value = variable(get(into, -1, 8));
    // Shift counts wrap at 64, so the mask of 64 bits needs a case of its own.
    const mask = select(isEqual(bits, 64), -1, subtract(shiftLeft(1, bits), 1));
    each((i) => {
      const { start, shift } = packedAt(packed, bits, i);
      const lower = shiftRight(get(start, 0, 8), shift);
      // A delta can reach into a ninth byte. That byte moves up by 64 - shift, in two shifts
      // because the count can be 64.
      const upper = shiftLeft(shiftLeft(get(start, 8, 1), 1), subtract(63, shift));
      value.set(add(value.get(), add(base, and(or(lower, upper), mask))));
      set(into, i, value.get(), 8);
    });
  },

  /**
   * Replaces each level of 1 by the next code: levels [1, 0, 1] and codes [7, 4] give [7, 0, 4].
   */
  spread: ({ each, get, set, variable }: Builder, codes: Word, levels: Word): void => {
    const next = variable(0);
    each((row) => {
      const level = get(levels, row);
      set(levels, row, multiply(get(codes, next.get()), level));
      next.set(add(next.get(), level));
    });
  },

  /** Writes the entry of each row's code. */
  lookUp: ({ each, get, set }: Builder, codes: Word, entries: Word, into: Word): void =>
    each((row) => set(into, row, get(entries, get(codes, row)))),

  gatherNarrow: gather(4),
  gatherWide: gather(8),

  /** Like `gatherNarrow`, but each entry is looked up in `table`, where 0 is NULL. */
  gatherThrough: (
    { each, get, set }: Builder,
    rows: Word,
    codes: Word,
    entries: Word,
    numbers: Word,
    known: Word,
    table: Word,
  ): void =>
    each((i) => {
      const number = get(table, get(entries, get(codes, get(rows, i))));
      set(numbers, i, number);
      set(known, i, isBelow(0, number), 1);
    }),

  /**
   * Lists the rows of `table` whose person is wanted. `results` gets their number. Every row is
   * written, and the next row overwrites an unwanted one.
   */
  choose: (
    { each, get, set, variable }: Builder,
    people: Word,
    isWanted: Word,
    tables: Word,
    table: Word,
    into: Word,
    results: Word,
  ): void => {
    const count = variable(0);
    each((row) => {
      set(into, count.get(), numberOf(row));
      count.set(add(count.get(), and(get(isWanted, get(people, row), 1), isEqual(get(tables, row), table))));
    });
    set(results, 0, count.get());
  },

  /** Writes `factor * numbers[row] + offset` for each of the listed `rows`. */
  scale: ({ each, get, set }: Builder, rows: Word, numbers: Word, factor: Word, offset: Word, into: Word): void =>
    each((i) => set(into, i, add(multiply(get(numbers, get(rows, i)), factor), offset))),
};

type Compiled<Loop> = Loop extends (builder: Builder, ...args: infer Args) => void
  ? (count: number, ...args: { [I in keyof Args]: number }) => void
  : never;
export type Loops = { readonly [Name in keyof typeof LOOPS]: Compiled<(typeof LOOPS)[Name]> };

declare const WebAssembly: {
  readonly Instance: new (module: object, imports: object) => { readonly exports: Record<number, unknown> };
};

const routineOf = (build: (builder: Builder, ...args: Word[]) => void): { routine: Routine } => {
  // The count takes the builder's place among the parameters.
  const routine = new Routine(new Program([]), build.length);
  build(builderOf(routine), ...routine.parameters.slice(1));
  return { routine };
};

let compiled: object | undefined;

export const loopsIn = (memory: Memory): Loops => {
  // The module serves all runs of the process, and so any number of records.
  compiled ??= compileModule(encodeModule(Object.values(LOOPS).map(routineOf)), Infinity);
  const { exports } = new WebAssembly.Instance(compiled, { kernel: { memory } });
  return Object.fromEntries(Object.keys(LOOPS).map((name, i) => [name, exports[i]])) as Loops;
};
