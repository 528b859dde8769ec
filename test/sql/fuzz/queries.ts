/** Draws a SELECT within one person: a projection, windows, GROUP BY, DISTINCT or a set operation. */
import { personAggregate, personWindow, totalOrder } from './aggregates.ts';
import type { Draw, Query, Rows } from './draw.ts';
import { expression, someKey, someValue, VALUE_TYPES, type Column, type Scope } from './expressions.ts';
import { list, ofKind, optional, sql, type Part, type Sql } from './sql.ts';
import { scopeOf, someConditions, whereOf } from './subqueries.ts';
import type { Type } from './world.ts';

export const times = <Item>(count: number, item: () => Item): Item[] => Array.from({ length: count }, item);

const CARRIED: readonly Type[] = [...VALUE_TYPES, 'key', 'link', 'declared'];
const GROUPED: readonly Type[] = ['key', 'key', 'label', 'label', 'boolean', 'small', 'date', 'text', 'integer'];

interface Body {
  readonly rows: Rows;
  readonly scope: Scope;
  /** FROM and WHERE. */
  readonly rest: Sql;
}

export const someBody = (draw: Draw, depth: number): Body => {
  const rows = draw.rows(depth);
  const scope = scopeOf(draw, rows, depth);
  const filter = { ...scope, nesting: 2 * scope.nesting! };
  return { rows, scope, rest: sql` FROM ${rows.from}${whereOf(rows.ties, someConditions(filter, 0.5))}` };
};

/** `order` has the keys that tell a person's rows apart. They are selected too. */
const selected = (
  draw: Draw,
  person: Sql,
  values: readonly Column[],
  order: readonly Sql[] | undefined,
  around: (targets: Sql) => Sql,
): Query => {
  const columns = values.map((value) => ({ ...value, name: draw.name('c') }));
  const keys = order?.map((key) => ({ sql: key, name: draw.name('o') }));
  const targets = [...columns, ...(keys ?? [])].map((one) => sql`${one.sql} AS ${one.name}`);
  return {
    select: around(list([sql`${person} AS ${draw.personName}`, ...targets])),
    columns,
    order: keys?.map(({ name }) => name),
  };
};

/** Each Vault of a join orders its own rows, and orders subjects who share an address apart. */
const withWindows = (draw: Draw, scope: Scope, person: Sql, order: Rows['order']): Scope => {
  if (draw.personName === 'email' && draw.world.hasTwins) return scope;
  const plain = { ...scope, nesting: scope.columns.length > 0 ? scope.nesting! / 2 : 1 };
  const nested: Scope['nested'] = (type, depth) =>
    type === 'approximate' ? undefined : personWindow(type, plain, person, order, Math.min(depth, 1));
  return { ...scope, nesting: 0.5, nested };
};

const windowValue = (scope: Scope): Column => {
  const type = scope.random.pick(VALUE_TYPES);
  return { type, sql: expression(type, scope, scope.random.int(0, 1)) };
};

type Form = (draw: Draw, depth: number) => Query;

const projection: Form = (draw, depth) => {
  const { int, chance } = draw.random;
  const { rows, scope, rest } = someBody(draw, depth);
  const values = times(int(1, 3), () => someValue(scope, 2, CARRIED));
  const windows = withWindows(draw, scope, rows.person, rows.order);
  if (chance(0.5)) values.push(...times(int(1, 2), () => windowValue(windows)));
  const order = rows.order?.length === 0 || chance(0.5) ? rows.order : undefined;
  if (chance(0.1) && rows.order && !(draw.personName === 'email' && draw.world.hasTwins)) {
    const window = sql` WINDOW byperson AS (PARTITION BY ${rows.person}), ordered AS (byperson ORDER BY ${totalOrder({ ...scope, nesting: 0 }, rows.order, 0)})`;
    const named: Column[] = ['count(*) OVER byperson', 'row_number() OVER ordered'].map((call) => ({
      type: 'integer',
      sql: sql`${call}`,
    }));
    return selected(draw, rows.person, [...values, ...named], order, (all) => sql`SELECT ${all}${rest}${window}`);
  }
  if (!order && chance(0.15))
    return selected(draw, rows.person, values, order, (all) => sql`SELECT DISTINCT ${all}${rest}`);
  return selected(draw, rows.person, values, order, (all) => sql`SELECT ${all}${rest}`);
};

