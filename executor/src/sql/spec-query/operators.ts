/** The operators of `spec.query`: the cells in which a person has records, and the totals there. */
import type { QueryPlan } from '@scs/protocol/plan';
import type { Expression } from '@scs/protocol/sql';
import { word, type Integer, type QueryOperators, type Word } from '../../kernel/for-operators.ts';
import { compileExpression } from '../expressions.ts';
import { constant, Lowering } from '../lowering.ts';
import { compileRelation } from '../relations.ts';
import { clamp, ONE_WORD, totalRange, whole, wordOf } from '../whole.ts';

/**
 * Lists may overlap, so a record's group is all the cells that list its value, as a text such as
 * "0,2". A value that no cell lists belongs to the cells without a list.
 */
const groupOf = ({ group: { column: from, cells } }: QueryPlan, lowering: Lowering): Expression => {
  const unlisted = cells.flatMap(({ values }, cell) => (values === undefined ? [cell] : [])).join();
  if (from === undefined) return constant('text', unlisted);
  const cellsByValue = new Map<string, number[]>();
  for (const [cell, { values }] of cells.entries())
    for (const value of new Set(values)) cellsByValue.set(value, [...(cellsByValue.get(value) ?? []), cell]);
  const groups = Map.groupBy(cellsByValue.keys(), (value) => cellsByValue.get(value)!.join());
  const buckets = Array.from(groups, ([name, values]) => ({ name, values }));
  return lowering.source('group', { kind: 'bucket', from, buckets, otherwise: unlisted });
};

/**
 * Returns tables from a group's code to its first cell, to its second, and so on. A group with
 * fewer cells has `spare` there, and so has code 0, which is NULL.
 */
const cellTables = (groups: readonly string[], spare: number): bigint[][] => {
  const cellsByCode = ['', ...groups].map((text) => text.split(',').filter(Boolean));
  const mostCells = cellsByCode.reduce((most, { length }) => Math.max(most, length), 0);
  return Array.from({ length: mostCells }, (_, i) => cellsByCode.map((cells) => BigInt(cells[i] ?? spare)));
};

const saturatedWord = (sum: Integer): Word => wordOf(clamp(whole(sum, totalRange(ONE_WORD)), ONE_WORD));

export const queryOperators =
  (plan: QueryPlan): QueryOperators =>
  (person) => {
    const lowering = new Lowering();
    const group = groupOf(plan, lowering);
    const measured = (plan.measures ?? []).map(({ column }) => lowering.number(column));
    const matching = lowering.matching(plan.where);
    const readers = [group, ...measured].map((value) => ({ value }));
    const records = compileRelation(person, lowering.part, matching, readers);

    // A spare cell takes the records that don't match.
    const spare = plan.group.cells.length;
    const counts = person.fold({ operation: 'sum', words: 1, places: spare + 1 });
    const totals = measured.map(() => person.fold({ operation: 'sum', words: 2, places: spare + 1 }));
    person.loop(records.rows, (index) => {
      const { columns, live } = records.at(index);
      const code = compileExpression(columns, group);
      for (const table of cellTables(code.texts!, spare)) {
        const cell = word.select(live, word.lookup(table, wordOf(code)), spare);
        counts.add([1], cell);
        for (const [i, total] of totals.entries()) total.add(compileExpression(columns, measured[i]!).words, cell);
      }
    });
    return (cell) => ({
      isPresent: word.isLess(0, counts.get(cell)[0]!),
      totals: totals.map((total) => saturatedWord(total.get(cell))),
    });
  };
