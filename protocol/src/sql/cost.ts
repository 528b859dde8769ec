/**
 * The worst-case cost of a plan's person's part (rules B4, K1, ADR 0100). It follows from the plan
 * and from public sizes alone, and counts nanoseconds of the reference machine. Records are taken
 * to fall into as many groups as their attributes allow.
 */
import { MAX_DAY, MIN_DAY, parseDay } from './constants.ts';
import { attributesOf, computing, costed, scanned, step, type Attributes, type Costed } from './expression-cost.ts';
import { isJoin, type PartialAggregate, type ResolvedJoin } from './join/plan.ts';
import { bitCount, isKeyBits } from './key-search.ts';
import { clippedCounts } from './layout.ts';
import {
  MAX_LIST_LENGTH,
  type Contribution,
  type Expression,
  type Relation,
  type SqlPlan,
  type Statement,
} from './plan.ts';
import type { ColumnSource, ResolvedSql } from './sources.ts';
import { BIT_OUTPUT_COST, groupedTexts, keyBitsCost, searchCost, TEXT_COSTS } from './text-cost.ts';
import { numberingCost, windowCost } from './window-cost.ts';

/** The span of records whose period nobody has declared. */
export const ALL_DAYS = MAX_DAY - MIN_DAY + 1;

/** The days of the period that a Vault declares, or 0 if it declares none. */
export const daysOfPeriod = (period: { readonly first: string; readonly last: string } | undefined): number => {
  const [first, last] = period ? [parseDay(period.first), parseDay(period.last)] : [];
  return first === undefined || last === undefined ? 0 : Math.max(0, last - first + 1);
};

export interface PublicSizes {
  readonly records: number;
  readonly subjects: number;
  /** The days that the records span. */
  readonly days: number;
  /** The parts into which the executor's memory splits the subjects. Each reads all records. */
  readonly passes?: number;
}
interface PersonPart {
  readonly relations: readonly Relation[];
  readonly sources?: readonly ColumnSource[];
}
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

/** They are fitted to records whose attributes are spread as widely as they can be. */
const COSTS = {
  // For each record, and for each of its columns that is read.
  record: 6,
  number: 25,
  text: 12,
  key: 30,
  // For each row that is grouped or joined, and for each of its keys and aggregates.
  row: 5,
  rowKey: 6,
  rowAggregate: 4,
  // For each group, for each of its keys and aggregates, and to find its person.
  group: 55,
  groupColumn: 20,
  join: 40,
  // For each row of a product's right side that is ranked, and for each of its columns.
  rank: 500,
  rankColumn: 80,
  // For each pair of a product, and for each of its columns.
  pair: 12,
  pairColumn: 3,
  // For each row that leaves the database, and for each of its columns.
  fetch: 110,
  fetchCell: 80,
  fetchCount: 170,
  fetchSum: 120,
  // For each subject, and for each of its vectors.
  subject: 130,
  subjectCount: 120,
  subjectSum: 250,
  // Once for each table, column and listed value.
  table: 1_000_000,
  column: 500_000,
  listed: 2_500,
};

/** A grouping or a join. A statement pays once for each that it needs. */
interface Table {
  readonly cost: number;
  readonly inputs: readonly Table[];
}
interface Frame {
  readonly rows: number;
  /** Set if there is one row for each subject and each combination of these. */
  readonly uniqueBy?: Attributes;
  readonly columns: ReadonlyMap<string, Costed>;
  readonly conditions: readonly Costed[];
  readonly tables: readonly Table[];
  /** The columns of the scan that its rows come from. */
  readonly scanned?: readonly Costed[];
  /** Each product's attributes of its right side, and the factor by which it multiplies rows. */
  readonly products?: readonly { readonly attributes: readonly string[]; readonly factor: number }[];
}

const sumOf = (numbers: readonly number[]): number => numbers.reduce((sum, number) => sum + number, 0);

const costOfTables = (needed: readonly Table[]): number => {
  const tables = new Set(needed);
  for (const { inputs } of tables) for (const input of inputs) tables.add(input);
  return sumOf(Array.from(tables, ({ cost }) => cost));
};

/** The open texts of which an aggregate may keep the least or the greatest. */
const extremesIn = ({ args }: Costed): readonly Costed[] => args.filter(({ type }) => type === 'open');

