/**
 * The contribution bounds of `spec.query` (rules S8, B7). A person enters the first k of their
 * cells, and their totals there are clamped.
 */
import { outputLength, outputParts, type OutputPart, type Plan } from '@scs/protocol/plan';
import { addIntegers } from './integers.ts';
import type { Person } from './person.ts';
import type { Program } from './program.ts';
import { fixedSize } from './sizes.ts';
import type { Output } from './statements.ts';
import { add, and, double, greatest, isLess, least, multiply, type Word } from './words.ts';

/** The operators say whether the person has a record in a cell, and each measure's total there. */
export type QueryOperators = (
  person: Person,
) => (cell: Word) => { readonly isPresent: Word; readonly totals: readonly Word[] };

export interface QueryTotals {
  readonly output: Output;
  /** Its one number is 1 if the last person entered a cell, and else 0. */
  readonly entered: (memory: ArrayBuffer) => Float64Array;
}

/** The place within the cell's numbers that a total adds to, and the amount. */
const entryOf = ({ measure }: OutputPart, total: Word): readonly [bin: Word, amount: Word] => {
  if (!measure) return [0, 1];
  if (measure.kind !== 'quantile') return [0, greatest(measure.low, least(measure.high, total))];
  return [measure.grid.slice(1).reduce<Word>((bin, value) => add(bin, isLess(value - 1, total)), 0), 1];
};

/** Adds a query's routine to the program. Each total has 128 bits: a lower and an upper word. */
export const addQuery = (
  program: Program,
  plan: Pick<Plan, 'group' | 'measures' | 'cellsPerSubject'>,
  operators: QueryOperators,
): QueryTotals => {
  const lower = program.region(outputLength(plan));
  const upper = program.region(outputLength(plan));
  const entered = program.region(1);
  program.add((person, routine) => {
    const cellAt = operators(person);
    const cellsEntered = routine.variable(0);
    routine.loop(fixedSize(plan.group.cells.length), (cell) => {
      const { isPresent, totals } = cellAt(cell);
      const enters = and(isPresent, isLess(cellsEntered.get(), plan.cellsPerSubject));
      cellsEntered.set(add(cellsEntered.get(), enters));
      for (const [i, part] of outputParts(plan).entries()) {
        const [bin, amount] = entryOf(part, totals[i - 1] ?? 0);
        const place = add(add(multiply(cell, part.width), bin), part.offset);
        const before = [routine.read(lower.load(place)), routine.read(upper.load(place))];
        const after = addIntegers(before, [multiply(amount, enters)]);
        routine.write(lower.store(place, after[0]!));
        routine.write(upper.store(place, after[1]!));
      }
    });
    routine.write(entered.store(0, double.fromSigned(least(cellsEntered.get(), 1))));
  });
  return {
    output: (memory) =>
      Array.from(upper.words(memory), (word, i) => (word << 64n) + BigInt.asUintN(64, lower.words(memory)[i]!)),
    entered: (memory) => entered.doubles(memory),
  };
};
