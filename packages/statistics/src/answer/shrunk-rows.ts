/** Gives a result the numbers that its post-processing computes from shrunk cells. Intervals and marks stay. */
import type { Row } from '@scs/planner/postgres';
import { shrunkCells } from './estimate/shrunk-cells.ts';
import type { ShownValue } from './intervals/columns.ts';
import { changed, hasNamedRows, rowsOver, type Evaluation } from './intervals/simulation.ts';
import type { PrintableAggregate } from './printable.ts';
import type { EstimatedAggregate } from './sums.ts';

/** Whether a value may take the other text in place of `before`. A key or a text may not change at all. */
const admits = ({ interval, isWithheld }: ShownValue, before: Row[number], after: Row[number]): boolean => {
  if (after === before || isWithheld) return true;
  return after !== null && interval !== undefined && interval.low <= Number(after) && Number(after) <= interval.high;
};

/**
 * `rows` are those of the evaluation. They are returned as they are unless the shrunk cells give the same rows in the
 * same order, with every number inside its interval. A part of them would not add up.
 */
export const shrunkRows = <Value extends ShownValue>(
  rows: readonly (readonly Value[])[],
  evaluation: Evaluation,
  estimated: readonly EstimatedAggregate[],
  report: readonly PrintableAggregate[],
): readonly (readonly Value[])[] => {
  const { statement, cells, clauses, shown } = evaluation;
  if (clauses.isFiltered || clauses.isTopList || !hasNamedRows(evaluation)) return rows;
  const shrunk = new Map(estimated.flatMap((one) => shrunkCells(one, cells.get(one.aggregate.block)!, report)));
  if (shrunk.size === 0) return rows;
  const input = { cells: changed(cells, (cell) => shrunk.get(cell) ?? cell.values) };
  const texts = rowsOver(evaluation, statement.postProcessing.sql, input);
  if (texts?.length !== rows.length) return rows;
  if (!rows.every((row, at) => row.every((value, i) => admits(value, shown[at]![i]!, texts[at]![i]!)))) return rows;
  return rows.map((row, at) =>
    row.map((value, i) => {
      const text = texts[at]![i]!;
      return value.text === null || text === shown[at]![i] ? value : { ...value, text, raw: value.text };
    }),
  );
};
