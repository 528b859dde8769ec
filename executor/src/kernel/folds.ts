/**
 * A fold is an array of running sums or maxima for one person. Its totals are the same in any order
 * of the records (rule X3). A plan's operators can change them only through `add`.
 *
 * The functions here emit code. A `Word` is a 64-bit expression in that code, and an `Integer` is
 * one or two words, with the lower first.
 */
import { addIntegers, precedes, resized, type Integer } from './integers.ts';
import type { RecordOrder } from './record-order.ts';
import type { Routine } from './routine.ts';
import { fixedSize, type Size } from './sizes.ts';
import { select, type Word } from './words.ts';
import type { Workspace } from './workspace.ts';

/** Both are commutative and associative. A sum wraps around, and `max` compares unsigned. */
const OPERATIONS = {
  sum: addIntegers,
  max: (a: Integer, b: Integer): Integer => {
    const isLess = precedes(a.toReversed(), b.toReversed());
    return a.map((wordOfA, i) => select(isLess, b[i]!, wordOfA));
  },
};

export interface FoldShape {
  readonly operation: keyof typeof OPERATIONS;
  /** The width of each total: one or two words. */
  readonly words: number;
  /** The number of totals, which is 1 by default. */
  readonly places?: Size | number;
}

/**
 * An array of totals, indexed by place. Each begins as 0. Places out of range share a spare one.
 */
export interface Fold {
  readonly add: (value: Integer, place?: Word) => void;
  readonly get: (place?: Word) => Integer;
}

export const newFold = (
  routine: Routine,
  workspace: Workspace,
  order: RecordOrder,
  { operation, words, places = 1 }: FoldShape,
): Fold => {
  // One array for each word of the totals.
  const parts = resized([0], words).map(() =>
    typeof places === 'number' ? workspace.array(fixedSize(places), 8) : workspace.interleaved(places),
  );
  const read = (index: Word): Integer => parts.map((part) => part.get(index));
  return {
    add: (value, place = 0) => {
      // Computing a word can run an operator's code, which must not come between load and store.
      const operands = resized(value, words).map((part) => routine.operand(part));
      const index = routine.operand(place);
      const after = OPERATIONS[operation](read(index), operands);
      for (const [i, part] of parts.entries()) part.set(index, after[i]!);
    },
    get: (place = 0) => {
      // Inside a loop, a running total shows which records came earlier.
      order.noteState();
      return read(place);
    },
  };
};
