/**
 * Reduces a plan's relations to their normal form (`normal-form.ts`). Filters, projections and
 * windows keep their input's source, and change only its conditions or columns. Every other
 * operator is a new source, whose digest covers its inputs.
 *
 * A field that is set to `undefined` here is left out of the digest.
 *
 * A term's `selecting` lists the children whose conditions select its rows, as opposed to excluding
 * rows. `template.ts` decides by this which constants a task may change. In a federated join, a
 * "carry" is a partial aggregate that one side sends to the joiner.
 */
import type { JoinerRelation, JoinPlan, SidePlan } from '../../sql/join/plan.ts';
import { tablesIn, type Scanning } from '../../sql/plan-tables.ts';
import type { Relation } from '../../sql/plan.ts';
import { columnOf, conjuncts, MISSING, type Rows, type ValueReducer } from './normal-values.ts';
import { sorted, termOf, type Term } from './term.ts';

type AnyRelation = Relation | JoinerRelation;
type RelationOf<Op extends AnyRelation['op']> = Extract<AnyRelation, { op: Op }>;
/** A relation whose inputs are earlier relations. */
type Operator = Exclude<AnyRelation, { op: 'scan' | 'anybody' | 'carried' }>;
type ColumnEntry = readonly [name: string, value: Term];

/**
 * Returns a term for a source of rows. Its `reads` is empty, so that a value from this source does
 * not count as reading every column that the source's definition reads.
 */
export const sourceOf = (...content: unknown[]): Term => termOf(...content).with({ reads: [] });
export const termOfRows = ({ source, conditions }: Rows): Term => sourceOf(source, sorted(conditions));

const rowsOf = (source: Term, columns: Iterable<ColumnEntry>): Rows => ({
  source,
  conditions: [],
  columns: new Map(columns),
});

export const rowsAt = (relations: readonly Rows[], index: number): Rows => relations[index] ?? rowsOf(MISSING, []);

/** Makes the value a column of `source`. The same column of another relation is another value. */
const movedTo = (source: Term, value: Term): Term =>
  termOf(source, value).with({ column: value.column, selecting: [value, ...source.children] });

const allMovedTo = (source: Term, { columns }: Rows): ColumnEntry[] =>
  [...columns].map(([name, value]): ColumnEntry => [name, movedTo(source, value)]);

/** The column that an operator adds, such as `matched`, if the plan gives it a name. */
const addedColumn = (source: Term, meaning: string, name: string | undefined, isPaired = false): ColumnEntry[] => {
  if (name === undefined) return [];
  const value = termOf(source, meaning).with({ selecting: source.children, isPaired });
  return [[name, value]];
};

/** The joiner's view of the groups that a side sends. `carriesBySide` has those of all sides. */
const carriedRows = (relation: RelationOf<'carried'>, carriesBySide: readonly Rows[][]): Rows => {
  const { source, columns } = rowsAt(carriesBySide[relation.side] ?? [], relation.carry);
  return rowsOf(source, [
    ...columns,
    ...addedColumn(source, 'vault', relation.vault),
    ...addedColumn(source, 'clipped', relation.clipped),
  ]);
};

/**
 * Reduces `anybody`, the relation with one row for each person. Its digest covers all carries,
 * because any carried group gives a person that row, even a group that nothing else reads.
 */
const anybodyRows = (relation: RelationOf<'anybody'>, carriesBySide: readonly Rows[][]): Rows => {
  const carries = sorted(carriesBySide.flat().map(termOfRows));
  return rowsOf(termOf(relation, carries).with({ selecting: [] }), []);
};

/** Each column of a union stands for one value of each input. */
const unionRows = ({ op, columns }: RelationOf<'union'>, left: Rows, right: Rows): Rows => {
  const source = sourceOf({ op, left: termOfRows(left), right: termOfRows(right) });
  const valueOf = (name: string): Term => termOf(source, columnOf(left, name), columnOf(right, name));
  return rowsOf(
    source,
    columns.map((name) => [name, valueOf(name)]),
  );
};

export class RelationReducer {
  /** The tables and columns that the relations so far have read. Each needs an approval. */
  readonly reads: Term[] = [];
  readonly #values: ValueReducer;

  constructor(values: ValueReducer) {
    this.#values = values;
  }

