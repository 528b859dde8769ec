/**
 * The worst-case cost of a plan's person's part (rules B4, K1, ADR 0100). It follows from the plan
 * and from public sizes alone, and counts nanoseconds of the reference machine. Records are taken
 * to fall into as many groups as their attributes allow.
 */
import { MAX_DAY, MIN_DAY, parseDay } from './constants.ts';
import { attributesOf, computing, costed, step, type Costed } from './expression-cost.ts';
import { isJoin, type PartialAggregate, type ResolvedJoin } from './join/plan.ts';
import { bitCount, isKeyBits } from './key-search.ts';
import { clippedCounts } from './layout.ts';
import { MAX_LIST_LENGTH, type Expression } from './plan-expressions.ts';
import type { Contribution, SqlPlan, Statement } from './plan.ts';
import {
  costOfTables,
  COSTS,
  countingOnce,
  framesOf,
  grouped,
  masked,
  stored,
  sumOf,
  type Frame,
  type PersonPart,
  type PublicSizes,
} from './relation-cost.ts';
import type { ColumnSource, ResolvedSql } from './sources.ts';
import { BIT_OUTPUT_COST, keyBitsCost, searchCost, TEXT_COSTS } from './text-cost.ts';
import { givesRows, type ResolvedRows, type RowsPlan } from './rows-plan.ts';

export type { PublicSizes };

/** The span of records whose period nobody has declared. */
export const ALL_DAYS = MAX_DAY - MIN_DAY + 1;

/** The days of the period that a Vault declares, or 0 if it declares none. */
export const daysOfPeriod = (period: { readonly first: string; readonly last: string } | undefined): number => {
  const [first, last] = period ? [parseDay(period.first), parseDay(period.last)] : [];
  return first === undefined || last === undefined ? 0 : Math.max(0, last - first + 1);
};

