/**
 * Compiles the person's part of a checked plan. Each step handles as many rows whoever satisfies
 * its conditions (rule B4, ADR 0030).
 */
import type { Aggregate, ColumnSource, Expression, Relation } from '@scs/protocol/sql';
import type { Columns, SqlStatement } from '../statement.ts';
import { boolean, compare, compileExpression, unify } from './expressions.ts';
import { Grouping, onceForEach, tellGroupsApart, totalOf, type Frame } from './grouping.ts';
import { compileProduct } from './product.ts';
import { peopleQuery, recordsQuery, sourceValue, type Input, type ScannedTable } from './records.ts';
import { definitionsFor, type Table } from './tables.ts';
import { Terms, type RowSource } from './terms.ts';
import { all, any, choose, flag, holds, literal, not, sameKind, saturated, type Value, type Whole } from './values.ts';
import { compileWindow, sortedRowBytes } from './windows.ts';

type RelationOf<Op extends Relation['op']> = Extract<Relation, { op: Op }>;
export interface PersonPart {
  readonly domain?: string;
  readonly tables?: readonly string[];
  readonly sources: readonly ColumnSource[];
  readonly relations: readonly Relation[];
}

/** Each table of the plan, by the name that its records have in a statement. */
export const recordTables = ({ domain = '', tables = [] }: PersonPart): ReadonlyMap<string, ScannedTable> =>
  new Map<string, ScannedTable>([
    ['records', { table: undefined, name: domain }],
    ...tables.map((table, i) => [`records${i + 1}`, { table, name: table }] as const),
  ]);

/** Builds one DuckDB statement over the tables of `recordTables` and `people`. */
export class Compiler {
  readonly terms = new Terms();
  readonly groupings: Pick<Grouping, 'memory'>[] = [];
  /** The columns of each product's right side, which DuckDB holds in memory. */
  readonly productColumns: number[] = [];
  readonly #part: PersonPart;
  readonly #tables: Table[] = [];
  readonly #frames = new Map<number, Frame>();

  constructor(part: PersonPart) {
    this.#part = part;
  }

  get hasLimitedProduct(): boolean {
    return this.#tables.some((table) => 'cap' in table && table.cap !== undefined);
  }

