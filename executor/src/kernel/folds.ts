/**
 * Totals of one person that are the same in any order of the records (rule X3). Operators don't
 * get their arrays, and so can change them in no other way.
 */
import { addIntegers, precedes, resized, type Integer } from './integers.ts';
import type { RecordOrder } from './record-order.ts';
import type { Routine } from './routine.ts';
import { fixedSize, type Size } from './sizes.ts';
import { select, type Word } from './words.ts';
import type { Workspace } from './workspace.ts';

/** Both are commutative and associative. A sum wraps around, and `max` reads no sign. */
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
      order.noteState();
      return read(place);
    },
  };
};
