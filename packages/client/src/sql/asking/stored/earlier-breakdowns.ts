/**
 * Learns from stored tables that split the same sum by a listed column, under the same conditions and for any days
 * (docs/design/intervals.md, "Weighting cells"). Spend by category tells how to weigh the categories.
 */
import { isDeepStrictEqual } from 'node:util';
import { type Contribution, type Expression, type Relation } from '@scs/protocol/sql';
import { weighted, weightsAlong, withoutWeights, type CellWeights } from '@scs/planner/formats';
import {
  checkAggregates,
  distinctAggregates,
  operandsOf,
  overOf,
  Refusal,
  type PrivateAggregate,
  type RelationTree,
  type Report,
} from '@scs/planner';
import { factorsFor, isListed, partsAlong, type Part } from '../bounds/dominant-cell.ts';
import { weighableSums } from '../bounds/search.ts';
import type { AggregateBudget } from '../budget/split.ts';
import type { StoredTask } from '../runner.ts';
import { conditionsOf } from './derived-answers.ts';
import { bySumKey, storedTables } from './earlier-results.ts';
import type { History } from './reuse.ts';

/** The records of a table that a statement reads. */
interface Rows {
  /** Undefined if a stored plan scans its main table, `plan.domain`. */
  readonly table: string | undefined;
  /** All conditions but those on days. */
  readonly conditions: readonly Expression[];
}

const namesDay = (expression: Expression): boolean =>
  (expression.op === 'constant' && expression.type === 'date') || operandsOf(expression).some(namesDay);

type Operator = Relation | RelationTree['operator'];

/** Describes a scan and its filter. Undefined if the statement reads a subquery or a join. */
const rowsOf = (top: Operator, below: Operator | undefined): Rows | undefined => {
  const scan = top.op === 'filter' ? below : top;
  if (scan?.op !== 'scan') return undefined;
  return { table: scan.table, conditions: conditionsOf(top).filter((condition) => !namesDay(condition)) };
};

const wantedRows = ({ relation, isJoined }: PrivateAggregate): Rows | undefined =>
  isJoined ? undefined : rowsOf(relation.operator, relation.inputs[0]?.operator);

const areSameConditions = (a: readonly Expression[], b: readonly Expression[]): boolean =>
  a.length === b.length && a.every((one) => b.some((other) => isDeepStrictEqual(one, other)));

/** Asks for the sum `of` over these rows, split `by` a column. */
interface WantedBreakdown extends Rows {
  readonly of: Contribution;
  readonly by: Expression;
}

const newestBreakdown = async (tasks: readonly StoredTask[], wanted: WantedBreakdown): Promise<Part[] | undefined> => {
  for (const { plan, statement, open } of storedTables(tasks)) {
    const { dimensions, sums, input } = statement;
    const dimension = dimensions.findIndex(({ value }) => isDeepStrictEqual(value, wanted.by));
    if (dimension < 0) continue;
    const top = plan.relations[input]!;
    const rows = rowsOf(top, top.op === 'filter' ? plan.relations[top.input] : undefined);
    if (!rows || (rows.table ?? plan.domain) !== wanted.table || !areSameConditions(rows.conditions, wanted.conditions))
      continue;
    const index = sums.findIndex(({ of }) => isDeepStrictEqual(withoutWeights(of, dimensions).of, wanted.of));
    const answer = index >= 0 ? await open() : undefined;
    if (answer) return partsAlong(dimensions, dimension, answer, index);
  }
  return undefined;
};

/** Whether the plan still passes the masters' limits. */
const passesLimitsWith = (report: Report, weights: ReadonlyMap<string, CellWeights>): boolean => {
  const aggregates = distinctAggregates(report.statements).map((aggregate) => {
    const { sumKeys, dimensions } = aggregate;
    const sums = aggregate.sums.map((sum, i) => ({
      ...sum,
      of: weighted(sum.of, dimensions, weights.get(sumKeys[i]!)),
    }));
    return { ...aggregate, sums };
  });
  try {
    checkAggregates(aggregates, overOf(report), report.tables, report.source.text);
    return true;
  } catch (error) {
    if (error instanceof Refusal) return false;
    throw error;
  }
};

/** The weights along the first listed dimension in which a stored table has a dominant cell. */
const weightsOfSum = async (
  tasks: readonly StoredTask[],
  aggregate: PrivateAggregate,
  index: number,
): Promise<CellWeights | undefined> => {
  const rows = wantedRows(aggregate);
  if (!rows) return undefined;
  const { of } = aggregate.sums[index]!;
  for (const [i, dimension] of aggregate.dimensions.entries()) {
    if (!isListed(dimension)) continue;
    const parts = await newestBreakdown(tasks, { ...rows, of, by: dimension.value });
    if (!parts) continue;
    const partFactors = factorsFor(parts);
    if (!partFactors) continue;
    const factorByValue = new Map(parts.map(({ value }, part) => [value, partFactors[part]!]));
    const cellFactors = dimension.cells.map((cell) => factorByValue.get(cell) ?? 1);
    return weightsAlong(aggregate.dimensions, i, cellFactors);
  }
  return undefined;
};

/** The weights of the sums of unknown bound, where a stored table shows a dominant cell. */
export const weightsFrom = async (history: History, budgets: AggregateBudget[]): Promise<Map<string, CellWeights>> => {
  const { report, tasks } = history;
  const weighable = weighableSums(budgets);
  const weights = await bySumKey<CellWeights>(budgets, async (aggregate, index, key) =>
    weighable.has(key) ? weightsOfSum(tasks, aggregate, index) : undefined,
  );
  return weights.size === 0 || passesLimitsWith(report, weights) ? weights : new Map();
};
