/** Draws a SELECT across people, and the post-processing of its result. */
import { filterOf, sortKey } from './aggregates.ts';
import { differing, shorthand } from './differences.ts';
import type { Draw, Rows } from './draw.ts';
import {
  constant,
  expanded,
  expression,
  readsColumn,
  someKey,
  someValue,
  type Column,
  type Scope,
} from './expressions.ts';
import { someBody, times } from './queries.ts';
import { list, ofKind, optional, sql, textsOf, type Part, type Sql } from './sql.ts';
import type { Type } from './world.ts';

/** A result across people. */
interface Result {
  readonly select: Sql;
  readonly columns: readonly { readonly name: string; readonly type: Type }[];
}

const KEY_TYPES: readonly Type[] = ['boolean', 'boolean', 'label', 'label', 'label', 'small', 'small'];
/** The values of these must mostly be found first. */
const SEARCHED_TYPES: readonly Type[] = ['integer', 'decimal', 'text', 'text', 'date', 'date'];

const COUNTS = ['count(*)', 'count({any})', 'count({any})', 'count(DISTINCT {person})', 'count(DISTINCT {key})'];
const WHOLE_SUMS = ['sum({integer})', 'sum({integer})', 'sum({small})', "sum({date} - DATE '2020-01-01')"];
const STATISTICS = [
  'avg({integer})',
  'avg({decimal})',
  'avg({approximate})',
  'avg(extract(epoch FROM {interval}) / 3600)',
  // The joiner rounds a person's part to 24 bits of its bound, which would hide a small spread of large numbers.
  '{stddev|variance|stddev_pop|var_pop}(({integer}) % 100)',
  '{covar_pop|covar_samp|regr_slope|regr_intercept|corr}({small}, ({integer}) % 100)',
];

/** An aggregate across people. It is `exact` if it has no rounding error. */
const measure = (scope: Scope, { person }: Rows, isExact: boolean): Sql => {
  const { pick, chance } = scope.random;
  const identities = (type: Type): Sql[] => scope.columns.filter((one) => one.type === type).map((one) => one.sql);
  const holes: Readonly<Record<string, () => Sql>> = {
    any: () => someValue(scope, 2).sql,
    person: () =>
      chance(0.2)
        ? sql`CASE WHEN ${expression('boolean', scope, 1)} THEN ${person} END`
        : pick([person, ...identities('person')]),
    key: () =>
      chance(0.3) ? expression(pick(['label', 'small'] as const), scope, 1) : pick([person, ...identities('key')]),
  };
  const call = (forms: readonly string[]): Sql => {
    const written = expanded(pick(forms), scope, (name) => holes[name]?.() ?? expression(name as Type, scope, 2));
    return sql`${written}${filterOf(scope, 2)}`;
  };
  const whole = (): Sql => (chance(0.55) ? call(COUNTS) : differing('total', call(WHOLE_SUMS)));
  const fractional = (): Sql =>
    chance(0.5)
      ? differing('total', call(['sum({decimal})', 'sum({decimal})', 'sum({approximate})']))
      : call(STATISTICS);
  return differing('suppressed', isExact ? whole() : fractional());
};

/** It has the value of `avg`, and another interval. */
const sampleMean = (scope: Scope): Sql => {
  const number = expression('decimal', scope, 1);
  return shorthand(sql`sample_avg(${number})`, sql`avg(${number})`);
};

/** Only a column of the last select list has the interval that must hold the truth. */
const percentile = (scope: Scope): Sql => {
  const form = scope.random.pick([
    'percentile_disc({0.5|0.25|0.9}) WITHIN GROUP (ORDER BY {number}{|| DESC})',
    'percentile_cont({0.5|0.1}) WITHIN GROUP (ORDER BY {number})',
  ]);
  const number = expression(scope.random.pick(['small', 'integer', 'decimal'] as const), scope, 1);
  const edges = scope.random.pick(['', ', 0, 2, 10']);
  const binned = scope.random.chance(0.25) ? shorthand(sql`binned(${number}${edges})`, number) : number;
  return sql`${expanded(form, scope, () => binned)}${filterOf(scope, 1)}`;
};

