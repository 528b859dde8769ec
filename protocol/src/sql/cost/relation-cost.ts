/** The tariff of a plan's relations (cost.ts): their most rows, and the tables that they need. */
import { attributesOf, computing, costed, scanned, step, type Attributes, type Costed } from './expression-cost.ts';
import type { Expression } from '../plan-expressions.ts';
import type { Relation } from '../plan.ts';
import { TEXT_COSTS } from './text-cost.ts';
import { numberingCost, windowCost } from './window-cost.ts';

export const STANDARD_TABLE = { records: 1_000_000, subjects: 10_000 };

export interface PersonPart {
  readonly relations: readonly Relation[];
}

export const COSTS = {
  // For each record, and for its identifier in a join across Vaults.
  record: 6,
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
  // Once for each table and column.
  table: 1_000_000,
  column: 500_000,
};

/** A grouping or a join. A statement pays once for each that it needs. */
interface Table {
  readonly cost: number;
  readonly inputs: readonly Table[];
}

/** A relation as the tariff sees it. `rows` is the greatest number that it can have. */
export interface Frame {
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

export const sumOf = (numbers: readonly number[]): number => numbers.reduce((sum, number) => sum + number, 0);

/** The cost of these tables and of all that they are computed from, each counted once. */
export const costOfTables = (needed: readonly Table[]): number => {
  const tables = new Set(needed);
  for (const { inputs } of tables) for (const input of inputs) tables.add(input);
  return sumOf(Array.from(tables, ({ cost }) => cost));
};

/** The free texts of which an aggregate may keep the least or the greatest. */
const extremesIn = ({ args }: Costed): readonly Costed[] => args.filter(({ type }) => type === 'open');

/** The number of free texts by which rows are grouped to compute these values. */
const groupedTexts = (values: readonly Costed[]): number => {
  const steps = new Set(values);
  // A loop over a Set also visits the steps that are added meanwhile.
  for (const { args, attribute } of steps) if (!attribute) for (const arg of args) steps.add(arg);
  return [...steps].filter(({ type }) => type === 'open').length;
};

/** Groups by subject and by the attributes of `keys`. The result has no columns yet. */
export const grouped = (input: Frame, keys: readonly Costed[], aggregated: readonly Costed[]): Frame => {
  const uniqueBy = attributesOf(keys);
  // Pairs that differ only in their right side fall into one group, unless a key tells them apart.
  const merged = (input.products ?? []).filter(({ attributes }) => !attributes.some((name) => uniqueBy.has(name)));
  const rows = Math.min(
    merged.reduce((pairs, { factor }) => pairs / factor, input.rows),
    [...uniqueBy.values()].reduce((groups, values) => groups * values, STANDARD_TABLE.subjects),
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
 * The cost of the sorts that distinct counts need. Groups are sorted to count a distinct value
 * once, unless that value and those `beside` it tell all of a subject's groups apart. `keys` are
 * what the rows are grouped by.
 */
export const countingOnce = (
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
export const stored = ({ type }: Pick<Costed, 'type'>, attributes: Attributes, cost: number): Costed => ({
  type,
  cost,
  args: [],
  attributes,
});

/** The cost of narrowing a total from 128 bits. */
const TOTAL = 25;

/**
 * Adds the step that applies a filter: the value is multiplied by 1 if it counts, and else by 0.
 */
export const masked = (value: Costed): Costed => step(value.type === 'decimal' ? 20 : 2, [value]);

const aggregate = (relation: Extract<Relation, { op: 'aggregate' }>, input: Frame): Frame => {
  const costedIfAny = (expression: Expression | undefined): Costed[] =>
    expression ? [costed(expression, input.columns)] : [];
  const keys = relation.keys.map((name) => input.columns.get(name)!);
  const parts = relation.aggregates.map(({ name, fn, value, filter }) => ({
    name,
    fn,
    values: costedIfAny(value),
    filters: costedIfAny(filter),
  }));
  const aggregated = [
    step(0, []),
    ...parts.map(({ fn, values, filters }) => {
      const isWide = values[0]?.type === 'decimal';
      return step((fn === 'min' || fn === 'max' ? 2 : 1) * (isWide ? 40 : 2), [...values, ...filters]);
    }),
  ];
  const distinct = parts.flatMap(({ fn, values }) => (fn === 'countDistinct' ? values : []));
  const inner = distinct.length > 0 ? grouped(input, [...keys, ...distinct], aggregated) : undefined;
  const outer = grouped(inner ?? input, keys, inner ? aggregated.map(() => step(2, [])) : aggregated);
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
  const rightColumns = [...right.columns.values()];
  const columns = 1 + rightColumns.length;
  const cost =
    COSTS.table +
    COSTS.column * columns +
    computing(right.rows, [...rightColumns, ...right.conditions]) +
    right.rows * (COSTS.group + COSTS.groupColumn * columns);
  // Each table that reads a joined column looks its row up again.
  const match = step(COSTS.row + (on.length > 0 ? COSTS.group : 0) + COSTS.rowKey * on.length, keys, 'boolean');
  const joined = Array.from(right.columns, ([name, { type }]) => [name, step(8, [match], type)] as const);
  return {
    ...left,
    columns: new Map([...left.columns, ...joined, [matched, match]]),
    conditions: on.length > 0 ? [...left.conditions, match] : left.conditions,
    tables: [{ cost, inputs: [...left.tables, ...right.tables] }],
  };
};

/** All rows are sorted, also those that a condition leaves out. */
const window = (relation: Extract<Relation, { op: 'window' }>, input: Frame): Frame => {
  if (relation.functions.length === 0) return input;
  const uniqueBy = input.uniqueBy ?? new Map([['each record', Infinity]]);
  const ties = input.scanned ?? Array.from(uniqueBy, () => step(0, []));
  const { cost, results } = windowCost(relation, { ...input, ties });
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
    ({ scanned: scanColumns, uniqueBy }) => scanColumns ?? Array.from(uniqueBy ?? [], () => step(0, [])),
  );
  const values = [...right.columns.values()];
  const columns = 1 + values.length + attributesOf(values).size;
  const ranking = limit === undefined ? 0 : COSTS.join + COSTS.rank + COSTS.rankColumn * columns;
  // A subject's limit follows from their number of rows on the left.
  const counted = limit === undefined ? left : grouped(left, [], [step(0, [])]);
  const cost =
    COSTS.table +
    COSTS.column * columns +
    computing(right.rows, [...values, ...right.conditions]) +
    right.rows * (ranking + COSTS.group + COSTS.groupColumn * columns);
  const unpairedRows = paired === undefined ? 0 : 2;
  const maxValues = limit === undefined || on.length > 0 ? Infinity : limit + unpairedRows;
  const prefixed = (attributes: Attributes): Attributes =>
    new Map(Array.from(attributes, ([name, count]) => [prefix + name, Math.min(maxValues, count + unpairedRows)]));
  const side = new Map(unpairedRows > 0 ? [[prefix, 2]] : []);
  const rightColumns = Array.from(right.columns, ([name, value]): readonly [string, Costed] => [
    name,
    {
      ...stored(value, new Map([...prefixed(value.attributes), ...side]), 3),
      ...(value.attribute !== undefined && { attribute: prefix + value.attribute }),
    },
  ]);
  // Each table that reads the pairs makes them again.
  const keys = on.map((pair) => left.columns.get(pair.left)!);
  const pairing = step(COSTS.pair + COSTS.pairColumn * (columns + left.columns.size) + COSTS.group * on.length, keys);
  const attributes = [...attributesOf(rightColumns.map(([, value]) => value)).keys(), prefix];
  const flag = paired === undefined ? [] : [[paired, stored({ type: 'boolean' }, side, 1)] as const];
  return {
    rows: limit === undefined ? right.rows + unpairedRows * left.rows : left.rows * (limit + unpairedRows),
    columns: new Map([...left.columns, ...rightColumns, ...flag]),
    conditions: [...left.conditions, pairing],
    scanned: [...ties, pairing],
    tables: [{ cost, inputs: [...counted.tables, ...right.tables] }],
    products: limit === undefined ? [] : [...(left.products ?? []), { attributes, factor: limit + unpairedRows }],
  };
};

/**
 * Returns each relation's frame. A table's size is not public, so each is taken to have all
 * records.
 */
export const framesOf = ({ relations }: PersonPart): readonly Frame[] => {
  const frames: Frame[] = [];
  const frameOf = (relation: Relation): Frame => {
    if (relation.op === 'anybody')
      return { rows: STANDARD_TABLE.subjects, uniqueBy: new Map(), columns: new Map(), conditions: [], tables: [] };
    if (relation.op === 'product')
      return product(relation, frames[relation.left]!, frames[relation.right]!, `${frames.length} `);
    if (relation.op === 'scan') {
      const columns = new Map(relation.columns.map((name) => [name, scanned(name)]));
      return { rows: STANDARD_TABLE.records, columns, conditions: [], tables: [], scanned: [...columns.values()] };
    }
    if (relation.op === 'join') return join(relation, frames[relation.left]!, frames[relation.right]!);
    const input = frames[relation.input]!;
    const of = (expression: Expression): Costed => costed(expression, input.columns);
    if (relation.op === 'aggregate') return aggregate(relation, input);
    if (relation.op === 'window') return window(relation, input);
    if (relation.op === 'filter') return { ...input, conditions: [...input.conditions, of(relation.where)] };
    return { ...input, columns: new Map(relation.columns.map(({ name, value }) => [name, of(value)])) };
  };
  for (const relation of relations) frames.push(frameOf(relation));
  return frames;
};
