/** Draws the items of FROM: tables, subqueries, and every join of them. */
import { totalOrder } from './aggregates.ts';
import { differing, shorthand } from './differences.ts';
import type { Draw, Query, Rows } from './draw.ts';
import { constant, expression, literal, someValue, VALUE_TYPES, type Column } from './expressions.ts';
import { MODELS, predictionOf } from './givens.ts';
import { list, ofKind, optional, sql, textsOf, type Part, type Sql } from './sql.ts';
import { columnsOf, crossCondition, scopeOf, someConditions, whereOf } from './subqueries.ts';

const table = (draw: Draw): Rows => {
  const { name, subject, isOnePerSubject, columns } = draw.table();
  const alias = draw.name(name.split('.')[1]![0]!);
  const isAcross = draw.personName === 'email';
  const person = sql`${alias}.${isAcross ? 'email' : subject!}`;
  // Free text and single decimals stay in their Vault, so most joins of them are refused.
  // A join searches no days before 1990.
  const isRead = ({ type, values }: Column): boolean =>
    !isAcross || (!values?.includes('1970-01-01') && (!/text|decimal|declared/.test(type) || draw.random.chance(0.3)));
  const numbered = 'n' in columns ? [sql`${alias}.n`] : undefined;
  const { pick, chance } = draw.random;
  const written = chance(0.3) ? name : name.split('.')[1]!;
  const vault = draw.vault && name.startsWith('shop') ? draw.vault : undefined;
  const withEvents = isAcross && chance(0.1) ? shorthand(`${written}(events => 8)`, written) : written;
  const chosen = shorthand(`${written}(vaults => '${vault}')`, `(SELECT * FROM ${written} WHERE vault = '${vault}')`);
  const hasSite = /report|join/.test(draw.purpose) && chance(0.08);
  const sites: Column[] = hasSite
    ? [{ type: 'label', sql: sql`${alias}.vault`, values: draw.world.vaults.slice(0, -1) }]
    : [];
  // Without twins, a company's own numbers stand for its people.
  const numbers: Column[] =
    isAcross && !draw.world.hasTwins && chance(0.3) ? [{ type: 'person', sql: sql`${alias}.${subject!}` }] : [];
  const model = pick(Object.keys(MODELS));
  const score = shorthand(`score(${model}, ${alias})`, predictionOf(model, alias));
  const scores: Column[] = name === 'shop.person' && chance(0.5) ? [{ type: 'approximate', sql: score }] : [];
  return {
    from: sql`${vault ? chosen : withEvents} ${alias}`,
    ties: [],
    person,
    hasPlainPerson: isAcross || subject === 'subject',
    columns: [
      { sql: person, type: 'person' },
      ...columnsOf(draw, name, alias).filter(isRead),
      ...sites,
      ...numbers,
      ...scores,
    ],
    order: isOnePerSubject && !(isAcross && draw.world.hasTwins) ? [] : numbered,
  };
};

const rowsOfQuery = (draw: Draw, { columns, order }: Query, source: Part): Rows => {
  const alias = draw.name('q');
  const person = sql`${alias}.${draw.personName}`;
  return {
    from: sql`${source} ${alias}`,
    ties: [],
    person,
    hasPlainPerson: true,
    columns: [{ sql: person, type: 'person' }, ...columns.map((one) => ({ ...one, sql: sql`${alias}.${one.name}` }))],
    order: order?.map((name) => sql`${alias}.${name}`),
  };
};

/** A subquery in place, in the statement's WITH, or in a WITH of its own. An item of WITH may be read again. */
const derived = (draw: Draw, depth: number): Rows => {
  const { pick, chance } = draw.random;
  const earlier = draw.withItems.filter(({ query }) => query);
  if (earlier.length > 0 && chance(0.4)) {
    const { name, query } = pick(earlier);
    return rowsOfQuery(draw, query!, name);
  }
  const query = draw.query(depth);
  if (chance(0.65)) return rowsOfQuery(draw, query, sql`(${query.select})`);
  const name = draw.name('w');
  if (chance(0.2)) return rowsOfQuery(draw, query, sql`(WITH ${name} AS (${query.select}) SELECT * FROM ${name})`);
  draw.withItems.push({ name, select: query.select, query });
  return rowsOfQuery(draw, query, name);
};

const onClause = (tie: Sql, further: readonly Sql[]): Sql => ({
  parts: [' ON ', tie, ...further.map((one) => optional(sql` AND ${one}`))],
});