  relation(index: number): Frame {
    if (!this.#frames.has(index)) this.#frames.set(index, this.#compile(this.#part.relations[index]!));
    return this.#frames.get(index)!;
  }

  value({ columns }: Frame, expression: Expression): Value {
    return compileExpression(this.terms, columns, expression);
  }

  /** 1 for the rows that an aggregate takes: they are live, pass its filter and have its value. */
  counted(input: Frame, filter: Expression | undefined, value: Value | undefined): string {
    return all(this.terms, [input.live, filter ? this.value(input, filter).sql : '1', value?.known ?? '1']);
  }

  /** The same for a sum. An attribute that is NULL is 0, and adds nothing. */
  added(input: Frame, filter: Expression | undefined, value: Value): string {
    return this.counted(input, filter, value.attribute ? undefined : value);
  }

  /** Keeps the flag in one of the groups that agree in `values`. Mostly no two groups agree. */
  once(counts: string, values: readonly Value[], { keys, memory }: Grouping): string {
    if (tellGroupsApart(this.terms, values, keys)) return counts;
    this.groupings.push({ memory: { ...memory, bytes: memory.bytes + sortedRowBytes(values.length + 1, 1) } });
    return onceForEach(this.terms, counts, values);
  }

  /** The groups as a table of the statement. */
  groups(grouping: Grouping, input: RowSource): RowSource {
    const from = `g${this.#tables.length}`;
    this.groupings.push(grouping);
    this.#tables.push({ name: from, input, grouping });
    return { from, defined: new Set(grouping.keys) };
  }

  /** The query with the tables that were compiled for it. */
  withTables(query: string): string {
    const tables = definitionsFor(this.terms, this.#tables, query);
    return tables.length > 0 ? `WITH ${tables.join(',\n')}\n${query}` : query;
  }

  /** A whole statement that reads the records and the people of its input itself. */
  statement(query: string, columns: Columns, input: Input): SqlStatement {
    const own = definitionsFor(this.terms, this.#tables, query);
    const scan = { columns, input, parameters: this.terms.parameters, readers: [...own, query].join('\n') };
    const tables = [
      ...Array.from(
        recordTables(this.#part),
        ([name, table]) => `${name} AS NOT MATERIALIZED (${recordsQuery(this.#part.sources, scan, table)})`,
      ),
      `people AS (${peopleQuery(scan)})`,
      ...own,
    ];
    return this.terms.statement(`WITH ${tables.join(',\n')}\n${query}`);
  }

  #compile(relation: Relation): Frame {
    if (relation.op === 'scan') return this.#scan(relation);
    if (relation.op === 'join') return this.#join(relation);
    if (relation.op === 'product') return this.#product(relation);
    if (relation.op === 'anybody')
      return { from: '(SELECT subject FROM people)', defined: new Set(), columns: new Map(), live: '1', uniqueBy: [] };
    const input = this.relation(relation.input);
    if (relation.op === 'aggregate') return this.#aggregate(relation, input);
    if (relation.op === 'window') return this.#window(relation, input);
    if (relation.op === 'filter') return { ...input, live: this.counted(input, relation.where, undefined) };
    return { ...input, columns: new Map(relation.columns.map(({ name, value }) => [name, this.value(input, value)])) };
  }

  #scan({ table, columns }: RelationOf<'scan'>): Frame {
    const values = this.#part.sources.flatMap((source, i) =>
      source.table === table && columns.includes(source.name)
        ? [[source.name, sourceValue(this.terms, source, i)] as const]
        : [],
    );
    const [from] = [...recordTables(this.#part)].find(([, scanned]) => scanned.table === table)!;
    const ties = values.toSorted(([a], [b]) => (a < b ? -1 : 1)).flatMap(([, { attribute }]) => attribute ?? []);
    return { from, defined: new Set(), columns: new Map(values), live: '1', ties };
  }

  #window(relation: RelationOf<'window'>, input: Frame): Frame {
    if (relation.functions.length === 0) return input;
    const { frame, table, memory } = compileWindow(this.terms, relation, input, `g${this.#tables.length}`);
    this.#tables.push(table);
    this.groupings.push({ memory });
    return frame;
  }

  #product(relation: RelationOf<'product'>): Frame {
    const sides = { left: this.relation(relation.left), right: this.relation(relation.right) };
    const { frame, table } = compileProduct(this.terms, relation, sides, `g${this.#tables.length}`);
    this.#tables.push(table);
    this.productColumns.push((sides.right.factor ?? 1) * (2 + sides.right.columns.size));
    return frame;
  }

  /** DISTINCT would take memory only for the values that count, so all values are grouped first. */
  #aggregate({ keys: names, aggregates }: RelationOf<'aggregate'>, input: Frame): Frame {
    const { terms } = this;
    const keys = names.map((name) => input.columns.get(name)!);
    const values = aggregates.map(({ value }) => value && this.value(input, value));
    const distinct = values.flatMap((value, i) => (value && aggregates[i]!.fn === 'countDistinct' ? [value] : []));
    const outer = new Grouping(terms, keys);
    const inner = distinct.length > 0 ? new Grouping(terms, [...keys, ...distinct]) : undefined;
    const some = (counts: string): string => outer.some(inner?.some(counts) ?? counts);
    const total = (value: Whole, counts: string): Whole =>
      totalOf(terms, inner ? outer.aggregate('sum', inner.total(value, counts)) : outer.total(value, counts), value);
    const result = ({ fn, filter }: Aggregate, value: Value | undefined): Value => {
      const counts = this.counted(input, filter, value);
      if (fn === 'count' || !value) return saturated(terms, 'integer', total(literal(1n), counts), '1');
      if (fn === 'countDistinct') {
        const once = this.once(inner!.some(counts), [...keys, value], inner!);
        return saturated(terms, 'integer', totalOf(terms, outer.aggregate('sum', once), flag(once)), '1');
      }
      const known = some(counts);
      if (fn === 'sum') return saturated(terms, value.type, total(value, this.added(input, filter, value)), known);
      if (fn === 'max' && value.type === 'boolean')
        return boolean(some(all(terms, [this.counted(input, filter, undefined), value.sql])), known);
      const candidate = choose(terms, outer.split(counts)[1], value, literal(fn === 'min' ? value.high : value.low));
      const sql = outer.aggregate(fn, inner?.aggregate(fn, candidate.sql) ?? candidate.sql);
      return sameKind(terms, value, { ...candidate, sql }, known);
    };
    const results = aggregates.map((aggregate, i) => [aggregate.name, result(aggregate, values[i])] as const);
    const live = some(input.live);
    return {
      ...this.groups(outer, inner ? this.groups(inner, input) : input),
      columns: new Map([...names.map((name, i) => [name, keys[i]!] as const), ...results]),
      live,
      ...(input.factor && { factor: input.factor }),
      uniqueBy: keys.filter(({ attribute }) => attribute !== undefined),
    };
  }

