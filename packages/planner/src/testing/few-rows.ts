/** Small tables, on which a test compares a lowered query with PostgreSQL's own answer. */
import { expect } from 'vitest';
import { linkedName, tablesOf, waysFrom } from '@scs/protocol/sql';
import { withTableFile } from '@scs/client/internal/tables/table-file.ts';
import { valuesOf } from '../algebra/facts.ts';
import { INSTANT, isDay, isInterval, type Value } from '../algebra/value.ts';
import { isTimed } from '../lower/timestamps.ts';
import { parseStatements } from '../parse/parse.ts';
import { planReport } from '../plan-report.ts';
import { contextOf } from '../plan-statement.ts';
import { loadPostgres } from '../postgres/postgres.ts';
import { planQuery } from '../split/query.ts';
import { expressionSql, relationSql } from './as-sql.ts';

export const postgres = await loadPostgres();
export const catalogue = withTableFile(
  `table: sale
columns:
  i: { type: integer, range: [1, 8], nullable: false }
  n: { type: integer, unit: cents }
  x: { type: decimal, places: 2 }
  size: [1, 2, 3]
  kind: [tea, milk, ice]
  grade: ['9', '10']
  code: text
  paid: boolean
  day: date
  at: timestamp
  bill: key
  email: { identifier: email }
---
table: person
joins: [sale]
rows: one-per-subject
columns: { age: { type: integer, range: [0, 100], unit: years } }
---
table: invoice
joins: [sale, person]
key: bill
columns: { bill: key, total: integer }
---
table: contact
columns: { email: { identifier: email, joins: [sale] }, wave: [1, 2, 3], cost: integer }
---
table: land
rows: without-people
key: l
columns: { l: integer, region: [north, south] }
---
table: ward
rows: without-people
key: w
links: { l: land }
columns: { w: integer, l: integer, beds: integer, name: [eye, ear, skin] }
---
table: tag
rows: without-people
key: [w, t]
links: { w: { table: ward, maxMatches: 3 }, t: land }
columns: { w: integer, t: integer }
---
table: stay
key: s
links: { w: ward, home: land }
columns: { s: integer, w: integer, home: integer, nights: integer }`,
  'tables.yaml',
  'CatalogueInvalid',
);

export const ROWS = `WITH sale(subject, i, n, x, size, kind, grade, code, paid, day, at, bill) AS MATERIALIZED (VALUES
  (1, 1::bigint, 7::bigint, 2.5, 1::bigint, 'tea', '9', 'E11.9', true, date '2024-01-31', timestamp '2024-03-31 10:20:30.75', 'a'),
  (1, 2, -7, -2.5, 2, 'milk', '10', ' e_1 ', false, '2024-02-29', '2024-02-29 00:00', 'a'),
  (1, 3, 7, 3.5, 2, 'tea', '9', '12', true, '2023-12-31', '2023-10-31 23:59:59.5', 'b'),
  (1, 4, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
  (2, 5, 0, 0, 3, 'ice', '10', '1.5', false, '2024-03-01', '2021-03-01 12:00', 'c'),
  (2, 6, 155, 0.25, 1, 'milk', '9', '', true, '2024-01-01', '2026-01-15 06:00', 'd'),
  (3, 7, 2, 2, 3, 'tea', '10', 'E_1', false, '2024-02-01', '2024-01-01 01:00', 'e')),
person(subject, age) AS (VALUES (1, 7::bigint), (2, NULL), (4, 60)),
invoice(subject, bill, total) AS (VALUES (1, 'a', 7::bigint), (1, 'f', 3), (2, 'c', NULL), (2, 'd', 200), (5, 'g', 1)),
contact(subject, wave, cost) AS (VALUES (1, 1::bigint, 5::bigint), (1, 1, 6), (1, 2, -30), (2, 3, NULL), (4, 2, 100)),
land(l, region) AS (VALUES (1::bigint, 'north'), (2, 'south'), (3, NULL)),
ward(w, l, beds, name) AS (VALUES (1::bigint, 2::bigint, 5::bigint, 'eye'), (2, 1, NULL, 'ear'), (3, 9, 2, 'skin')),
tag(w, t) AS (VALUES (1::bigint, 1::bigint), (1, 2), (1, 3), (2, 2)),
stay(subject, s, w, home, nights) AS (VALUES (1, 1::bigint, 1::bigint, 2::bigint, 5::bigint), (1, 2, 2, 2, 1), (1, 3, 1, 1, 9),
  (2, 4, 3, NULL, 2), (2, 5, 9, 1, 3), (3, 6, NULL, 3, NULL))`;

const inDays = (time: string): string => `extract(epoch FROM ${time}) / 86400`;
const inMicros = (time: string): string => `extract(epoch FROM ${time}) * 1000000`;