/** PostgreSQL itself shows a constant expression of a grouping set as NULL in some places only. A position is safe. */
const groupingOf = ({ random }: Draw, keys: readonly Sql[]): Part => {
  const all = list(keys);
  const isSafe = keys.every((key) => readsColumn(key) || /^\d$/.test(textsOf(key).scs));
  if (!isSafe || random.chance(0.8)) return optional(sql` GROUP BY ${all}`);
  const sets = [
    sql`ROLLUP (${all})`,
    sql`CUBE (${all})`,
    sql`GROUPING SETS (${list(keys.map((key) => sql`(${key})`))}, ())`,
  ];
  return optional(sql` GROUP BY ${random.pick(sets)}`);
};

/** Functions of a whole peer group, whose results don't depend on the order of tied rows. */
const cellWindow = (scope: Scope): Sql => {
  const { pick, chance } = scope.random;
  const plain = { ...scope, nesting: scope.columns.length > 0 ? 0.3 : 1 };
  const partition = optional(chance(0.3) && sql`PARTITION BY ${someValue(plain, 0).sql} `);
  const order = optional(chance(0.7) && sql`ORDER BY ${sortKey(someKey(plain, 0).sql, scope)}`);
  const call = pick([
    'rank()',
    'dense_rank()',
    'count(*)',
    sql`sum(${expression('integer', plain, 0)})`,
    sql`sum(${expression('integer', { ...plain, nesting: 1 }, 0)})`,
  ]);
  return sql`${call} OVER (${partition}${order})`;
};

const named = (draw: Draw, values: readonly Column[], around: (targets: Sql) => Sql): Result => {
  const columns = values.map((value) => ({ ...value, name: draw.name('a') }));
  return { select: ofKind('result', around(list(columns.map((one) => sql`${one.sql} AS ${one.name}`)))), columns };
};

/** An item's key, and some columns that it decides. */
const dependentColumns = ({ random }: Draw, { columns }: Scope): { key: Sql; shown: Column[] } | undefined => {
  const textOf = (column: Column): string => textsOf(column.sql).scs;
  const shelf = columns.find((column) => textOf(column).endsWith('.shelf'));
  const own = shelf && columns.filter((column) => textOf(column).split('.')[0] === textOf(shelf).split('.')[0]);
  return own && { key: own[0]!.sql, shown: own.filter(() => random.chance(0.5)) };
};

