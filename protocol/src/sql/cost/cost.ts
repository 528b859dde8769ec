/**
 * The masters' tariff for a signed plan (rule K1, ADR 0100). It decides a price and a limit, and no
 * time or memory of a run. Its unit is a nanosecond of a general SQL engine, over a standard table
 * whose records fall into as many groups as they can.
 *
 * The tariff is a rule of the protocol. Another weight, or another order of its floating-point
 * sums, needs another version.
 */
import { attributesOf, computing, costed, step, type Costed } from './expression-cost.ts';
import type { PartialAggregate } from '../join/plan.ts';
import { bitCount, isKeyBits } from '../key-search.ts';
import { clippedCounts } from '../layout.ts';
import { MAX_LIST_LENGTH, type Expression } from '../plan-expressions.ts';
import type { Contribution, SqlPlan, Statement } from '../plan.ts';
import {
  costOfTables,
  COSTS,
  countingOnce,
  framesOf,
  grouped,
  masked,
  STANDARD_TABLE,
  stored,
  sumOf,
  type Frame,
  type PersonPart,
} from './relation-cost.ts';
import { BIT_OUTPUT_COST, keyBitsCost, searchCost } from './text-cost.ts';
import type { RowsPlan } from '../rows-plan.ts';

/** Rows that leave the database. */
interface Fetched {
  /** The index of a relation. */
  readonly input: number;
  /** Without cells, the relation's rows are not grouped again. */
  readonly cells?: readonly Expression[];
  /** The rows are grouped by these too, and each distinct value is counted. */
  readonly distinct?: readonly Expression[];
  /** The cells in which these are counted. The others are a histogram's values. */
  readonly dimensions?: readonly Expression[];
  /** The cells whose keys are searched for. A person counts once for each. */
  readonly searched?: readonly Expression[];
  /** Columns of 64 bits at most. */
  readonly counts?: readonly Expression[];
  /** Columns of 128 bits. */
  readonly sums?: readonly Expression[];
  /** The conditions of single columns. */
  readonly filters?: readonly Expression[];
  /** The further cost of each row once it has left. */
  readonly perRow?: number;
  /** The further cost of the output. */
  readonly once?: number;
}

/**
 * Whether the database adds up a subject's groups before they are fetched. It does if their number
 * is unbounded and they fall into few cells.
 */
const isFolded = (cells: readonly Costed[], { uniqueBy }: Frame): boolean =>
  cells.length <= 2 && cells.every(({ type }) => type === 'boolean') && [...uniqueBy!.values()].includes(Infinity);

/** The cost of grouping a relation's rows into cells, and of fetching the groups. */
const costOfFetched = (frame: Frame, fetched: Fetched): number => {
  const costEach = (expressions: readonly Expression[] = []): readonly Costed[] =>
    expressions.map((expression) => costed(expression, frame.columns));
  const input = { ...frame, conditions: [...frame.conditions, ...costEach(fetched.filters).map(masked)] };
  const cells = costEach(fetched.cells);
  const counts = costEach(fetched.counts);
  const sums = costEach(fetched.sums);
  const distinct = costEach(fetched.distinct);
  const keys = [...cells, ...distinct];
  const entries = [...counts, ...sums].map(masked);
  const attributes = attributesOf(keys);
  const isGrouped = !fetched.cells || (input.uniqueBy?.keys().every((name) => attributes.has(name)) ?? false);
  const groups = isGrouped ? input : grouped(input, keys, entries);
  const joinCost =
    groups.rows * COSTS.join + computing(groups.rows, isGrouped ? [...keys, ...entries, ...input.conditions] : keys);
  const folds = fetched.cells !== undefined && isFolded(cells, groups);
  // A folded cell is a boolean, which has 3 values with NULL.
  const padded = { ...groups, rows: groups.rows + STANDARD_TABLE.subjects * 3 ** cells.length, conditions: [] };
  const flags = cells.map((_, i) => stored({}, new Map([[String(i), 3]]), 0));
  const { rows, tables } = folds
    ? grouped(
        padded,
        flags,
        entries.map(() => step(2, [])),
      )
    : groups;
  const shape = { keys, columns: entries.length };
  const perRow = COSTS.fetchCell * cells.length + COSTS.fetchCount * counts.length + COSTS.fetchSum * sums.length;
  return (
    costOfTables(tables) +
    (fetched.once ?? 0) +
    joinCost +
    countingOnce(groups, distinct, costEach(fetched.dimensions), shape) +
    countingOnce(groups, costEach(fetched.searched), [], shape) +
    COSTS.table +
    COSTS.column * (cells.length + entries.length) +
    groups.rows * searchCost(MAX_LIST_LENGTH) * [...cells, ...counts].filter(({ type }) => type === 'open').length +
    rows * (COSTS.fetch + perRow + (fetched.perRow ?? 0)) +
    STANDARD_TABLE.subjects * (COSTS.subject + COSTS.subjectCount * counts.length + COSTS.subjectSum * sums.length)
  );
};

