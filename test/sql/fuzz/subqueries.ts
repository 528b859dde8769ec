/** Draws the subqueries in an expression over one person's rows. */
import { personAggregate, totalOrder } from './aggregates.ts';
import { differing } from './differences.ts';
import type { Draw, Rows } from './draw.ts';
import { constant, expression, someValue, type Column, type Scope } from './expressions.ts';
import { list, optional, sql, type Part, type Sql } from './sql.ts';
import type { Type } from './world.ts';

/** The columns of a table under an alias. */
export const columnsOf = ({ world }: Draw, table: string, alias: string): Column[] =>
  Object.entries(world.tables.find(({ name }) => name === table)!.columns).map(([name, { type, values }]) => ({
    sql: sql`${alias}.${name}`,
    type,
    values,
  }));

/** The scope of an expression over these rows, in which subqueries may stand. */
export const scopeOf = (draw: Draw, rows: Rows, depth: number): Scope => ({
  random: draw.random,
  columns: rows.columns,
  nesting: depth > 0 ? 0.1 : 0,
  nested: (type) => subquery(draw, rows, type, depth - 1),
});

/** The ties and the required conditions stay when the statement shrinks, so that its rows stay within one person. */
export const whereOf = (required: readonly Sql[], further: readonly Part[]): Part => {
  if (required.length === 0) return optional(further.length > 0 && sql` WHERE ${list(further, ' AND ')}`);
  const all = required.flatMap((tie, i) => [i === 0 ? ' WHERE ' : ' AND ', tie]);
  return { parts: [...all, ...further.map((one) => optional(sql` AND ${one}`))] };
};

export const someConditions = (scope: Scope, chance: number, depth = 2): Sql[] =>
  [chance, chance / 4].filter(scope.random.chance).map(() => expression('boolean', scope, depth));

/** Compares a column of each side. Keys are only tested for equality. */
export const crossCondition = (random: Draw['random'], left: Rows['columns'], right: Rows['columns']): Sql[] => {
  const pairs = left.flatMap((one) =>
    right
      .filter(({ type }) => type === one.type && !/person|declared/.test(type))
      .map((other) => [one, other] as const),
  );
  if (pairs.length === 0) return [];
  const keys = pairs.filter(([{ type }]) => type === 'key');
  const [one, other] = random.pick(keys.length > 0 && random.chance(0.4) ? keys : pairs);
  const operator = one.type === 'key' ? '=' : random.pick(['=', '=', '=', '<', '<=', '>', '>=', '<>']);
  return [sql`${one.sql} ${operator} ${other.sql}`];
};

/** FROM and WHERE of a subquery over the same person's rows. */
const correlated = (draw: Draw, outer: Rows, depth: number) => {
  const { random } = draw;
  const inner = draw.rows(depth);
  const scope = scopeOf(draw, inner, depth);
  const both: Scope = { random, columns: [...inner.columns, ...outer.columns] };
  const conditions = [
    ...someConditions(scope, 0.5, 1),
    ...(random.chance(0.45) ? crossCondition(random, inner.columns, outer.columns) : []),
    ...someConditions(both, 0.2, 1),
  ];
  const tie = random.chance(0.7) ? sql`${inner.person} = ${outer.person}` : sql`${outer.person} = ${inner.person}`;
  return { inner, scope, rest: sql` FROM ${inner.from}${whereOf([...inner.ties, tie], conditions)}` };
};

const uncorrelated = (draw: Draw, depth: number) => {
  const inner = draw.rows(depth);
  const scope = scopeOf(draw, inner, depth);
  return { inner, scope, rest: sql` FROM ${inner.from}${whereOf(inner.ties, someConditions(scope, 0.7, 1))}` };
};

const ofType = (columns: readonly Column[], wanted: Type): Column[] => columns.filter(({ type }) => type === wanted);

type Form = (draw: Draw, outer: Rows, type: Type, depth: number) => Sql | undefined;

const plainScope = ({ random }: Draw, { columns }: Rows): Scope => ({ random, columns });
const inOrNot = ({ random }: Draw): string => random.pick(['IN', 'IN', 'NOT IN', 'NOT IN', '= ANY', '<> ALL']);