const aggregation = (draw: Draw, depth: number, isLast = false): Result => {
  const { random } = draw;
  const { int, pick, chance } = random;
  const { rows, scope, rest } = someBody(draw, depth);
  const isByPlace = chance(0.3);
  const keys = times(pick([0, 0, 1, 1, 1, 2]), () => {
    const texts = scope.columns.filter(({ type }) => type === 'text');
    if (draw.purpose === 'join' && texts.length > 0 && chance(0.6)) return { ...pick(texts), values: undefined };
    const key = (isByPlace ? someValue : someKey)(
      { ...scope, nesting: 0 },
      2,
      chance(0.2) ? SEARCHED_TYPES : KEY_TYPES,
    );
    return { ...key, values: undefined };
  });
  const dependent = dependentColumns(draw, scope);
  if (dependent && chance(0.3))
    return named(
      draw,
      [...dependent.shown, { type: 'integer', sql: measure(scope, rows, true) }],
      (all) => sql`SELECT ${all}${rest} GROUP BY ${dependent.key}`,
    );
  if (keys.length > 0 && chance(0.04)) return named(draw, keys, (all) => sql`SELECT DISTINCT ${all}${rest}`);
  const cells: Scope = {
    random,
    columns: keys.filter((key) => readsColumn(key.sql)),
    isPublic: true,
    nesting: 0.7,
    nested: (type) => (type === 'integer' ? measure(scope, rows, true) : undefined),
  };
  const measures = times(int(1, 3), (): Column => {
    if (chance(0.03)) return { type: 'approximate', sql: sampleMean(scope) };
    if (chance(0.3)) return { type: 'approximate', sql: measure(scope, rows, false) };
    return { type: 'integer', sql: chance(0.8) ? measure(scope, rows, true) : expression('integer', cells, 1) };
  });
  // Without a key or an aggregate, the SELECT would show single rows.
  if (keys.length === 0 && !measures.some((one) => textsOf(one.sql).oracle.includes('count(*) > 0')))
    measures.push({ type: 'integer', sql: measure(scope, rows, true) });
  if (keys.length > 0 && chance(0.15)) measures.push({ type: 'integer', sql: cellWindow(cells) });
  if (cells.columns.length > 0 && chance(0.05))
    measures.push({ type: 'integer', sql: sql`grouping(${pick(cells.columns).sql})` });
  if (cells.columns.length > 0 && chance(0.1)) {
    const running = sql`sum(${measure(scope, rows, true)}) OVER (ORDER BY ${sortKey(cells.columns[0]!.sql, scope)})`;
    measures.push({ type: 'integer', sql: running });
  }
  const groupBy =
    keys.length > 0
      ? groupingOf(
          draw,
          keys.map((key, i) => (isByPlace ? sql`${String(i + 1)}` : key.sql)),
        )
      : '';
  const having = optional(
    chance(0.12) &&
      sql` HAVING ${measure(scope, rows, true)} ${pick(['>', '<=', '<>'])} ${expression('integer', cells, 0)}`,
  );
  const percentiles = optional(isLast && chance(0.12) && sql`, ${percentile(scope)} AS p1`);
  return named(draw, [...keys, ...measures], (all) => sql`SELECT ${all}${percentiles}${rest}${groupBy}${having}`);
};

/** Windows over the rows of all people, which DISTINCT or an outer GROUP BY merges. */
const sharedWindows = (draw: Draw, depth: number): Result => {
  const { random } = draw;
  const { pick, chance } = random;
  const { rows, scope: rowScope, rest } = someBody(draw, depth);
  const scope = { ...rowScope, nesting: 0 };
  const key = someKey(scope, 1, [...KEY_TYPES, 'date', 'integer']);
  // With constant keys alone, a window over nobody would give one suppressed row.
  const listed = scope.columns.filter(({ type }) => KEY_TYPES.includes(type));
  const other = listed.length > 0 ? pick(listed) : { type: 'boolean' as const, sql: sql`(${rows.person} IS NULL)` };
  const frame = optional(
    chance(0.2) && pick([' GROUPS 1 PRECEDING', ' RANGE BETWEEN CURRENT ROW AND UNBOUNDED FOLLOWING']),
  );
  const order = sql`ORDER BY ${sortKey(key.sql, scope)}${frame}`;
  const over = pick([order, order, sql`PARTITION BY ${key.sql}`, sql`PARTITION BY ${other.sql} ${order}`, '']);
  const number = expression('integer', scope, 1);
  const window = pick([
    sql`count(*)${filterOf(scope, 1)} OVER (${over})`,
    sql`count(${number}) OVER (${over})`,
    differing('total', sql`sum(${number}) OVER (${over})`),
    sql`avg(${number}) OVER (${over})`,
    sql`cume_dist() OVER (${over})`,
  ]);
  const values: Column[] = [key, other, { type: 'approximate', sql: window }];
  const inner = sql`SELECT DISTINCT ${key.sql} AS ak, ${other.sql} AS aj, ${window} AS aw${rest}`;
  if (chance(0.6))
    return { select: inner, columns: values.map(({ type }, i) => ({ type, name: ['ak', 'aj', 'aw'][i]! })) };
  const windows = sql`SELECT ${key.sql} AS k, ${other.sql} AS j, ${window} AS w${rest}`;
  const outer = [
    { ...key, sql: sql`k` },
    { ...other, sql: sql`j` },
    { ...values[2]!, sql: sql`${pick(['min', 'max', 'avg'])}(w)` },
  ];
  return named(draw, outer, (all) => sql`SELECT ${all} FROM (${windows}) windows GROUP BY k, j`);
};

