/**
 * Computes the cost of a signed plan by the masters' tariff (rule K1; docs/design/side-channels.md, "Timing padding").
 * The cost decides the plan's price and whether it is too expensive. It does not limit a run's time or memory.
 *
 * The tariff models a general SQL engine, "the database", which groups each person's rows and hands
 * the groups out ("fetches" them). The unit is a nanosecond of that engine, over a standard table
 * whose records fall into as many groups as they can. A `Frame` is a relation in this model, and a
 * `Costed` is an expression with its cost per row.
 *
 * The tariff is a rule of the protocol. Another weight, or another order of its floating-point
 * sums, needs another version.
 */
import { attributesOf, computing, costed, type Costed } from './expression-cost.ts';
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
  regrouped,
  STANDARD_TABLE,
  stored,
  sumOf,
  type Frame,
  type PersonPart,
} from './relation-cost.ts';
import { BIT_OUTPUT_COST, keyBitsCost, searchCost } from './text-cost.ts';
import type { RowsPlan } from '../rows-plan.ts';

/** For each fetched row, and each edge of a histogram of norms. */
const NORM_EDGE_COST = 2;
/** For each fetched row of a join's side, and each field that its aggregate may carry. */
const CARRIED_FIELD_COST = 5;
const MAX_FOLDED_CELLS = 2;
/** True, false and NULL. */
const BOOLEAN_VALUES = 3;

/** Rows that leave the database. */
interface Fetched {
  /** The index of a relation. */
  readonly input: number;
  /** The expressions that each subject's rows are grouped by. If absent, rows are not grouped. */
  readonly cells?: readonly Expression[];
  /** The rows are grouped by these too, and each distinct value is counted. */
  readonly distinct?: readonly Expression[];
  /** The statement's GROUP BY expressions among `cells`, within which `distinct` is counted. */
  readonly dimensions?: readonly Expression[];
  /** The free texts among `cells` whose common values are sought. A person counts once per text. */
  readonly searched?: readonly Expression[];
  /** Columns of 64 bits at most. */
  readonly counts?: readonly Expression[];
  /** Columns of 128 bits. */
  readonly sums?: readonly Expression[];
  /** The FILTER conditions of single aggregates. */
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
  cells.length <= MAX_FOLDED_CELLS &&
  cells.every(({ type }) => type === 'boolean') &&
  [...uniqueBy!.values()].includes(Infinity);

/** Adds up each subject's groups into one row for each combination of the boolean cells. */
const folded = (groups: Frame, cells: readonly Costed[], entries: readonly Costed[]): Frame => {
  const padding = STANDARD_TABLE.subjects * BOOLEAN_VALUES ** cells.length;
  const padded = { ...groups, rows: groups.rows + padding, conditions: [] };
  const flags = cells.map((_, i) => stored({}, new Map([[String(i), BOOLEAN_VALUES]]), 0));
  return regrouped(padded, flags, entries.length);
};

/** The lists of `Fetched`, with the cost of each expression. */
type FetchedColumns = Readonly<Record<Exclude<keyof Fetched, 'input' | 'perRow' | 'once'>, readonly Costed[]>>;

const costedColumns = (frame: Frame, fetched: Fetched): FetchedColumns => {
  const costEach = (expressions: readonly Expression[] = []): readonly Costed[] =>
    expressions.map((expression) => costed(expression, frame.columns));
  return {
    filters: costEach(fetched.filters),
    cells: costEach(fetched.cells),
    counts: costEach(fetched.counts),
    sums: costEach(fetched.sums),
    distinct: costEach(fetched.distinct),
    dimensions: costEach(fetched.dimensions),
    searched: costEach(fetched.searched),
  };
};

const isGroupedBy = ({ uniqueBy }: Frame, keys: readonly Costed[]): boolean => {
  const attributes = attributesOf(keys);
  return uniqueBy !== undefined && uniqueBy.keys().every((name) => attributes.has(name));
};

/** Each free text of each group is searched for in the longest list that a plan can have. */
const textSearchCost = (groups: Frame, { cells, counts }: FetchedColumns): number => {
  const freeTexts = [...cells, ...counts].filter(({ type }) => type === 'open');
  return groups.rows * searchCost(MAX_LIST_LENGTH) * freeTexts.length;
};

const columnCostPerRow = ({ cells, counts, sums }: FetchedColumns): number =>
  COSTS.fetchCell * cells.length + COSTS.fetchCount * counts.length + COSTS.fetchSum * sums.length;

const costPerSubject = ({ counts, sums }: FetchedColumns): number =>
  COSTS.subject + COSTS.subjectCount * counts.length + COSTS.subjectSum * sums.length;

/** The cost of grouping a relation's rows into cells, and of fetching the groups. */
const costOfFetched = (frame: Frame, fetched: Fetched): number => {
  const columns = costedColumns(frame, fetched);
  const input = { ...frame, conditions: [...frame.conditions, ...columns.filters.map(masked)] };
  const keys = [...columns.cells, ...columns.distinct];
  const entries = [...columns.counts, ...columns.sums].map(masked);

  const hasCells = fetched.cells !== undefined;
  const needsGrouping = hasCells && !isGroupedBy(input, keys);
  const groups = needsGrouping ? grouped(input, keys, entries) : input;
  // A grouping has paid for the entries and the conditions already.
  const unpaidValues = needsGrouping ? keys : [...keys, ...entries, ...input.conditions];
  const joinCost = groups.rows * COSTS.join + computing(groups.rows, unpaidValues);
  const output = hasCells && isFolded(columns.cells, groups) ? folded(groups, columns.cells, entries) : groups;

  const shape = { keys, columns: entries.length };
  return (
    costOfTables(output.tables) +
    (fetched.once ?? 0) +
    joinCost +
    countingOnce(groups, columns.distinct, columns.dimensions, shape) +
    countingOnce(groups, columns.searched, [], shape) +
    COSTS.table +
    COSTS.column * (columns.cells.length + entries.length) +
    textSearchCost(groups, columns) +
    output.rows * (COSTS.fetch + columnCostPerRow(columns) + (fetched.perRow ?? 0)) +
    STANDARD_TABLE.subjects * costPerSubject(columns)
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
  const dimensions = statement.dimensions.map(({ value }) => value);
  const searched = bits.map(({ value }) => value);
  return {
    input: statement.input,
    cells: [...dimensions, ...valuesOf('histogram'), ...searched],
    distinct: valuesOf('countDistinct'),
    dimensions,
    searched,
    counts: contributions.filter(({ fn }) => fn !== 'sum').map(entryOf),
    sums: contributions.filter(({ fn }) => fn === 'sum').map(entryOf),
    filters: contributions.flatMap(({ filter }) => filter ?? []),
    perRow: NORM_EDGE_COST * edges + sumOf(bits.map(keyBitsCost)),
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
export const sideCost = (side: PersonPart & { readonly carries: readonly PartialAggregate[] }): number => {
  const carried = side.carries.map(({ input, limit }) => {
    const relation = side.relations[input]!;
    const names = relation.op === 'aggregate' ? [...relation.keys, ...relation.aggregates.map(({ name }) => name)] : [];
    const counts = names.map((name): Expression => ({ op: 'column', name }));
    return fetchCost(side, [{ input, counts, perRow: CARRIED_FIELD_COST * limit * names.length }]);
  });
  return STANDARD_TABLE.records * (COSTS.record + COSTS.key + COSTS.fetchCell) + sumOf(carried);
};
