/**
 * Computes the cost of a plan's relations, in the tariff's nanoseconds (cost.ts). Each relation
 * becomes a `Frame`: its greatest number of rows, and the intermediate tables that it needs.
 *
 * A `Costed` is an expression with its cost per row. Its `attributes` map each attribute that
 * decides its value to that attribute's number of distinct values, which bounds the number of
 * groups. The type `open` means free text. A product is a join that multiplies a person's rows.
 */
import { attributesOf, computing, costed, scanned, step, type Attributes, type Costed } from './expression-cost.ts';
import type { Expression } from '../plan-expressions.ts';
import type { Aggregate, Relation } from '../plan.ts';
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

/** The costs of single steps, for each row. */
const STEP_COSTS = {
  // To apply a filter to a value.
  mask: 2,
  maskDecimal: 20,
  // To add a value to an aggregate. A minimum or maximum costs twice as much.
  accumulate: 2,
  accumulateDecimal: 40,
  // To read a column of a table. A total must be narrowed from 128 bits.
  readTotal: 25,
  readExtreme: 2,
  readJoined: 8,
  readPaired: 3,
  readFlag: 1,
};

/** The intermediate table of a grouping or a join. A statement pays once for each that it needs. */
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
  const distinctRows = merged.reduce((pairs, { factor }) => pairs / factor, input.rows);
  const possibleGroups = [...uniqueBy.values()].reduce((groups, values) => groups * values, STANDARD_TABLE.subjects);
  const rows = Math.min(distinctRows, possibleGroups);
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

/** As `grouped`, for an input that is grouped more finely and has so many aggregates already. */
export const regrouped = (input: Frame, keys: readonly Costed[], aggregates: number): Frame => {
  const additions = Array.from({ length: aggregates }, () => step(STEP_COSTS.accumulate, []));
  return grouped(input, keys, additions);
};

/**
 * Returns the cost of the sorts that distinct counts need. Each value of `distinct` is counted per
 * subject and per combination of `beside`, over rows that are grouped by `keys`. If `keys` have any
 * further attribute, a value can occur in several groups, and a sort is needed to count it once.
 */
export const countingOnce = (
  { rows }: Frame,
  distinct: readonly Costed[],
  beside: readonly Costed[],
  { keys, columns }: { readonly keys: readonly Costed[]; readonly columns: number },
): number => {
  const attributes = [...attributesOf(keys).keys()];
  const needsSort = (value: Costed): boolean => {
    const covered = [value, ...beside].map(({ attribute }) => attribute);
    return attributes.some((name) => !covered.includes(name));
  };
  // The subject and the distinct value are keys too.
  const sortKeys = beside.length + 2;
  return distinct.filter(needsSort).length * (COSTS.table + numberingCost(rows, sortKeys, attributes.length + columns));
};

/** A value that a table holds, so that it need not be computed again. */
export const stored = ({ type }: Pick<Costed, 'type'>, attributes: Attributes, cost: number): Costed => ({
  type,
  cost,
  args: [],
  attributes,
});

/** A column that widens a table, but costs nothing to compute. */
const freeColumn = (): Costed => step(0, []);

/**
 * Adds the step that applies a filter: the value is multiplied by 1 if it counts, and else by 0.
 */
export const masked = (value: Costed): Costed =>
  step(value.type === 'decimal' ? STEP_COSTS.maskDecimal : STEP_COSTS.mask, [value]);

interface CostedAggregate extends Pick<Aggregate, 'name' | 'fn'> {
  readonly value: Costed | undefined;
  readonly filter: Costed | undefined;
}

const isExtreme = (fn: Aggregate['fn']): boolean => fn === 'min' || fn === 'max';

/** The step that adds one row to the aggregate. */
const accumulation = ({ fn, value, filter }: CostedAggregate): Costed => {
  const cost = value?.type === 'decimal' ? STEP_COSTS.accumulateDecimal : STEP_COSTS.accumulate;
  const args = [value, filter].filter((arg) => arg !== undefined);
  return step(isExtreme(fn) ? 2 * cost : cost, args);
};

const aggregateColumn = ({ fn, value }: CostedAggregate, groupedBy: Attributes): Costed => {
  if (fn === 'count' || fn === 'countDistinct') return stored({}, groupedBy, STEP_COSTS.readTotal);
  return stored(value!, groupedBy, isExtreme(fn) ? STEP_COSTS.readExtreme : STEP_COSTS.readTotal);
};

const aggregate = (relation: Extract<Relation, { op: 'aggregate' }>, input: Frame): Frame => {
  const keys = relation.keys.map((name) => input.columns.get(name)!);
  const calls = relation.aggregates.map(({ name, fn, value, filter }): CostedAggregate => ({
    name,
    fn,
    value: value && costed(value, input.columns),
    filter: filter && costed(filter, input.columns),
  }));
  const accumulations = [freeColumn(), ...calls.map(accumulation)];

  // For distinct counts, the rows are first grouped by the counted values too.
  const distinct = calls.flatMap(({ fn, value }) => (fn === 'countDistinct' && value ? [value] : []));
  const fineKeys = [...keys, ...distinct];
  const fineGroups = grouped(input, fineKeys, accumulations);
  const groups = distinct.length > 0 ? regrouped(fineGroups, keys, accumulations.length) : fineGroups;
  const cost = countingOnce(fineGroups, distinct, keys, { keys: fineKeys, columns: calls.length });

  const columns = new Map(relation.keys.map((name) => [name, input.columns.get(name)!]));
  for (const call of calls) columns.set(call.name, aggregateColumn(call, groups.uniqueBy!));
  return { ...groups, columns, tables: [{ cost, inputs: groups.tables }] };
};