  /** Reduces the relations that run in a Vault, in the plan's order. */
  inVault(plan: Scanning): Rows[] {
    for (const table of tablesIn(plan)) this.reads.push(termOf('table', table));
    const reduced: Rows[] = [];
    for (const relation of plan.relations) {
      if (relation.op === 'scan') reduced.push(this.#scan(relation, plan.domain));
      else if (relation.op === 'anybody') reduced.push(rowsOf(termOf(relation), []));
      else reduced.push(this.#operator(relation, reduced));
    }
    return reduced;
  }

  /** Reduces a join's sides and the joiner's relations, and returns the latter. */
  inJoiner({ identifier, sides, relations }: JoinPlan): Rows[] {
    const carriesBySide = sides.map((side) => this.#carries(side, identifier));
    const reduced: Rows[] = [];
    for (const relation of relations) {
      if (relation.op === 'carried') reduced.push(carriedRows(relation, carriesBySide));
      else if (relation.op === 'anybody') reduced.push(anybodyRows(relation, carriesBySide));
      else reduced.push(this.#operator(relation, reduced));
    }
    return reduced;
  }

  /** Reduces the partial aggregates that one side sends to the joiner. */
  #carries(side: SidePlan, identifier: string): Rows[] {
    const relations = this.inVault(side);
    return side.carries.map(({ input, ...rest }) => {
      const rows = rowsAt(relations, input);
      const source = sourceOf('carried', identifier, termOfRows(rows), rest);
      return rowsOf(source, allMovedTo(source, rows));
    });
  }

  #scan(relation: RelationOf<'scan'>, domain: string): Rows {
    const source = sourceOf({ ...relation, table: relation.table ?? domain, columns: undefined });
    const columns = new Map<string, Term>();
    for (const column of relation.columns) {
      const value = termOf(source, column).with({ column, reads: [column] });
      columns.set(column, value);
      // A column that is only scanned still breaks a window's ties.
      this.reads.push(value);
    }
    return rowsOf(source, columns);
  }

  #operator(relation: Operator, earlier: readonly Rows[]): Rows {
    if ('left' in relation) {
      const left = rowsAt(earlier, relation.left);
      const right = rowsAt(earlier, relation.right);
      if (relation.op === 'union') return unionRows(relation, left, right);
      return relation.op === 'pair' ? this.#pair(relation, left, right) : this.#join(relation, left, right);
    }
    const rows = rowsAt(earlier, relation.input);
    switch (relation.op) {
      case 'filter': {
        const condition = this.#values.reduce(relation.where, rows);
        return { ...rows, conditions: [...rows.conditions, ...conjuncts(condition)] };
      }
      case 'project': {
        const columns = new Map<string, Term>();
        for (const { name, value } of relation.columns) columns.set(name, this.#values.reduce(value, rows));
        return { ...rows, columns };
      }
      case 'aggregate':
        return this.#aggregate(relation, rows);
      case 'window':
        return this.#window(relation, rows);
    }
  }

  #aggregate({ keys, aggregates, ...rest }: RelationOf<'aggregate'>, rows: Rows): Rows {
    const source = sourceOf({ ...rest, input: termOfRows(rows), keys: keys.map((key) => columnOf(rows, key)) });
    const columns = new Map<string, Term>();
    for (const key of keys) columns.set(key, movedTo(source, columnOf(rows, key)));
    for (const aggregate of aggregates) {
      const { name, fn, value } = aggregate;
      // A minimum or a maximum is still one of its column's values.
      const column = value && (fn === 'min' || fn === 'max') ? this.#values.reduce(value, rows).column : undefined;
      columns.set(name, termOf(source, this.#values.describe(aggregate, rows)).with({ column }));
    }
    return rowsOf(source, columns);
  }

  #window({ partition, order, functions, ...rest }: RelationOf<'window'>, rows: Rows): Rows {
    const window = sourceOf({
      ...rest,
      input: termOfRows(rows),
      partition: sorted(partition.map((value) => this.#values.reduce(value, rows))),
      order: order.map((key) => this.#values.describe(key, rows)),
    });
    const columns = new Map(rows.columns);
    for (const call of functions) columns.set(call.name, termOf(window, this.#values.describe(call, rows)));
    return { ...rows, columns };
  }

  #join(relation: RelationOf<'join' | 'product'>, left: Rows, right: Rows): Rows {
    const on = relation.on.map((pair) =>
      termOf({ ...pair, left: columnOf(left, pair.left), right: columnOf(right, pair.right) }),
    );
    const marker = relation.op === 'join' ? relation.matched : relation.paired;
    const isLeftJoin = marker !== undefined;
    const sides = { left: termOfRows(left), right: termOfRows(right), on: sorted(on) };
    const source = sourceOf({ ...relation, ...sides, matched: undefined, paired: isLeftJoin });
    // The right side of a left join selects only where its columns or its marker do.
    if (isLeftJoin) source.selecting = [sides.left];
    // Every column of the right side has a say in which of its rows are within the limit.
    if (relation.op === 'product' && relation.limit !== undefined)
      for (const value of right.columns.values()) this.reads.push(termOf('orders', source, value));
    return rowsOf(source, [
      ...left.columns,
      ...allMovedTo(source, right),
      ...addedColumn(source, 'matched', marker, relation.op === 'product'),
    ]);
  }

  /** Reduces a join in the joiner, whose condition may be any expression over both sides. */
  #pair({ on, order, matched, ...rest }: RelationOf<'pair'>, left: Rows, right: Rows): Rows {
    const sides = sourceOf({ ...rest, left: termOfRows(left), right: termOfRows(right) });
    const allPairs = rowsOf(sides, [...left.columns, ...allMovedTo(sides, right)]);
    const sortKeys = order.map((key) => ({ ...key, column: columnOf(right, key.column) }));
    const source = sourceOf(sides, this.#values.reduce(on, allPairs), sortKeys);
    if (rest.kind !== 'inner') source.selecting = [termOfRows(left)];
    return rowsOf(source, [...left.columns, ...allMovedTo(source, right), ...addedColumn(source, 'matched', matched)]);
  }
}
