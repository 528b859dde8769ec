/**
 * The tariff of a window (cost.ts). It assumes one subject with all rows, and the widest frames.
 */
import { computing, costed, type Costed } from './expression-cost.ts';
import type { Expression } from '../plan-expressions.ts';
import type { Relation, WindowFunction } from '../plan.ts';

const COSTS = {
  // For each row, and for each of its columns that the sort moves.
  row: 400,
  column: 40,
  // For each row and each doubling of the rows, and the same for each key of the sort.
  comparison: 25,
  comparedKey: 12,
  // For each row and each function.
  ranking: 100,
  value: 400,
  // An aggregate climbs a tree of partial results, for each row and each doubling of the rows.
  level: 250,
  decimalLevel: 330,
};

const functionCost = ({ fn, value }: WindowFunction, type: Costed['type'], doublings: number): number => {
  if (fn === 'first' || fn === 'last') return COSTS.value;
  if (!value && fn !== 'count') return COSTS.ranking;
  return COSTS.value + doublings * (type === 'decimal' ? COSTS.decimalLevel : COSTS.level);
};

/**
 * Returns about log2(rows), as a bit length. That is exact, and a machine's logarithm may not be.
 */
const doublingsOf = (rows: number): number => Math.ceil(rows).toString(2).length;

/** The cost for each row of sorting `rows` rows by `keys` keys, with `columns` further columns. */
const sortCost = (rows: number, keys: number, columns: number): number =>
  COSTS.row + COSTS.column * (keys + columns) + doublingsOf(rows) * (COSTS.comparison + COSTS.comparedKey * keys);

/** The cost of numbering so many rows within their partitions. */
export const numberingCost = (rows: number, keys: number, columns: number): number =>
  rows * (sortCost(rows, keys, columns) + COSTS.ranking);

interface SortedRows {
  readonly rows: number;
  readonly columns: ReadonlyMap<string, Costed>;
  readonly conditions: readonly Costed[];
  /** The columns that order the rows which tie. */
  readonly ties: readonly Costed[];
}

export const windowCost = (
  { partition, order, functions }: Extract<Relation, { op: 'window' }>,
  { rows, columns, conditions, ties }: SortedRows,
): { readonly cost: number; readonly results: readonly { name: string; type: Costed['type'] }[] } => {
  const costedIfAny = (expression: Expression | undefined): Costed[] =>
    expression ? [costed(expression, columns)] : [];
  const keys = [...partition, ...order.map(({ value }) => value)].flatMap(costedIfAny);
  const calls = functions.map((call) => ({ call, values: costedIfAny(call.value), filters: costedIfAny(call.filter) }));
  const computed = [...keys, ...conditions, ...calls.flatMap(({ values, filters }) => [...values, ...filters])];
  const doublings = doublingsOf(rows);
  const perRow =
    sortCost(rows, keys.length + ties.length, columns.size) +
    calls.reduce((sum, { call, values }) => sum + functionCost(call, values[0]?.type, doublings), 0);
  return {
    cost: computing(rows, computed) + rows * perRow,
    results: calls.map(({ call: { name, fn }, values }) => ({
      name,
      type: fn === 'count' ? undefined : values[0]?.type,
    })),
  };
};