const exists: Form = (draw, outer, _type, depth) => {
  const { pick, chance } = draw.random;
  const { inner, scope, rest } = correlated(draw, outer, depth);
  const having = sql` GROUP BY ${inner.person} HAVING ${personAggregate('integer', scope, 0)} > 1`;
  const end = optional(
    chance(0.3) && pick([having, having, having, ' LIMIT 1', ' LIMIT 1', pick([' LIMIT 0', ' OFFSET 1'])]),
  );
  return sql`(${pick(['', 'NOT '])}EXISTS (SELECT ${pick(['1', '1', "'x'", 'NULL', 'count(*)'])}${rest}${end}))`;
};

const personIn: Form = (draw, outer, _type, depth) => {
  const { inner, rest } = uncorrelated(draw, depth);
  return sql`(${outer.person} ${inOrNot(draw)} (SELECT ${inner.person}${rest}))`;
};

const keyIn: Form = (draw, outer, _type, depth) => {
  const { pick, chance } = draw.random;
  const isCorrelated = chance(0.6);
  const { inner, rest } = isCorrelated ? correlated(draw, outer, depth) : uncorrelated(draw, depth);
  const [tested, keys] = [outer, inner].map(({ columns }) => ofType(columns, 'key'));
  if (tested!.length === 0 || keys!.length === 0) return undefined;
  const select = sql`SELECT ${pick(keys!).sql}${rest}`;
  return sql`(${pick(tested!).sql} ${inOrNot(draw)} (${isCorrelated ? select : differing('keys', select)}))`;
};

const valueIn: Form = (draw, outer, _type, depth) => {
  const { scope, rest } = correlated(draw, outer, depth);
  const value = someValue(scope, 1);
  const operator = draw.random.chance(0.95) ? inOrNot(draw) : draw.random.pick(['> ALL', '< ANY']);
  return sql`(${expression(value.type, plainScope(draw, outer), 1)} ${operator} (SELECT ${value.sql}${rest}))`;
};

const pairIn: Form = (draw, outer, _type, depth) => {
  const { inner, scope, rest } = uncorrelated(draw, depth);
  const value = someValue(scope, 1);
  const tested = expression(value.type, plainScope(draw, outer), 1);
  return sql`((${outer.person}, ${tested}) ${inOrNot(draw)} (SELECT ${inner.person}, ${value.sql}${rest}))`;
};

const constantsOf = ({ random }: Draw, type: Type): Sql =>
  list(Array.from({ length: random.int(1, 3) }, () => sql`(${constant(type, random)})`));

const inConstants: Form = (draw, outer) => {
  const { type, sql: tested } = someValue(plainScope(draw, outer), 1);
  const values = sql`VALUES ${constantsOf(draw, type)}`;
  return draw.random.pick([
    sql`(${tested} ${inOrNot(draw)} (${values}))`,
    sql`(${tested} ${inOrNot(draw)} (SELECT k FROM (${values}) l (k) WHERE k IS NULL))`,
    sql`(${draw.random.pick(['', 'NOT '])}EXISTS (SELECT FROM (${values}) l (k) WHERE k = ${tested}))`,
  ]);
};

const ofItem: Form = (draw, outer, type) => {
  const { random } = draw;
  const links = ofType(outer.columns, 'link');
  if (links.length === 0) return undefined;
  const link = random.pick(links).sql;
  const table = random.chance(0.7) ? 'shop.item' : 'shop.tag';
  const alias = draw.name('i');
  const scope = { random, columns: columnsOf(draw, table, alias) };
  const conditions = someConditions(scope, 0.8, 1);
  const matching = sql` FROM ${table} ${alias}${whereOf([sql`${alias}.item = ${link}`], conditions)}`;
  if (type !== 'boolean') return sql`(SELECT ${expression(type, scope, 1)}${matching})`;
  if (random.chance(0.6)) return sql`(${random.pick(['', 'NOT '])}EXISTS (SELECT 1${matching}))`;
  return sql`(${link} IN (SELECT ${alias}.item FROM ${table} ${alias}${whereOf([], conditions)}))`;
};

