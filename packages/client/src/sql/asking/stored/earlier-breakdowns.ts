/**
 * Learns from stored tables that split the same sum by a listed column, under the same conditions and for any days
 * (docs/design/intervals.md, "Weighting cells"). Spend by category tells how to weigh the categories, and about how
 * many people a question on one of them will find.
 */
import { isDeepStrictEqual } from 'node:util';
import { parseDay, type Constant, type Contribution, type Expression, type Relation } from '@scs/protocol/sql';
import type { NormHistogram } from '@scs/statistics/answer';
import { total } from '@scs/statistics/numbers';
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
import { CELL_SIZE } from '@scs/statistics/tuning';
import { factorsFor, isListed, partsAlong, type Part } from '../bounds/dominant-cell.ts';
import { weighableSums } from '../bounds/search.ts';
import { visiblePart } from '../budget/expected-error.ts';
import type { AggregateBudget } from '../budget/split.ts';
import type { StoredTask } from '../runner.ts';
import { conditionsOf } from './derived-answers.ts';
import { bySumKey, storedTables, type EarlierResult, type EarlierResults } from './earlier-results.ts';
import type { History } from './reuse.ts';

/** The records of a table that a statement reads. */
interface Rows {
  /** Undefined if a stored plan scans its main table, `plan.domain`. */
  readonly table: string | undefined;
  /** All conditions but those on days. */
  readonly conditions: readonly Expression[];
  /** The length of the period. Undefined unless it has both ends. */
  readonly days: number | undefined;
}

interface Breakdown extends Pick<Rows, 'days'> {
  readonly parts: readonly Part[];
  readonly histogram: NormHistogram | undefined;
  /** The bound under which the parts' people were counted. */
  readonly peopleBound: number;
}

const daysIn = (expression: Expression): number[] =>
  expression.op === 'constant' && expression.type === 'date'
    ? [parseDay(String(expression.value)) ?? 0]
    : operandsOf(expression).flatMap(daysIn);

type Operator = Relation | RelationTree['operator'];

/** Describes a scan and its filter. Undefined if the statement reads a subquery or a join. */
const rowsOf = (top: Operator, below: Operator | undefined): Rows | undefined => {
  const scan = top.op === 'filter' ? below : top;
  if (scan?.op !== 'scan') return undefined;
  const conditions = conditionsOf(top);
  const ends = conditions.flatMap(daysIn);
  return {
    table: scan.table,
    conditions: conditions.filter((condition) => daysIn(condition).length === 0),
    days: ends.length === 2 ? Math.abs(ends[1]! - ends[0]!) + 1 : undefined,
  };
};

const wantedRows = ({ relation, isJoined }: PrivateAggregate): Rows | undefined =>
  isJoined ? undefined : rowsOf(relation.operator, relation.inputs[0]?.operator);

const areSameConditions = (a: readonly Expression[], b: readonly Expression[]): boolean =>
  a.length === b.length && a.every((one) => b.some((other) => isDeepStrictEqual(one, other)));

/** Asks for the sum `of` over these rows, split `by` a column. */
interface WantedBreakdown extends Pick<Rows, 'table' | 'conditions'> {
  readonly of: Contribution;
  readonly by: Expression;
}

const newestBreakdown = async (
  tasks: readonly StoredTask[],
  wanted: WantedBreakdown,
): Promise<Breakdown | undefined> => {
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
    if (!answer) continue;
    return {
      parts: partsAlong(dimensions, dimension, answer, index),
      days: rows.days,
      histogram: answer.histograms?.[index] ?? undefined,
      peopleBound: answer.bounds[0]!,
    };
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
    const stored = await newestBreakdown(tasks, { ...rows, of, by: dimension.value });
    if (!stored) continue;
    const partFactors = factorsFor(stored.parts);
    if (!partFactors) continue;
    const factorByValue = new Map(stored.parts.map(({ value }, part) => [value, partFactors[part]!]));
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

/** The column that a condition is on, and the values that it keeps. */
const choiceIn = (condition: Expression): { by: Expression; values: readonly Constant[] } | undefined => {
  if (condition.op === 'in') return { by: condition.value, values: condition.list };
  if (condition.op !== 'eq') return undefined;
  const [by, constant] = condition.args;
  return by && constant?.op === 'constant' ? { by, values: [constant.value] } : undefined;
};

/**
 * Scales a stored histogram to the number of people who have the picked values. Its shape stays,
 * because they are assumed to contribute like all others. `growth` allows for the period's length.
 */
const scaledHistogram = (
  picked: readonly Part[],
  growth: number,
  stored: Breakdown,
  histogram: NormHistogram,
): NormHistogram => {
  const counted = (parts: readonly Part[]): number => total(parts.map(({ people }) => people));
  const allPeople = visiblePart(histogram).people;
  // Under the bound b, a person in k cells counts b / sqrt(k) in each, if that is below 1. All
  // cells then count b * sqrt(k) per person. Dividing by b^2 gives the correction, sqrt(k) / b.
  const undercount = Math.max(1, counted(stored.parts) / allPeople / stored.peopleBound ** 2);
  const share = growth * Math.min(1, (undercount * counted(picked)) / allPeople);
  return { ...histogram, weights: undefined, values: histogram.values.map((people) => share * people!) };
};

/** For `WHERE category = 'tea'`, this looks for the same sum with `GROUP BY category` instead. */
const guessForSum = async (
  tasks: readonly StoredTask[],
  aggregate: PrivateAggregate,
  index: number,
): Promise<EarlierResult | undefined> => {
  const rows = wantedRows(aggregate);
  if (!rows) return undefined;
  const { table, conditions, days } = rows;
  const { of } = aggregate.sums[index]!;
  for (const condition of conditions) {
    const choice = choiceIn(condition);
    if (!choice) continue;
    const others = conditions.filter((other) => other !== condition);
    const stored = await newestBreakdown(tasks, { table, conditions: others, of, by: choice.by });
    if (!stored?.histogram) continue;
    const arePeriodsComparable = (days === undefined) === (stored.days === undefined);
    if (!arePeriodsComparable) continue;
    const picked = stored.parts.filter(({ value }) => choice.values.includes(value));
    // A value that is suppressed or absent there may still have people in other days.
    if (picked.length < choice.values.length || picked.some(({ people }) => people === 0)) continue;
    const periodRatio = (days ?? 1) / (stored.days ?? 1);
    const growth = periodRatio ** CELL_SIZE.newPeople;
    return { histogram: scaledHistogram(picked, growth, stored, stored.histogram) };
  }
  return undefined;
};

/**
 * By the key of a sum, a guess of its histogram, where its question picks values of a column by
 * which a stored table is split. A guess can refuse a question for free, and never gives a bound.
 */
export const guessedResults = (history: History, budgets: AggregateBudget[], keys: string[]): Promise<EarlierResults> =>
  bySumKey<EarlierResult>(budgets, async (aggregate, index, key) =>
    keys.includes(key) ? guessForSum(history.tasks, aggregate, index) : undefined,
  );
