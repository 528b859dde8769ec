/** PostgreSQL runs each statement on typed rows, and its rewritten form on the stored values. */
import { afterAll, expect, test } from 'vitest';
import { withTableFile } from '@scs/client/internal/tables/table-file.ts';
import { tablesOf } from '@scs/protocol/sql';
import { planReport } from '../../plan-report.ts';
import { loadPostgres } from '../../postgres/postgres.ts';
import { as } from '../../postgres/syntax-tree.ts';
import { withDeclaredMeaning } from './statement.ts';

const TABLE = `table: sale_line
columns:
  tier: { values: [low, mid, high], sqlType: enum }
  units: { type: integer, sqlType: integer }
  net_price: { type: integer, sqlType: numeric }
  rate: { type: decimal, places: 1, sqlType: real }
  code: { values: [a, abc], sqlType: char(3) }
  paid: { type: timestamp, timeZone: Europe/Berlin }
  fruit: { values: [apple, Pear], collation: en_US.UTF-8 }
  remark: { type: text, collation: en_US.UTF-8 }
  login: { type: text, sqlType: citext }
  address: { type: text, sqlType: other }`;
const catalogue = withTableFile(TABLE, 'shop.yaml', 'CatalogueInvalid');
const postgres = await loadPostgres();
afterAll(() => void postgres.query('ROLLBACK'));
for (const sql of [
  'BEGIN',
  "SET LOCAL TimeZone = 'Europe/Berlin'",
  "CREATE TYPE tier AS ENUM ('low', 'mid', 'high')",
  'CREATE TABLE "Sale Line" (tier tier, units int, "Net Price" numeric, rate real, code char(3), paid timestamptz)',
  `INSERT INTO "Sale Line" VALUES ('mid', 1, 5, 0.1, 'a', '2025-03-30 00:59Z'), ('high', 2, 7, 2.5, 'abc', '2025-03-30 01:00Z'),
    ('low', 4, 1, 0.7, 'a', '2025-10-26 23:30Z'), (NULL, NULL, NULL, NULL, NULL, NULL)`,
  `CREATE TABLE sale_line AS SELECT tier::text, units::int8, "Net Price"::int8 AS net_price, rate::numeric, code::text, paid::timestamp FROM "Sale Line"`,
])
  postgres.query(sql);

test.each([
  "SELECT tier > 'low', tier BETWEEN 'mid' AND 'high', least(tier, 'mid'), tier::text > 'low' FROM #",
  "SELECT coalesce(tier, 'low') < 'high', CASE WHEN units > 1 THEN tier END < 'high', nullif(tier, 'mid') < 'high' FROM #",
  'SELECT min(tier), max(tier) FROM #',
  'SELECT units, rank() OVER w FROM # WINDOW w AS (ORDER BY tier DESC) ORDER BY "Sale Line".tier',
  'SELECT tier AS "Units", count(*) FROM # GROUP BY "Units" ORDER BY "Units"',
  'SELECT DISTINCT s.tier FROM # s ORDER BY s.tier LIMIT 2',
  'SELECT tier FROM # UNION SELECT tier FROM # ORDER BY 1',
  "WITH named(t) AS (SELECT * FROM (SELECT tier FROM #) s) SELECT t < 'high', (SELECT max(t) FROM named) > 'mid' FROM named",
  'SELECT "Net Price", a.tier < b.tier FROM # a JOIN (SELECT tier, "Net Price" FROM #) b USING ("Net Price") ORDER BY 1',
  'SELECT ("Net Price" + units) / 2, 3 / abs("Net Price"), units / 2 FROM #',
  'SELECT rate > 0.1, rate < 0.7, rate = 2.5, rate IN (0.1, 0.7), rate IN (0.1), round(rate), (rate + 2)::int FROM #',
  "SELECT code = 'a ', code LIKE 'a', code LIKE 'a__', code LIKE 'a%', concat(code, '.'), code || '.' FROM #",
  "SELECT paid < '2025-03-30 01:00Z', paid < '2025-03-30 03:00', paid >= to_timestamp(1743296400) FROM #",
  "SELECT paid AT TIME ZONE 'America/New_York', extract(epoch FROM paid), paid - timestamptz '2025-01-01 00:00-08' FROM #",
  "SELECT paid - lag(paid) OVER (ORDER BY paid), paid < timestamp '2025-03-30 01:00' AT TIME ZONE 'UTC' FROM #",
])('%s', (statement) => {
  const text = statement.replaceAll('#', 'public."Sale Line"');
  const { select } = withDeclaredMeaning(
    as('SelectStmt', postgres.parse(text)[0]!.stmt)!,
    tablesOf(catalogue),
    postgres,
  );
  const answerTo = (sql: string) => {
    const { fields, rows } = postgres.query(sql);
    return [fields.map(({ name }) => name), ...rows];
  };
  expect(answerTo(postgres.deparse({ SelectStmt: select }))).toEqual(answerTo(text));
});

test.each([
  ['SELECT login FROM # ORDER BY login LIMIT 1', ['ann']],
  ['SELECT DISTINCT ON (units) * FROM # ORDER BY units, login DESC', ['Cy']],
  ['SELECT DISTINCT ON (login) * FROM # ORDER BY login, rate', ['ann', 'bob', 'Cy']],
])('a citext chooses rows without its case: %s', (statement, logins) => {
  const text = statement.replace('#', '(SELECT login, units, rate FROM sale_line) s');
  const { select } = withDeclaredMeaning(
    as('SelectStmt', postgres.parse(text)[0]!.stmt)!,
    tablesOf(catalogue),
    postgres,
  );
  const stored = "VALUES ('ann', 1, 1), ('bob', 1, 2), ('Bob', 1, 3), ('Cy', 1, 4)";
  const { rows } = postgres.query(
    `WITH sale_line(login, units, rate) AS (${stored}) ${postgres.deparse({ SelectStmt: select })}`,
  );
  expect(rows.flatMap((row) => row[0])).toEqual(logins);
});

const warningsOf = (rest: string): string[] =>
  planReport({ text: `SELECT count(*) FROM ${rest}`, name: 'It' }, catalogue, postgres).statements[0]!.warnings.map(
    ({ code }) => code,
  );

test.each([
  ['ONLY sale_line', ['only-ignored']],
  ["sale_line WHERE lower(remark) < 'b'", ['ordered-by-bytes']],
  ['sale_line GROUP BY fruit ORDER BY fruit LIMIT 1', ['ordered-by-bytes']],
  ["sale_line WHERE fruit < 'z' GROUP BY fruit ORDER BY fruit", []],
  [`sale_line WHERE address::text COLLATE "C" < '5' AND remark COLLATE "C" < 'b'`, []],
  ["sale_line WHERE login = 'Ann' OR login LIKE 'B%' OR replace(lower(login), 'a', '') = 'b' GROUP BY login", []],
  ["sale_line WHERE paid + interval '2 hours' > '2025-01-01'", ['clock-change']],
  ["sale_line WHERE paid + interval '2 days' > '2025-01-01'", []],
])('FROM %s has the warnings %j', (rest, codes) => expect(warningsOf(rest)).toEqual(codes));

test.each([
  ['archive.sale_line', 'There is no table archive.sale_line'],
  ["sale_line WHERE address < '5'", 'by a type that SCS lacks'],
  ["sale_line WHERE (tier, units) > ('low', 1)", 'tier is an enum'],
  ["sale_line WHERE replace(login, 'a', '') = 'b'", 'ignores the case'],
])('FROM %s is refused', (rest, reason) => expect(() => warningsOf(rest)).toThrow(reason));