const aggregated: Form = (draw, outer, type, depth) => {
  // The joiner takes few of these.
  if (draw.purpose === 'join' && draw.random.chance(0.6)) return undefined;
  const { scope, rest } = correlated(draw, outer, depth);
  const groups: Scope = {
    random: draw.random,
    columns: [],
    nesting: 0.8,
    nested: (one) => personAggregate(one, scope, 1),
  };
  const having = optional(draw.random.chance(0.1) && sql` HAVING count(*) > 1`);
  return sql`(SELECT ${draw.random.chance(0.7) ? personAggregate(type, scope, 1) : expression(type, groups, 1)}${rest}${having})`;
};

const firstValue: Form = (draw, outer, type, depth) => {
  const { inner, scope, rest } = correlated(draw, outer, depth);
  if (!inner.order || (inner.order.length > 0 && draw.purpose !== 'join' && draw.random.chance(0.8))) return undefined;
  const select = sql`SELECT ${expression(type, scope, 1)}${rest}`;
  if (inner.order.length === 0) return sql`(${select})`;
  return sql`(${select} ORDER BY ${totalOrder(scope, inner.order, 1)} LIMIT 1${optional(draw.random.chance(0.1) && ' OFFSET 1')})`;
};

const lookedUp: Form = (draw, outer, type) => {
  const { random } = draw;
  const { values = [], sql: key, type: keyType } = random.pick(outer.columns);
  if (!/^(label|text|small|integer)$/.test(keyType) || values.length === 0) return undefined;
  const quoted = /label|text/.test(keyType) ? (text: string) => `'${text.slice(0, 9).replaceAll("'", "''")}'` : String;
  const rows = values.slice(0, 2).map((value) => sql`(${quoted(value)}, ${constant(type, random)})`);
  return sql`(SELECT v FROM (VALUES ${list(rows)}) l (k, v) WHERE k = ${key})`;
};

const named: Form = (draw, outer, type) => {
  const value = someValue(plainScope(draw, outer), 1);
  const scope = { random: draw.random, columns: [{ ...value, sql: sql`named.a` }] };
  if (draw.random.chance(0.4)) return sql`(SELECT ${constant(type, draw.random)})`;
  return sql`(SELECT ${expression(type, scope, 1)} FROM (SELECT ${value.sql} AS a) named)`;
};

/** A number across people, which a preliminary Task finds. It may be that of the row's own group. */
const acrossPeople: Form = (draw, outer, type, depth) => {
  const { random } = draw;
  if ((type !== 'integer' && type !== 'decimal') || draw.purpose === 'audience' || draw.purpose === 'fit')
    return undefined;
  const inner = draw.rows(Math.min(depth, 0));
  const scope = plainScope(draw, inner);
  const [own, other] = [inner, outer].map(({ columns }) => ofType(columns, 'label'));
  const isOfGroup = random.chance(0.5) && own!.length > 0 && other!.length > 0;
  const group = isOfGroup ? [sql`${random.pick(own!).sql} = ${random.pick(other!).sql}`] : [];
  const total = differing('total', sql`sum(${expression('small', scope, 0)})`);
  const call = random.pick([sql`count(*)`, total, sql`count(DISTINCT ${inner.person})`]);
  // A row without a group has a count of zero.
  const measure = isOfGroup && call !== total ? call : differing('suppressed', call);
  return sql`(SELECT ${measure} FROM ${inner.from}${whereOf([...inner.ties, ...group], someConditions(scope, 0.4, 1))})`;
};

const CONDITIONS = [exists, exists, exists, personIn, personIn, keyIn, keyIn, valueIn, pairIn, inConstants, ofItem];
const VALUES = [
  aggregated,
  aggregated,
  aggregated,
  firstValue,
  firstValue,
  lookedUp,
  named,
  ofItem,
  acrossPeople,
  acrossPeople,
];

export const subquery = (draw: Draw, outer: Rows, type: Type, depth: number): Sql | undefined => {
  if (type === 'approximate') return undefined;
  const forms = type === 'boolean' && draw.random.chance(0.85) ? CONDITIONS : VALUES;
  return draw.random.pick(forms)(draw, outer, type, depth);
};