/** Groups by subject and by the attributes of `keys`. The result has no columns yet. */
const grouped = (
  input: Frame,
  keys: readonly Costed[],
  aggregated: readonly Costed[],
  { subjects }: PublicSizes,
): Frame => {
  const uniqueBy = attributesOf(keys);
  // Pairs that differ only in their right side fall into one group, unless a key tells them apart.
  const merged = (input.products ?? []).filter(({ attributes }) => !attributes.some((name) => uniqueBy.has(name)));
  const rows = Math.min(
    merged.reduce((pairs, { factor }) => pairs / factor, input.rows),
    [...uniqueBy.values()].reduce((groups, values) => groups * values, subjects),
  );
  const columns = uniqueBy.size + aggregated.length;
  const cost =
    COSTS.table +
    COSTS.column * columns +
    computing(input.rows, [...keys, ...aggregated, ...input.conditions]) +
    input.rows * (COSTS.row + COSTS.rowKey * uniqueBy.size + COSTS.rowAggregate * aggregated.length) +
    input.rows * TEXT_COSTS.group * (groupedTexts(keys) + groupedTexts(aggregated.flatMap(extremesIn))) +
    rows * (COSTS.group + COSTS.groupColumn * columns);
  return { rows, uniqueBy, columns: new Map(), conditions: [], tables: [{ cost, inputs: input.tables }] };
};

/**
 * Groups are sorted to count a distinct value once, unless that value and those `beside` it tell
 * all of a subject's groups apart. `keys` are what the rows are grouped by.
 */
const countingOnce = (
  { rows }: Frame,
  distinct: readonly Costed[],
  beside: readonly Costed[],
  { keys, columns }: { readonly keys: readonly Costed[]; readonly columns: number },
): number => {
  const attributes = [...attributesOf(keys).keys()];
  const sorted = distinct.filter((value) =>
    attributes.some((name) => ![value, ...beside].some(({ attribute }) => attribute === name)),
  );
  return sorted.length * (COSTS.table + numberingCost(rows, beside.length + 2, attributes.length + columns));
};

/** A value that a table holds, so that it need not be computed again. */
const stored = ({ type }: Pick<Costed, 'type'>, attributes: Attributes, cost: number): Costed => ({
  type,
  cost,
  args: [],
  attributes,
});
/** A total is narrowed from 128 bits. */
const TOTAL = 25;
/** A value that counts is multiplied by 1, and any other by 0. */
const masked = (value: Costed): Costed => step(value.type === 'decimal' ? 20 : 2, [value]);

const aggregate = (relation: Extract<Relation, { op: 'aggregate' }>, input: Frame, sizes: PublicSizes): Frame => {
  const of = (expression: Expression | undefined): Costed[] =>
    expression ? [costed(expression, input.columns, sizes.days)] : [];
  const keys = relation.keys.map((name) => input.columns.get(name)!);
  const parts = relation.aggregates.map(({ name, fn, value, filter }) => ({
    name,
    fn,
    values: of(value),
    filters: of(filter),
  }));
  const aggregated = [
    step(0, []),
    ...parts.map(({ fn, values, filters }) => {
      const isWide = values[0]?.type === 'decimal';
      return step((fn === 'min' || fn === 'max' ? 2 : 1) * (isWide ? 40 : 2), [...values, ...filters]);
    }),
  ];
  const distinct = parts.flatMap(({ fn, values }) => (fn === 'countDistinct' ? values : []));
  const inner = distinct.length > 0 ? grouped(input, [...keys, ...distinct], aggregated, sizes) : undefined;
  const outer = grouped(inner ?? input, keys, inner ? aggregated.map(() => step(2, [])) : aggregated, sizes);
  const results = parts.map(({ name, fn, values }): readonly [string, Costed] => [
    name,
    stored(fn.startsWith('count') ? {} : values[0]!, outer.uniqueBy!, fn === 'min' || fn === 'max' ? 2 : TOTAL),
  ]);
  const cost = countingOnce(inner ?? input, distinct, keys, { keys: [...keys, ...distinct], columns: parts.length });
  return {
    ...outer,
    columns: new Map([...relation.keys.map((name, i) => [name, keys[i]!] as const), ...results]),
    tables: [{ cost, inputs: outer.tables }],
  };
};

const join = ({ on, matched }: Extract<Relation, { op: 'join' }>, left: Frame, right: Frame): Frame => {
  const keys = on.map((pair) => left.columns.get(pair.left)!);
  const brought = [...right.columns.values()];
  const columns = 1 + brought.length;
  const cost =
    COSTS.table +
    COSTS.column * columns +
    computing(right.rows, [...brought, ...right.conditions]) +
    right.rows * (COSTS.group + COSTS.groupColumn * columns);
  // Each table that reads a joined column looks its row up again.
  const found = step(COSTS.row + (on.length > 0 ? COSTS.group : 0) + COSTS.rowKey * on.length, keys, 'boolean');
  const joined = Array.from(right.columns, ([name, { type }]) => [name, step(8, [found], type)] as const);
  return {
    ...left,
    columns: new Map([...left.columns, ...joined, [matched, found]]),
    conditions: on.length > 0 ? [...left.conditions, found] : left.conditions,
    tables: [{ cost, inputs: [...left.tables, ...right.tables] }],
  };
};

