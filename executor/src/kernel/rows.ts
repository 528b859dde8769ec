/**
 * Emits the code that copies a person's rows into memory where JavaScript reads them, for a model,
 * an audience, a module or a join (rule B7). The noise for those is calibrated to each column's
 * range. So every value is clamped here, and the plan's operators need not be trusted to do it.
 */
import type { Person } from './person.ts';
import type { Program } from './program.ts';
import { fixedSize, type Size } from './sizes.ts';
import { add, double, greatest, least, multiply, type Word } from './words.ts';

export interface ColumnRange {
  readonly low: number;
  readonly high: number;
}

export type RowOperators = (person: Person) => {
  readonly rows: Size;
  readonly valuesAt: (row: Word) => readonly Word[];
};

/** Gives a view of the last person's output: the number of rows, then the values row by row. */
export type PersonRows = (memory: ArrayBuffer) => Float64Array;

/**
 * Adds a routine that outputs up to `maxRows` rows of a person, each value clamped to its range.
 */
export const addRows = (
  program: Program,
  ranges: readonly ColumnRange[],
  maxRows: number,
  operators: RowOperators,
): PersonRows => {
  const output = program.region(1 + maxRows * ranges.length);
  program.add((person, routine) => {
    const { rows, valuesAt } = operators(person);
    const taken = rows.atMost(maxRows);
    routine.write(output.store(0, double.fromSigned(taken.word)));
    routine.loop(taken, (row) => {
      const values = valuesAt(row);
      for (const [i, { low, high }] of ranges.entries()) {
        const clamped = greatest(low, least(high, values[i]!));
        routine.write(output.store(add(multiply(row, ranges.length), 1 + i), double.fromSigned(clamped)));
      }
    });
  });
  return (memory) => output.doubles(memory);
};

/**
 * Like `addRows` for exactly one row, without the leading count. Every person who runs overwrites
 * the whole row, so no value of an earlier person stays in the output.
 */
export const addRow = (
  program: Program,
  ranges: readonly ColumnRange[],
  operators: (person: Person) => readonly Word[],
): PersonRows => {
  const rows = addRows(program, ranges, 1, (person) => {
    const values = operators(person);
    return { rows: fixedSize(1), valuesAt: () => values };
  });
  return (memory) => rows(memory).subarray(1);
};