const joinOfPeople = (draw: Draw, left: Rows, depth: number): Rows => {
  const { random, personName } = draw;
  const { pick, chance } = random;
  const isNested = depth > 0 && chance(0.1);
  const right = isNested ? joinOfPeople(draw, table(draw), 0) : chance(0.55) ? derived(draw, depth) : table(draw);
  const columns = [...left.columns, ...right.columns];
  const further = [
    ...(chance(0.35) ? crossCondition(random, left.columns, right.columns) : []),
    ...someConditions({ random, columns: pick([columns, left.columns, right.columns]) }, 0.35, 1),
  ];
  const tie = sql`${left.person} = ${right.person}`;
  const order = left.order && right.order && [...left.order, ...right.order];
  const joined = { columns, order, person: left.person, hasPlainPerson: false, ties: [...left.ties, ...right.ties] };
  if (joined.ties.length > 0 || chance(0.1))
    return { ...joined, from: sql`${left.from}, ${right.from}`, ties: [...joined.ties, tie, ...further] };

  const kind = pick(['JOIN', 'JOIN', 'JOIN', 'LEFT JOIN', 'LEFT JOIN', 'LEFT JOIN', 'RIGHT JOIN', 'FULL JOIN']);
  const isUsing = left.hasPlainPerson && right.hasPlainPerson && chance(0.5);
  const isPlain = kind === 'FULL JOIN' && chance(0.9);
  const sharesKey = [left, right].every(
    (side) => side.columns.filter(({ sql: one }) => textsOf(one).scs.endsWith('.visit')).length === 1,
  );
  const match = isUsing
    ? ` USING (${personName}${sharesKey && chance(0.5) ? ', visit' : ''})`
    : onClause(tie, isPlain ? [] : further);
  const either = sql`coalesce(${left.person}, ${right.person})`;
  return {
    ...joined,
    from: sql`${left.from} ${kind} ${isNested ? sql`(${right.from})` : right.from}${match}`,
    person: { 'RIGHT JOIN': right.person, 'FULL JOIN': either }[kind] ?? left.person,
    hasPlainPerson: isUsing,
  };
};

/** The left side with more columns. `order` has the further keys that tell its rows apart. */
const extended = (left: Rows, join: Sql, columns: readonly Column[], order: readonly Sql[] = []): Rows => ({
  ...left,
  from: sql`${left.from} ${join}`,
  columns: [...left.columns, ...columns],
  order: left.order && [...left.order, ...order],
});

const innerOrLeft = ({ random }: Draw): string => random.pick(['JOIN', 'LEFT JOIN']);

type Join = (draw: Draw, left: Rows, depth: number) => Rows | undefined;

const joinOfConstants: Join = (draw, left) => {
  const { random } = draw;
  const alias = draw.name('l');
  const types = [random.pick(VALUE_TYPES), random.pick(VALUE_TYPES)];
  const columns = types.map((type, i): Column => ({ type, sql: sql`${alias}.v${String(i)}` }));
  const cells = (): string => types.map((type) => constant(type, random)).join(', ');
  const keys = left.columns.filter(({ type, values }) => values && !/^(key|declared|boolean)$/.test(type));
  if (keys.length === 0 || random.chance(0.2))
    return extended(left, sql`CROSS JOIN (SELECT ${cells()}) ${alias} (v0, v1)`, columns);
  const key = random.pick(keys);
  const typed = (value: string): string =>
    `${/date|timestamp/.test(key.type) ? `${key.type} ` : ''}${literal(value, key.type)}`;
  const chosen = key.values!.filter((_, i) => i === 0 || random.chance(0.5)).map(typed);
  let source: Part = sql`(VALUES ${list([...chosen, ...(random.chance(0.2) ? ['NULL'] : [])].map((one) => sql`(${one}, ${cells()})`))})`;
  if (random.chance(0.3)) {
    const name = draw.name('w');
    draw.withItems.push({ name, select: sql`SELECT * FROM ${source} v` });
    source = name;
  }
  const further = someConditions({ random, columns: [...left.columns, ...columns] }, 0.25, 1);
  const join = sql`${innerOrLeft(draw)} ${source} ${alias} (k, v0, v1)${onClause(sql`${alias}.k = ${key.sql}`, further)}`;
  return extended(left, join, [...columns, { ...key, sql: sql`${alias}.k` }]);
};

const joinOfCodes: Join = (draw, left) => {
  const keys = left.columns.filter(({ type }) => type === 'text' || type === 'label');
  if (keys.length === 0) return undefined;
  const alias = draw.name('l');
  const types = { weight: 'decimal', since: 'date', flag: 'boolean', k: 'label' } as const;
  const columns = Object.entries(types).map(([name, type]): Column => ({ type, sql: sql`${alias}.${name}` }));
  return extended(
    left,
    sql`${innerOrLeft(draw)} codes ${alias} ON ${alias}.k = ${draw.random.pick(keys).sql}`,
    columns,
  );
};

/** Across Vaults, joins a second table of the shop on the shop's own number for the person. */
const joinOfOwnTable: Join = (draw, left) => {
  const [, number] = left.columns.filter(({ type }) => type === 'person');
  if (
    draw.purpose !== 'join' ||
    !number ||
    !/^[pvle]\d+\.(?!email|viewer_of)/.test(textsOf(number.sql).scs) ||
    textsOf(left.from).scs.includes('viewer')
  )
    return undefined;
  const { name, subject, columns } = draw.random.pick(draw.world.tables.slice(0, 3));
  const alias = draw.name('o');
  const join = sql`${innerOrLeft(draw)} ${name} ${alias} ON ${alias}.${subject!} = ${number.sql}`;
  const read = columnsOf(draw, name, alias).filter(({ type }) => /boolean|label|small|integer/.test(type));
  return extended(left, join, read, 'n' in columns ? [sql`${alias}.n`] : []);
};

