/**
 * One person's rows of a relation (rule B4). A frame has room for as many rows as the person's
 * records could give. A filter drops none of them, and only clears `live`.
 *
 * These functions run while a plan is compiled. A `Word` is a 64-bit expression in the compiled
 * code, or a plain number if it is a constant. `person` provides arrays, variables and loops.
 */
import type { Expression } from '@scs/protocol/sql';
import { fixedSize, resized, word, type Person, type Size, type Word } from '../kernel/for-operators.ts';
import { compileCondition, compileExpression } from './expressions.ts';
import { boolean, type Value } from './values.ts';
import { all, wordOf, type Range } from './whole.ts';

export interface Row {
  readonly columns: ReadonlyMap<string, Value>;
  /** 1 if the row exists, filtered or not. Any other row may hold any numbers. */
  readonly exists: Word;
  /** 1 if the row exists, and has passed all filters. */
  readonly live: Word;
  /** Rows that agree in these values can't be told apart. They break the ties of a window. */
  readonly ties: readonly Value[];
}

export interface Frame {
  readonly rows: Size;
  /** It only builds expressions, so `at(0)` tells the types and ranges of the columns for free. */
  readonly at: (index: Word) => Row;
  /**
   * Whether groups and joins may use folds, which are totals that ignore the order of the rows.
   * This needs spare memory, and row i must be the person's record i.
   */
  readonly isFoldable?: boolean | undefined;
}

export const ONE_ROW = fixedSize(1);

const widthOf = ({ low, high }: Range): 1 | 4 | 8 => {
  if (low >= 0n && high < 256n) return 1;
  return low >= -(2n ** 31n) && high < 2n ** 31n ? 4 : 8;
};

export interface ValueArray {
  readonly set: (index: Word, value: Value) => void;
  readonly at: (index: Word) => Value;
}

/** An array of values that have the type and the range of `like`. Constants take no room. */
export const valueArray = (person: Person, size: Size, like: Value): ValueArray => {
  const isConstant = like.low === like.high;
  const words = isConstant ? [] : like.words.map(() => person.array(size, widthOf(like)));
  const known = typeof like.known === 'number' ? undefined : person.array(size, 1);
  return {
    set: (index, value) => {
      for (const [i, array] of words.entries()) array.set(index, resized(value.words, 2)[i]!);
      known?.set(index, value.known);
    },
    at: (index) => ({
      ...like,
      words: isConstant
        ? resized([like.low, like.low >> 64n], like.words.length)
        : words.map((array) => array.at(index)),
      known: known?.at(index) ?? like.known,
    }),
  };
};

/** A variable for values that have the type and the range of `like`. It begins as NULL. */
export const valueVariable = (person: Person, like: Value): { get: () => Value; set: (value: Value) => void } => {
  const words = like.words.map(() => person.variable(0));
  const known = person.variable(0);
  return {
    get: () => ({ ...like, words: words.map((variable) => variable.get()), known: known.get() }),
    set: (value) => {
      for (const [i, variable] of words.entries()) variable.set(resized(value.words, 2)[i]!);
      known.set(value.known);
    },
  };
};

/** A frame whose rows are written one by one. A row that is never written does not exist. */
export const rowArray = (person: Person, rows: Size, like: Row): Frame & { set: (index: Word, row: Row) => void } => {
  const valuesOf = ({ exists, live, columns, ties }: Row): Value[] => [
    boolean(exists),
    boolean(live),
    ...columns.values(),
    ...ties,
  ];
  const arrays = valuesOf(like).map((value) => valueArray(person, rows, value));
  return {
    rows,
    set: (index, row) => valuesOf(row).forEach((value, i) => arrays[i]!.set(index, value)),
    at: (index) => {
      const [exists, live, ...values] = arrays.map((array) => array.at(index));
      return {
        exists: wordOf(exists!),
        live: wordOf(live!),
        columns: new Map([...like.columns.keys()].map((name, i) => [name, values[i]!])),
        ties: values.slice(like.columns.size),
      };
    },
  };
};

/** Computes each row once, for operators that read it often. */
export const stored = (person: Person, frame: Frame): Frame => {
  const array = rowArray(person, frame.rows, frame.at(0));
  person.loop(frame.rows, (index) => array.set(index, frame.at(index)));
  return array;
};

/** The live row of a frame that has one at most. */
export const onlyRow = (person: Person, frame: Frame): Row => {
  if (frame.rows === ONE_ROW) return frame.at(0);
  const liveIndex = person.variable(-1);
  person.loop(frame.rows, (index) => liveIndex.set(word.select(frame.at(index).live, index, liveIndex.get())));
  const index = liveIndex.get();
  return { ...frame.at(index), live: word.isLess(-1, index) };
};

/** The value of an aggregate in a row. It is NULL unless the row is live and passes the filter. */
export const argumentIn = (
  { columns, live }: Row,
  { value, filter }: { readonly value?: Expression; readonly filter?: Expression },
): Value => {
  const given = value ? compileExpression(columns, value) : boolean(1);
  return { ...given, known: all(live, filter ? compileCondition(columns, filter) : 1, given.known) };
};