  /** DuckDB joins on the right side's keys alone. All other conditions only clear `matched`. */
  #join({ on, matched: matchedName, ...sides }: RelationOf<'join'>): Frame {
    const { terms } = this;
    const [left, right] = [this.relation(sides.left), this.relation(sides.right)];
    const pairs = on.map((pair) => ({
      name: pair.right,
      orNull: pair.orNull,
      a: left.columns.get(pair.left)!,
      b: right.columns.get(pair.right)!,
    }));
    const joinKeys = pairs.filter(({ b }) => right.uniqueBy?.includes(b));
    const determinants = terms.determinants(joinKeys.flatMap(({ a }) => [a.sql, a.known]));
    const isKeyed = joinKeys.length > 0;
    const table = { name: `g${this.#tables.length}`, subject: terms.newName() };
    const fetched = new Map([['subject', table.subject]]);
    this.#tables.push({ name: table.name, input: right, columns: fetched, isKeyed });
    const fetch = (sql: string): string =>
      fetched.get(sql) ??
      fetched.set(sql, isKeyed ? terms.newGroupingColumn(determinants) : terms.newLookup(table)).get(sql)!;
    const fetchOr = (sql: string, otherwise: bigint): string => `coalesce(${fetch(sql)}, ${literal(otherwise).sql})`;
    const equalities = joinKeys.flatMap(({ a, b }) => {
      const [x, y] = a.type === 'key' ? [a, b] : unify(terms, [a, b]);
      return [
        `${x!.sql} = ${fetch(y!.sql)}`,
        ...(a.known === '1' && b.known === '1' ? [] : [`${a.known} = ${fetch(b.known)}`]),
      ];
    });
    const brought = new Map(
      [...right.columns].map(([name, value]): readonly [string, Value] => {
        const { type, low, high, texts } = value;
        const sql = type === 'key' ? fetch(value.sql) : fetchOr(value.sql, low);
        return [name, { type, low, high, sql, known: fetchOr(value.known, 0n), ...(texts && { texts }) }];
      }),
    );
    const conditions = pairs.map((pair) => {
      const { a, name, orNull } = pair;
      const b = brought.get(name)!;
      if (joinKeys.includes(pair)) return orNull ? '1' : a.known;
      if (a.type === 'key')
        return all(terms, [a.known, b.known, holds(terms, `${a.sql} IS NOT DISTINCT FROM ${b.sql}`)]);
      const isEqual = compare(terms, 'eq', [a, b]).sql;
      return orNull ? any(terms, [isEqual, not(terms, any(terms, [a.known, b.known]))]) : isEqual;
    });
    const matched = all(terms, [fetchOr(right.live, 0n), ...conditions]);
    const joined = [...brought].map(
      ([name, value]) => [name, sameKind(terms, value, value, all(terms, [matched, value.known]))] as const,
    );
    const columns = new Map([...left.columns, ...joined, [matchedName, boolean(matched)]]);
    if (!isKeyed) return { ...left, columns };
    const { from, defined } = terms.providing(left, equalities);
    const condition = [`subject = ${table.subject}`, ...equalities].join(' AND ');
    return { ...left, columns, defined, from: `(SELECT * FROM ${from} AS l LEFT JOIN ${table.name} ON ${condition})` };
  }
}