const joinOfSeries: Join = (draw, left) => {
  const alias = draw.name('g');
  const numbers = left.columns.filter(({ type }) => type === 'integer' || type === 'small');
  if (numbers.length === 0) return undefined;
  const number = expression('integer', { random: draw.random, columns: numbers }, draw.random.int(0, 1));
  const join = sql`${innerOrLeft(draw)} generate_series(0, 3) ${alias} (k) ON ${alias}.k = ${number}`;
  return extended(left, join, [{ type: 'small', sql: sql`${alias}.k` }]);
};

const joinOfItems: Join = (draw, left) => {
  const { random } = draw;
  const links = left.columns.filter(({ type }) => type === 'link');
  if (links.length === 0) return undefined;
  const name = random.chance(0.7) ? 'shop.item' : 'shop.tag';
  const alias = draw.name('i');
  const columns = columnsOf(draw, name, alias);
  const filtered = sql`(SELECT * FROM ${name} ${alias}${whereOf([], someConditions({ random, columns }, 1, 1))})`;
  const further = someConditions({ random, columns: [...left.columns, ...columns] }, 0.3, 1);
  const on = onClause(sql`${alias}.item = ${random.pick(links).sql}`, further);
  const join = sql`${innerOrLeft(draw)} ${random.chance(0.2) ? filtered : name} ${alias}${on}`;
  return extended(left, join, columns, name === 'shop.tag' ? [sql`${alias}.tag`] : []);
};

/** Joins each row with a count across people, which a preliminary Task finds. */
const joinOfResult: Join = (draw, left) => {
  const { random } = draw;
  if (draw.purpose === 'audience' || draw.purpose === 'fit') return undefined;
  const inner = table(draw);
  const alias = draw.name('r');
  const columns: Column[] = [{ type: 'integer', sql: sql`${alias}.total` }];
  const [own, other] = [inner, left].map((rows) => rows.columns.filter(({ type }) => type === 'label'));
  if (own!.length === 0 || other!.length === 0 || random.chance(0.4))
    return extended(
      left,
      sql`CROSS JOIN (SELECT ${differing('suppressed', 'count(*)')} AS total FROM ${inner.from}) ${alias}`,
      columns,
    );
  const counts = sql`(SELECT ${random.pick(own!).sql} AS k, count(*) AS total FROM ${inner.from} GROUP BY 1)`;
  return extended(
    left,
    sql`${innerOrLeft(draw)} ${counts} ${alias} ON ${alias}.k = ${random.pick(other!).sql}`,
    columns,
  );
};

const lateralJoin: Join = (draw, left, depth) => {
  const inner = table(draw);
  if (!inner.order || (draw.personName === 'subject' && draw.random.chance(0.97))) return undefined;
  const alias = draw.name('f');
  const scope = scopeOf(draw, inner, depth);
  const values = [someValue(scope, 1), someValue(scope, 1)];
  const further = [...crossCondition(draw.random, inner.columns, left.columns), ...someConditions(scope, 0.3, 1)];
  const where = whereOf([sql`${inner.person} = ${left.person}`], further);
  const targets = list(values.map((value, i) => sql`${value.sql} AS v${String(i)}`));
  const first = sql`(SELECT ${targets} FROM ${inner.from}${where} ORDER BY ${totalOrder(scope, inner.order, 0)} LIMIT 1)`;
  const columns = values.map((value, i) => ({ ...value, sql: sql`${alias}.v${String(i)}` }));
  return extended(left, sql`${innerOrLeft(draw)} LATERAL ${first} ${alias} ON true`, columns);
};

const JOINS: readonly Join[] = [
  ...Array.from({ length: 9 }, () => joinOfPeople),
  ...Array.from({ length: 4 }, () => joinOfItems),
  joinOfConstants,
  joinOfConstants,
  lateralJoin,
  lateralJoin,
  joinOfCodes,
  joinOfOwnTable,
  joinOfOwnTable,
  joinOfOwnTable,
  joinOfSeries,
  joinOfResult,
];

export const someRows = (draw: Draw, depth: number): Rows => {
  const { pick, chance } = draw.random;
  let rows = depth > 0 && chance(0.4) ? derived(draw, depth - 1) : table(draw);
  const count = depth > 0 ? pick([0, 0, 1, 1, 1, 2]) : pick([0, 0, 0, 0, 0, 1]);
  if (depth > 0 && draw.purpose === 'join' && count === 0) rows = joinOfPeople(draw, rows, depth - 1);
  for (let i = 0; i < count; i++) {
    const left = { ...rows, from: ofKind('rows', rows.from) };
    // After a comma, an ON can't see the tables before it.
    const join = left.ties.length > 0 ? joinOfPeople : pick(JOINS);
    rows = (depth > 0 || join !== joinOfPeople ? join(draw, left, depth - 1) : undefined) ?? rows;
  }
  return { ...rows, from: ofKind('rows', rows.from) };
};
