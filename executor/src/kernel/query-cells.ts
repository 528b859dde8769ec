/**
 * Emits the code that enforces the contribution bounds of `spec.query` (rules S8, B7). A cell is
 * one group of the answer. A person enters only the first `cellsPerSubject` of the cells in which
 * they have records, and their totals there are clamped.
 *
 * A `Word` is a 64-bit expression in the emitted code. That code has no branches, so it visits
 * every cell and multiplies each amount by a flag.
 */
import { outputLength, outputParts, type OutputPart, type QueryPlan } from '@scs/protocol/plan';
import { addIntegers } from './integers.ts';
import type { Region } from './memory.ts';
import type { Person } from './person.ts';
import type { Program } from './program.ts';
import type { Routine } from './routine.ts';
import { fixedSize } from './sizes.ts';
import type { Output } from './statements.ts';
import { add, and, double, greatest, isLess, least, multiply, type Word } from './words.ts';

/** The operators say whether the person has a record in a cell, and each measure's total there. */
export type QueryOperators = (
  person: Person,
) => (cell: Word) => { readonly isPresent: Word; readonly totals: readonly Word[] };

export interface QueryTotals {
  readonly output: Output;
  /** Returns an array of one number, which is 1 if the last person entered a cell, and else 0. */
  readonly entered: (memory: ArrayBuffer) => Float64Array;
}

/** The amount that a person adds to one of a cell's numbers. Only a quantile has several bins. */
interface BinEntry {
  readonly bin: Word;
  readonly amount: Word;
}

/** A count adds 1, a quantile adds 1 to the total's bin, and other measures the clamped total. */
const entryOf = ({ measure }: OutputPart, total: Word): BinEntry => {
  if (!measure) return { bin: 0, amount: 1 };
  if (measure.kind !== 'quantile') return { bin: 0, amount: greatest(measure.low, least(measure.high, total)) };
  let bin: Word = 0;
  for (const edge of measure.grid.slice(1)) {
    const reachesEdge = isLess(edge - 1, total);
    bin = add(bin, reachesEdge);
  }
  return { bin, amount: 1 };
};

/** An array of sums that have 128 bits each: a lower and an upper word. */
interface WideSums {
  readonly lower: Region;
  readonly upper: Region;
}

const addToSum = (routine: Routine, { lower, upper }: WideSums, place: Word, amount: Word): void => {
  const before = [routine.read(lower.load(place)), routine.read(upper.load(place))];
  const [lowerWord, upperWord] = addIntegers(before, [amount]);
  routine.write(lower.store(place, lowerWord!));
  routine.write(upper.store(place, upperWord!));
};

const readSums = ({ lower, upper }: WideSums, memory: ArrayBuffer): bigint[] => {
  const lowerWords = lower.words(memory);
  return Array.from(upper.words(memory), (upperWord, i) => (upperWord << 64n) + BigInt.asUintN(64, lowerWords[i]!));
};

/** Adds a query's routine to the program, and returns the readers of its results. */
export const addQuery = (program: Program, plan: QueryPlan, operators: QueryOperators): QueryTotals => {
  const sums = { lower: program.region(outputLength(plan)), upper: program.region(outputLength(plan)) };
  const entered = program.region(1);
  program.add((person, routine) => {
    const cellAt = operators(person);
    const cellsEntered = routine.variable(0);
    routine.loop(fixedSize(plan.group.cells.length), (cell) => {
      const { isPresent, totals } = cellAt(cell);
      const enters = and(isPresent, isLess(cellsEntered.get(), plan.cellsPerSubject));
      cellsEntered.set(add(cellsEntered.get(), enters));
      for (const [i, part] of outputParts(plan).entries()) {
        // Part 0 counts people, and so has no total. The measures follow it.
        const { bin, amount } = entryOf(part, totals[i - 1] ?? 0);
        const place = add(add(multiply(cell, part.width), bin), part.offset);
        addToSum(routine, sums, place, multiply(amount, enters));
      }
    });
    const hasEntered = least(cellsEntered.get(), 1);
    routine.write(entered.store(0, double.fromSigned(hasEntered)));
  });
  return {
    output: (memory) => readSums(sums, memory),
    entered: (memory) => entered.doubles(memory),
  };
};