/** Rows that leave the database. */
export interface Fetched {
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

const decoding = ({ derivation: rule }: ColumnSource, records: number): number => {
  if (rule.kind === 'listedNumbers') return records * (COSTS.number + COSTS.text) + COSTS.listed * rule.values.length;
  if (['aggregate', 'number', 'nullableBoolean', 'timestamp'].includes(rule.kind)) return records * COSTS.number;
  if (rule.kind === 'key') return records * COSTS.key;
  if (rule.kind === 'text') return records * TEXT_COSTS.decode;
  if (rule.kind === 'threshold') return records * (COSTS.text + 3 * rule.bands.length);
  const lists = rule.kind === 'bucket' ? rule.buckets : 'values' in rule ? [rule] : [];
  return records * COSTS.text + COSTS.listed * sumOf(lists.map(({ values }) => values.length));
};

/** A subject's countless groups are added up in the database, if they fall into few cells. */
const isFolded = (cells: readonly Costed[], { uniqueBy }: Frame): boolean =>
  cells.length <= 2 && cells.every(({ type }) => type === 'boolean') && [...uniqueBy!.values()].includes(Infinity);

const fetching = (frame: Frame, fetched: Fetched, sizes: PublicSizes): number => {
  const of = (expressions: readonly Expression[] = []): readonly Costed[] =>
    expressions.map((expression) => costed(expression, frame.columns, sizes.days));
  const input = { ...frame, conditions: [...frame.conditions, ...of(fetched.filters).map(masked)] };
  const [cells, counts, sums] = [of(fetched.cells), of(fetched.counts), of(fetched.sums)];
  const distinct = of(fetched.distinct);
  const keys = [...cells, ...distinct];
  const entries = [...counts, ...sums].map(masked);
  const attributes = attributesOf(keys);
  const isGrouped = !fetched.cells || (input.uniqueBy?.keys().every((name) => attributes.has(name)) ?? false);
  const groups = isGrouped ? input : grouped(input, keys, entries, sizes);
  const joined =
    groups.rows * COSTS.join + computing(groups.rows, isGrouped ? [...keys, ...entries, ...input.conditions] : keys);
  const folds = fetched.cells !== undefined && isFolded(cells, groups);
  const padded = { ...groups, rows: groups.rows + sizes.subjects * 3 ** cells.length, conditions: [] };
  const flags = cells.map((_, i) => stored({}, new Map([[String(i), 3]]), 0));
  const { rows, tables } = folds
    ? grouped(
        padded,
        flags,
        entries.map(() => step(2, [])),
        sizes,
      )
    : groups;
  const shape = { keys, columns: entries.length };
  const perRow = COSTS.fetchCell * cells.length + COSTS.fetchCount * counts.length + COSTS.fetchSum * sums.length;
  return (
    costOfTables(tables) +
    (fetched.once ?? 0) +
    joined +
    countingOnce(groups, distinct, of(fetched.dimensions), shape) +
    countingOnce(groups, of(fetched.searched), [], shape) +
    COSTS.table +
    COSTS.column * (cells.length + entries.length) +
    groups.rows * searchCost(MAX_LIST_LENGTH) * [...cells, ...counts].filter(({ type }) => type === 'open').length +
    rows * (COSTS.fetch + perRow + (fetched.perRow ?? 0)) +
    sizes.subjects * (COSTS.subject + COSTS.subjectCount * counts.length + COSTS.subjectSum * sums.length)
  );
};

const fetchingAll = (part: PersonPart, fetched: readonly Fetched[], sizes: PublicSizes): number => {
  const frames = framesOf(part, sizes);
  return sumOf(fetched.map((rows) => fetching(frames[rows.input]!, rows, sizes)));
};

/** The cost of reading the records in each pass, and of computing and fetching these rows. */
export const fetchCost = (part: PersonPart, fetched: readonly Fetched[], sizes: PublicSizes): number => {
  const { records, passes = 1 } = sizes;
  const tables = new Set(part.relations.flatMap((relation) => (relation.op === 'scan' ? [relation.table] : [])));
  const reading =
    records * COSTS.record * tables.size + sumOf((part.sources ?? []).map((source) => decoding(source, records)));
  const onePass = reading + fetchingAll(part, fetched, sizes);
  if (passes === 1) return onePass;
  return onePass + (passes - 1) * (reading + fetchingAll(part, fetched, { ...sizes, records: 1, subjects: 1 }));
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

export const reportCost = (plan: PersonPart & Pick<SqlPlan, 'statements'>, sizes: PublicSizes): number =>
  fetchCost(plan, [...plan.statements, ...clippedCounts(plan)].map(fetchedBy), sizes);

export const rowsCost = (plan: PersonPart & Pick<RowsPlan, 'rows'>, sizes: PublicSizes): number =>
  fetchCost(plan, [{ input: plan.rows.input, counts: plan.rows.columns }], sizes);

/** A side reads its records once for the identifiers, and once for each partial aggregate. */
export const sideCost = (side: PersonPart & { readonly carries: readonly PartialAggregate[] }, sizes: PublicSizes) => {
  const carried = side.carries.map(({ input, limit }) => {
    const relation = side.relations[input]!;
    const names = relation.op === 'aggregate' ? [...relation.keys, ...relation.aggregates.map(({ name }) => name)] : [];
    const counts = names.map((name): Expression => ({ op: 'column', name }));
    return fetchCost(side, [{ input, counts, perRow: 5 * limit * names.length }], sizes);
  });
  const { records, passes = 1 } = sizes;
  return records * (passes * (COSTS.record + COSTS.key) + COSTS.fetchCell) + sumOf(carried);
};

/** The cost of a report, of rows, or of a join's side, in a Vault of that domain. */
export const vaultCost = (
  plan: ResolvedSql | ResolvedJoin | ResolvedRows,
  domain: string,
  sizes: PublicSizes,
): number => {
  if (givesRows(plan)) return rowsCost(plan, sizes);
  if (!isJoin(plan)) return reportCost(plan, sizes);
  const side = plan.sides.find((of) => of.domain === domain)!;
  return sideCost(side, sizes);
};