const publicScope = ({ random }: Draw, ...results: (readonly [string, Result])[]): Scope => ({
  random,
  isPublic: true,
  columns: results.flatMap(([alias, { columns }]) =>
    columns.map(({ name, type }) => ({ type, sql: sql`${alias}.${name}` })),
  ),
});

const sourceOf = (draw: Draw, { select }: Result): Part => {
  if (draw.random.chance(0.6)) return sql`(${select})`;
  const name = draw.name('w');
  draw.withItems.push({ name, select });
  return name;
};

/** A SELECT over one result, or over a join of two. */
const overResults = (draw: Draw, depth: number): Result => {
  const { int, pick, chance } = draw.random;
  const results = times(pick([1, 1, 2]), () => [draw.name('r'), someResult(draw, depth - 1)] as const);
  const scope = publicScope(draw, ...results);
  const [first, second] = results.map(([alias, result]) => sql`${sourceOf(draw, result)} ${alias}`);
  const from = second
    ? sql`${first!} ${pick(['JOIN', 'LEFT JOIN', 'RIGHT JOIN'])} ${second} ON ${expression('boolean', scope, 1)}`
    : first!;
  const where = optional(chance(0.3) && sql` WHERE ${expression('boolean', scope, 1)}`);
  if (chance(0.25)) {
    const totals = [sql`count(*)`, sql`${pick(['sum', 'max', 'min'])}(${expression('integer', scope, 1)})`];
    return named(
      draw,
      totals.map((one) => ({ type: 'integer', sql: one })),
      (all) => sql`SELECT ${all} FROM ${from}${where}`,
    );
  }
  const values = [
    pick(scope.columns),
    ...times(int(0, 2), () => (chance(0.5) ? pick(scope.columns) : someValue(scope, 1))),
  ];
  if (chance(0.25)) values.push({ type: 'integer', sql: cellWindow(scope) });
  return named(draw, values, (all) => sql`SELECT ${all} FROM ${from}${where}`);
};

const combinedResults = (draw: Draw, depth: number): Result => {
  const { pick } = draw.random;
  const type = pick(['label', 'integer', 'boolean'] as const);
  const [label, number] = [draw.name('a'), draw.name('a')];
  const side = (): Sql => {
    const { rows, scope, rest } = someBody(draw, depth - 1);
    return ofKind(
      'result',
      sql`SELECT ${constant(type, draw.random)} AS ${label}, ${measure(scope, rows, true)} AS ${number}${rest}`,
    );
  };
  return {
    select: ofKind('result', sql`${side()} ${pick(['UNION ALL', 'UNION', 'EXCEPT', 'INTERSECT'])} ${side()}`),
    columns: [
      { name: label, type },
      { name: number, type: 'integer' },
    ],
  };
};

const someResult = (draw: Draw, depth: number, isLast = false): Result => {
  const rare = [sharedWindows, ...(depth > 0 ? [overResults, overResults, combinedResults] : [])];
  return draw.random.chance(depth > 0 ? 0.2 : 0.05)
    ? draw.random.pick(rare)(draw, depth)
    : aggregation(draw, depth, isLast);
};

/** A report may order its rows by all columns, so that LIMIT has one right answer. */
export const someReport = (draw: Draw, depth: number): Sql => {
  const { random } = draw;
  const { select, columns } = someResult(draw, depth, true);
  if (random.chance(0.8) || columns.some(({ type }) => type === 'approximate')) return select;
  const scope = { random, columns: [] };
  const keys = (random.chance(0.5) ? columns : columns.toReversed()).map(
    ({ name }, i) => sql`${i > 0 ? ', ' : ''}${sortKey(name, scope)}`,
  );
  const limit = optional(random.pick(['', ' LIMIT 2', ' LIMIT 3 OFFSET 1', ' FETCH FIRST 1 ROW ONLY']));
  return sql`${select}${optional(sql` ORDER BY ${{ parts: keys }}${limit}`)}`;
};