/** The scope after GROUP BY, which has the keys and any aggregate of the rows. */
export const groupedScope = (rows: Scope, keys: readonly Column[]): Scope => ({
  random: rows.random,
  columns: keys,
  nesting: 0.6,
  nested: (type, depth) => (type === 'approximate' ? undefined : personAggregate(type, rows, Math.min(depth + 1, 1))),
});

const grouping = (draw: Draw, depth: number, keyCount = draw.random.pick([0, 0, 0, 1, 1, 2])): Query => {
  const { int, pick, chance } = draw.random;
  const { rows, scope, rest } = someBody(draw, depth);
  const keys = times(keyCount, () => {
    const columns = scope.columns.filter(({ type }) => GROUPED.includes(type));
    const days = columns.filter(({ type }) => type === 'date');
    if (days.length > 0 && chance(0.15))
      return {
        type: 'date' as const,
        sql: sql`date_trunc(${pick(["'week'", "'month'", "'year'"])}, ${pick(days).sql})::date`,
      };
    return columns.length > 0 && chance(0.85) ? pick(columns) : someKey({ ...scope, nesting: 0 }, 1, GROUPED);
  });
  const groups = groupedScope(scope, keys);
  const order = keys.some(({ type }) => type === 'key') ? undefined : keys.map((key) => key.sql);
  const values = [...keys, ...times(int(1, 3), () => windowValue(groups))];
  if (keys.length > 0 && chance(0.25)) values.push(windowValue(withWindows(draw, groups, rows.person, order)));
  const groupBy = sql` GROUP BY ${rows.person}${{ parts: keys.map((key) => sql`, ${key.sql}`) }}`;
  const having = optional(chance(0.25) && sql` HAVING ${expression('boolean', groups, 1)}`);
  return selected(draw, rows.person, values, order, (all) => sql`SELECT ${all}${rest}${groupBy}${having}`);
};

/** Keeps one row of each person, by DISTINCT ON or by its number. */
const firstRow: Form = (draw, depth) => {
  const { rows, scope, rest } = someBody(draw, depth);
  if (!rows.order) return grouping(draw, depth, 0);
  const values = times(draw.random.int(1, 3), () => someValue(scope, 1, CARRIED));
  const order = totalOrder({ ...scope, nesting: 0 }, rows.order, 1);
  const { person } = rows;
  return selected(draw, person, values, [], (all) =>
    draw.random.chance(0.6)
      ? sql`SELECT DISTINCT ON (${person}) ${all}${rest} ORDER BY ${person}, ${order}`
      : sql`SELECT * FROM (SELECT ${all}, row_number() OVER (PARTITION BY ${person} ORDER BY ${order}) AS place${rest}) r WHERE place = 1`,
  );
};

const setOperation: Form = (draw, depth) => {
  const { int, pick, chance } = draw.random;
  const takesColumns = chance(draw.personName === 'email' ? 0.6 : 0.05);
  const columns = times(takesColumns ? int(1, 2) : 0, () => ({
    type: pick(VALUE_TYPES),
    name: draw.name('c'),
    sql: sql``,
  }));
  const side = (): Sql => {
    const { rows, scope, rest } = someBody(draw, depth - 1);
    const targets = columns.map(({ type, name }) => sql`, ${expression(type, scope, 1)} AS ${name}`);
    return ofKind('side', sql`SELECT ${rows.person} AS ${draw.personName}${{ parts: targets }}${rest}`);
  };
  const operators = takesColumns ? ['UNION ALL', 'UNION ALL', 'UNION'] : ['UNION', 'INTERSECT', 'EXCEPT'];
  const operator = (): Part => (chance(0.05) ? pick(['UNION ALL', 'EXCEPT ALL', 'INTERSECT ALL']) : pick(operators));
  const select = ofKind(
    'side',
    sql`${side()} ${operator()} ${side()}${optional(chance(0.25) && sql` ${operator()} ${side()}`)}`,
  );
  return { select, columns, order: undefined };
};

const FORMS: readonly Form[] = [
  projection,
  projection,
  projection,
  grouping,
  grouping,
  grouping,
  firstRow,
  setOperation,
];

export const someQuery: Form = (draw, depth) => draw.random.pick(FORMS)(draw, depth);

/** A SELECT with at most one row for each person. */
export const queryOfPeople: Form = (draw, depth) =>
  draw.random.chance(0.7) ? grouping(draw, depth, 0) : firstRow(draw, depth);