/** Looks up a column such as w>l>region, starting from the current row of the table `from`. */
const linkedSql = (from: string, name: string, row = from): string => {
  if (!name.includes('>')) return name ? `${row}.${name}` : 'true';
  const tables = tablesOf(catalogue);
  const step = waysFrom(
    tables.find((table) => table.name === from)!,
    tables,
  )
    .flat()
    .find((one) => name.startsWith(linkedName([one])))!;
  const { table, key, columns, place = 1 } = step;
  const next = `${row}_`;
  return `(SELECT ${linkedSql(table, name.slice(linkedName([step]).length), next)} FROM ${table} ${next}
    WHERE ${key[0]} = ${row}.${columns[0]} ORDER BY ${next} OFFSET ${place - 1} LIMIT 1)`;
};

export const stored = (table?: string, columns: readonly string[] = []): string => {
  if (table === 'stay')
    return `SELECT subject, ${columns.map((name) => `${linkedSql(table, name)} AS "${name}"`).join()} FROM stay`;
  if (table === undefined) return 'SELECT generate_series(1, 5) AS subject';
  if (table !== 'sale') return `TABLE ${table}`;
  return `SELECT subject, i, n, x, size, kind, grade, code, paid, bill, (${inDays('day')})::bigint AS day, (${inMicros('at')})::bigint AS at FROM sale`;
};

/** Lowers a query whose rows belong to single people. Throws Refusal. */
export const lowered = (text: string, tables = tablesOf(catalogue)) => {
  const parsed = parseStatements(text, postgres)[0]!;
  const context = contextOf(parsed, { postgres, tables }, {});
  const query = planQuery(parsed.select, context);
  if (query.kind !== 'private') throw new Error('the query aggregates across people');
  return { ...query, values: query.columns.map(({ value }) => value), warnings: context.warnings };
};
export const planned = (text: string) => planReport({ text, name: 'it' }, catalogue, postgres).statements[0]!;
export const refusal = (code: string, advice = '') =>
  expect.objectContaining({ code, message: expect.stringContaining(advice) });
/** Checks the code, a part of the reason, and the place, which `^` marks in the text. */
export const expectRefusal = (
  marked: string,
  code: string,
  reason = '',
  plan: (text: string) => unknown = planned,
): void =>
  expect(() => plan(marked.replace('^', ''))).toThrow(
    expect.objectContaining({
      code,
      reason: expect.stringContaining(reason),
      ...(marked.includes('^') && { position: marked.indexOf('^') }),
    }),
  );
export const repeated = (length: number, at: (i: number) => string | number, separator = ', '): string =>
  Array.from({ length }, (_, i) => at(i)).join(separator);
/** The cases of a table in which each line is one text of SQL. */
export const lines = (text: string): string[] => text.trim().split(/\n\s*/);

const typeName = ({ type, hasZone }: Value): string => {
  if (type === INSTANT && hasZone) return 'timestamptz';
  return type === 'subject' ? 'integer' : type === 'key' || type === 'unknown' ? 'text' : type;
};
const inPlanUnits = (value: Value, name: string): string => {
  if (isTimed(value)) return inMicros(name);
  return isDay(value.type) || isInterval(value.type) ? inDays(name) : name;
};

/** Compares rows, types and the planner's sets of possible values with PostgreSQL's `meant`. */
export const expectMeaning = (text: string, meant = text): void => {
  const { relation, values } = lowered(text);
  const sets = values.map(({ expression }) => valuesOf(expression, relation.facts));
  const pointOf = (cell: string | null, i: number) => {
    if (cell === null || values[i]!.type === 'subject' || /text|key/.test(sets[i]!.type)) return cell;
    return sets[i]!.type === 'boolean' ? cell === 't' : Number(Number(cell).toFixed(9)) + 0;
  };
  const answer = (cells: readonly string[], types: readonly string[], from: string) => {
    const { rows, fields } = postgres.query(
      `${ROWS} SELECT ${[...cells, ...types].join()} FROM ${from} ORDER BY ${cells.map((_, i) => i + 1).join()}`,
    );
    return {
      rows: rows.map((row) => row.slice(0, cells.length).map(pointOf)),
      types: fields.slice(cells.length).map(({ type }) => type),
    };
  };
  const names = values.map((_, i) => `c${i}`);
  const truth = answer(
    values.map((value, i) => inPlanUnits(value, names[i]!)),
    names,
    `(${meant}) q(${names.join()})`,
  );
  const cells = values.map(({ expression, type }) => {
    const sql = expressionSql(expression, relation.facts);
    return type === 'subject' ? `CASE WHEN ${sql} THEN subject END` : sql;
  });
  expect(truth.rows).not.toEqual([]);
  expect(
    answer(
      cells,
      values.map((value) => `NULL::${typeName(value)}`),
      `(${relationSql(relation, stored)})`,
    ),
  ).toEqual(truth);
  for (const [i, { nullable, points, low, high }] of sets.entries()) {
    if (values[i]!.type === 'subject') continue;
    const isPossible = (point: ReturnType<typeof pointOf>): boolean =>
      point === null
        ? nullable
        : (points?.includes(point) ?? (typeof point !== 'number' || (low <= point && point <= high)));
    expect(
      truth.rows.map((row) => row[i] ?? null).filter((point) => !isPossible(point)),
      `unforeseen values of column ${i + 1}`,
    ).toEqual([]);
  }
};