/** The cost of the table that holds the right side of a join or a product. */
const rightTableCost = (right: Frame, columns: number, rankingPerRow = 0): number =>
  COSTS.table +
  COSTS.column * columns +
  computing(right.rows, [...right.columns.values(), ...right.conditions]) +
  right.rows * (rankingPerRow + COSTS.group + COSTS.groupColumn * columns);

const join = ({ on, matched }: Extract<Relation, { op: 'join' }>, left: Frame, right: Frame): Frame => {
  const keys = on.map((pair) => left.columns.get(pair.left)!);
  const cost = rightTableCost(right, 1 + right.columns.size);
  // Each table that reads a joined column looks its row up again.
  const match = step(COSTS.row + (on.length > 0 ? COSTS.group : 0) + COSTS.rowKey * on.length, keys, 'boolean');
  const joined = Array.from(
    right.columns,
    ([name, { type }]) => [name, step(STEP_COSTS.readJoined, [match], type)] as const,
  );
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
  const ties = input.scanned ?? Array.from(uniqueBy, freeColumn);
  const { cost, results } = windowCost(relation, { ...input, ties });
  const added = results.map(({ name, type }) => [name, stored({ type }, uniqueBy, STEP_COSTS.readTotal)] as const);
  return {
    ...input,
    uniqueBy,
    products: [],
    columns: new Map([...input.columns, ...added]),
    tables: [{ cost: COSTS.table + COSTS.column * (ties.length + added.length) + cost, inputs: input.tables }],
  };
};

type Product = Extract<Relation, { op: 'product' }>;

/** With `paired`, each left row stands once more beside NULLs. The tariff counts two rows. */
const unpairedRowsOf = ({ paired }: Product): number => (paired === undefined ? 0 : 2);

/** The columns that a product adds to its left side. Their attributes begin with `prefix`. */
const addedColumns = (relation: Product, right: Frame, prefix: string): ReadonlyMap<string, Costed> => {
  const { on, limit, paired } = relation;
  const unpairedRows = unpairedRowsOf(relation);
  const maxValues = limit === undefined || on.length > 0 ? Infinity : limit + unpairedRows;
  // The flag `paired` is an attribute with two values, whose name is the bare prefix.
  const flagAttribute = new Map<string, number>();
  if (paired !== undefined) flagAttribute.set(prefix, 2);

  const columns = new Map<string, Costed>();
  for (const [name, value] of right.columns) {
    const attributes = new Map<string, number>();
    for (const [attribute, count] of value.attributes)
      attributes.set(prefix + attribute, Math.min(maxValues, count + unpairedRows));
    const column = stored(value, new Map([...attributes, ...flagAttribute]), STEP_COSTS.readPaired);
    columns.set(name, value.attribute === undefined ? column : { ...column, attribute: prefix + value.attribute });
  }
  if (paired !== undefined) columns.set(paired, stored({ type: 'boolean' }, flagAttribute, STEP_COSTS.readFlag));
  return columns;
};

/** The columns by which a later window orders the rows that tie. */
const tieBreakersOf = (frame: Frame): readonly Costed[] =>
  frame.scanned ?? Array.from(frame.uniqueBy ?? [], freeColumn);

/** `prefix` tells the attributes of the right side from those of the left. */
const product = (relation: Product, left: Frame, right: Frame, prefix: string): Frame => {
  const { on, limit } = relation;
  const rightWidth = 1 + right.columns.size + attributesOf([...right.columns.values()]).size;
  const added = addedColumns(relation, right, prefix);
  // Each table that reads the pairs makes them again.
  const keys = on.map((pair) => left.columns.get(pair.left)!);
  const pairing = step(
    COSTS.pair + COSTS.pairColumn * (rightWidth + left.columns.size) + COSTS.group * on.length,
    keys,
  );
  const pairs = {
    columns: new Map([...left.columns, ...added]),
    conditions: [...left.conditions, pairing],
    scanned: [...tieBreakersOf(left), ...tieBreakersOf(right), pairing],
  };
  // Without a limit, each right row meets one left row at most.
  if (limit === undefined)
    return {
      rows: right.rows + unpairedRowsOf(relation) * left.rows,
      ...pairs,
      tables: [{ cost: rightTableCost(right, rightWidth), inputs: [...left.tables, ...right.tables] }],
      products: [],
    };

  // A subject's limit follows from their number of rows on the left.
  const leftCounts = grouped(left, [], [freeColumn()]);
  const ranking = COSTS.join + COSTS.rank + COSTS.rankColumn * rightWidth;
  const factor = limit + unpairedRowsOf(relation);
  const attributes = [...attributesOf([...added.values()]).keys(), prefix];
  return {
    rows: left.rows * factor,
    ...pairs,
    tables: [{ cost: rightTableCost(right, rightWidth, ranking), inputs: [...leftCounts.tables, ...right.tables] }],
    products: [...(left.products ?? []), { attributes, factor }],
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
    const costOf = (expression: Expression): Costed => costed(expression, input.columns);
    if (relation.op === 'aggregate') return aggregate(relation, input);
    if (relation.op === 'window') return window(relation, input);
    if (relation.op === 'filter') return { ...input, conditions: [...input.conditions, costOf(relation.where)] };
    return { ...input, columns: new Map(relation.columns.map(({ name, value }) => [name, costOf(value)])) };
  };
  for (const relation of relations) frames.push(frameOf(relation));
  return frames;
};