/** All rows are sorted, also those that a condition leaves out. */
const window = (relation: Extract<Relation, { op: 'window' }>, input: Frame, { days }: PublicSizes): Frame => {
  if (relation.functions.length === 0) return input;
  const uniqueBy = input.uniqueBy ?? new Map([['each record', Infinity]]);
  const ties = input.scanned ?? Array.from(uniqueBy, () => step(0, []));
  const { cost, results } = windowCost(relation, { ...input, ties }, days);
  const added = results.map(({ name, type }) => [name, stored({ type }, uniqueBy, TOTAL)] as const);
  return {
    ...input,
    uniqueBy,
    products: [],
    columns: new Map([...input.columns, ...added]),
    tables: [{ cost: COSTS.table + COSTS.column * (ties.length + added.length) + cost, inputs: input.tables }],
  };
};

/** `prefix` tells the attributes of the right side from those of the left. */
const product = (
  { on, limit, paired }: Extract<Relation, { op: 'product' }>,
  left: Frame,
  right: Frame,
  prefix: string,
): Frame => {
  const ties = [left, right].flatMap(
    ({ scanned: own, uniqueBy }) => own ?? Array.from(uniqueBy ?? [], () => step(0, [])),
  );
  const values = [...right.columns.values()];
  const columns = 1 + values.length + attributesOf(values).size;
  const ranking = limit === undefined ? 0 : COSTS.rank + COSTS.rankColumn * columns;
  const cost =
    COSTS.table +
    COSTS.column * columns +
    computing(right.rows, [...values, ...right.conditions]) +
    right.rows * (ranking + COSTS.group + COSTS.groupColumn * columns);
  const alone = paired === undefined ? 0 : 2;
  const most = limit === undefined || on.length > 0 ? Infinity : limit + alone;
  const own = (attributes: Attributes): Attributes =>
    new Map(Array.from(attributes, ([name, count]) => [prefix + name, Math.min(most, count + alone)]));
  const side = new Map(alone > 0 ? [[prefix, 2]] : []);
  const brought = Array.from(right.columns, ([name, value]): readonly [string, Costed] => [
    name,
    {
      ...stored(value, new Map([...own(value.attributes), ...side]), 3),
      ...(value.attribute !== undefined && { attribute: prefix + value.attribute }),
    },
  ]);
  // Each table that reads the pairs makes them anew.
  const keys = on.map((pair) => left.columns.get(pair.left)!);
  const pairing = step(COSTS.pair + COSTS.pairColumn * (columns + left.columns.size) + COSTS.group * on.length, keys);
  const attributes = [...attributesOf(brought.map(([, value]) => value)).keys(), prefix];
  const flag = paired === undefined ? [] : [[paired, stored({ type: 'boolean' }, side, 1)] as const];
  return {
    rows: limit === undefined ? right.rows + alone * left.rows : left.rows * (limit + alone),
    columns: new Map([...left.columns, ...brought, ...flag]),
    conditions: [...left.conditions, pairing],
    scanned: [...ties, pairing],
    tables: [{ cost, inputs: [...left.tables, ...right.tables] }],
    products: limit === undefined ? [] : [...(left.products ?? []), { attributes, factor: limit + alone }],
  };
};

/** The size of each table is not public, so each is taken to have all records. */
const framesOf = ({ relations, sources = [] }: PersonPart, sizes: PublicSizes): readonly Frame[] => {
  const frames: Frame[] = [];
  const frameOf = (relation: Relation): Frame => {
    if (relation.op === 'anybody')
      return { rows: sizes.subjects, uniqueBy: new Map(), columns: new Map(), conditions: [], tables: [] };
    if (relation.op === 'product')
      return product(relation, frames[relation.left]!, frames[relation.right]!, `${frames.length} `);
    if (relation.op === 'scan') {
      const sourceOf = new Map(sources.filter(({ table }) => table === relation.table).map((one) => [one.name, one]));
      const columns = new Map(relation.columns.map((name) => [name, scanned(name, sourceOf.get(name), sizes.days)]));
      return { rows: sizes.records, columns, conditions: [], tables: [], scanned: [...columns.values()] };
    }
    if (relation.op === 'join') return join(relation, frames[relation.left]!, frames[relation.right]!);
    const input = frames[relation.input]!;
    const of = (expression: Expression): Costed => costed(expression, input.columns, sizes.days);
    if (relation.op === 'aggregate') return aggregate(relation, input, sizes);
    if (relation.op === 'window') return window(relation, input, sizes);
    if (relation.op === 'filter') return { ...input, conditions: [...input.conditions, of(relation.where)] };
    return { ...input, columns: new Map(relation.columns.map(({ name, value }) => [name, of(value)])) };
  };
  for (const relation of relations) frames.push(frameOf(relation));
  return frames;
};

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

/** The cost of a report, or of a join's side, in a Vault of that domain. */
export const vaultCost = (plan: ResolvedSql | ResolvedJoin, domain: string, sizes: PublicSizes): number => {
  if (!isJoin(plan)) return reportCost(plan, sizes);
  const side = plan.sides.find((of) => of.domain === domain)!;
  return sideCost(side, sizes);
};