/** The cost of reading the records, and of computing and fetching these rows. */
const fetchCost = (part: PersonPart, fetched: readonly Fetched[]): number => {
  const tables = new Set(part.relations.flatMap((relation) => (relation.op === 'scan' ? [relation.table] : [])));
  const frames = framesOf(part);
  const reading = STANDARD_TABLE.records * COSTS.record * tables.size;
  return reading + sumOf(fetched.map((rows) => costOfFetched(frames[rows.input]!, rows)));
};

const ONE: Expression = { op: 'constant', type: 'integer', value: '1' };

const fetchedBy = (statement: Statement): Fetched => {
  const contributions = (statement.kind === 'sums' ? statement.sums : statement.histograms).map(({ of }) => of);
  const valuesOf = (fn: Contribution['fn']): readonly Expression[] =>
    contributions.flatMap((of) => (of.fn === fn && 'value' in of ? [of.value] : []));
  const entryOf = (of: Contribution): Expression => (of.fn === 'sum' || of.fn === 'count' ? (of.value ?? ONE) : ONE);
  const bits = contributions.filter(isKeyBits);
  const edges = statement.kind === 'lengths' ? sumOf(statement.histograms.map((of) => of.edges.length)) : 0;
  return {
    input: statement.input,
    cells: [
      ...statement.dimensions.map(({ value }) => value),
      ...valuesOf('histogram'),
      ...bits.map(({ value }) => value),
    ],
    distinct: valuesOf('countDistinct'),
    dimensions: statement.dimensions.map(({ value }) => value),
    searched: bits.map(({ value }) => value),
    counts: contributions.filter(({ fn }) => fn !== 'sum').map(entryOf),
    sums: contributions.filter(({ fn }) => fn === 'sum').map(entryOf),
    filters: contributions.flatMap(({ filter }) => filter ?? []),
    perRow: 2 * edges + sumOf(bits.map(keyBitsCost)),
    once: BIT_OUTPUT_COST * sumOf(bits.map(bitCount)),
  };
};

export const reportCost = (plan: PersonPart & Pick<SqlPlan, 'statements'>): number =>
  fetchCost(plan, [...plan.statements, ...clippedCounts(plan)].map(fetchedBy));

export const rowsCost = (plan: PersonPart & Pick<RowsPlan, 'rows'>): number =>
  fetchCost(plan, [{ input: plan.rows.input, counts: plan.rows.columns }]);

/**
 * The cost of one side of a join. A side reads its records once for the identifiers, and once for
 * each partial aggregate.
 */
export const sideCost = (side: PersonPart & { readonly carries: readonly PartialAggregate[] }) => {
  const carried = side.carries.map(({ input, limit }) => {
    const relation = side.relations[input]!;
    const names = relation.op === 'aggregate' ? [...relation.keys, ...relation.aggregates.map(({ name }) => name)] : [];
    const counts = names.map((name): Expression => ({ op: 'column', name }));
    return fetchCost(side, [{ input, counts, perRow: 5 * limit * names.length }]);
  });
  return STANDARD_TABLE.records * (COSTS.record + COSTS.key + COSTS.fetchCell) + sumOf(carried);
};
