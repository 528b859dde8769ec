import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { textsOf } from '@scs/protocol/core';
import { tablesOf } from '@scs/protocol/sql';
import { loadPostgres, type Row } from '@scs/client/postgres';
import { withTableFile } from '@scs/client/tables';
import { fileRecords } from '../local-data/file-records.ts';
import { Scratch } from '../files/scratch.ts';
import { Trial } from '../trial.ts';
import { inDuckDb, inPostgres } from './engines.ts';
import { poolOf } from './pool.ts';
import { plainStatement } from './statement.ts';

const TABLE = `table: shop.sale
columns:
  kind: [web, shop]
  units: { type: integer, range: [0, 5] }
  price: { type: decimal, places: 2, range: [0, 10] }
  product: key
  receipt: key
  day: date
  paid: boolean
  sent: timestamp`;

/** Each site has 300 people with two sales, and both sites use the same numbers for them. */
const sale = (i: number): string =>
  [
    i % 300,
    ['web', 'web', 'shop', 'fair'][i % 4],
    i % 10,
    `${i % 3}.25`,
    i % 7,
    i,
    `2024-0${1 + (i % 2)}-15`,
    i % 3 > 0,
    '2024-03-01 12:30:00',
  ].join();

const folder = mkdtempSync(join(tmpdir(), 'scs-truth-'));
const data = ['north', 'south'].map((site) => join(folder, site));
for (const site of data) {
  mkdirSync(site);
  const rows = Array.from({ length: 600 }, (_, i) => sale(i));
  writeFileSync(join(site, 'sale.csv'), ['subject,kind,units,price,product,receipt,day,paid,sent', ...rows].join('\n'));
}
const mappings = [{ settings: { clampOutside: ['units'], dropOutside: ['kind'] } }];
const records = await fileRecords({ data, mappings, catalogue: withTableFile(TABLE, 'sale.yaml', 'CatalogueInvalid') });
const trial = new Trial(records);
afterAll(() => {
  records[Symbol.dispose]();
  rmSync(folder, { recursive: true });
});

const NONE = /^$/;

test.for<[string, number[], RegExp]>([
  ['count(DISTINCT subject), count(DISTINCT receipt), sum(price) FROM shop.sale', [600, 1200, 1500], NONE],
  ['count(*) FROM sale GROUP BY price > 1', [400, 800], NONE],
  [
    "date_trunc('month', day), count(*) FROM sale WHERE day BETWEEN '2024-01-01' AND '2024-02-29' GROUP BY 1 ORDER BY 2 LIMIT 1",
    [600],
    NONE,
  ],
  ["paid, count(*) FROM sale WHERE sent = '2024-03-01 12:30' GROUP BY 1 ORDER BY 1", [400, 800], NONE],
  ['avg(units) FROM sale', [4.5], /give 3.5 as avg, where plain SQL gives 4.5. In 480 .* units is outside of 0 to 5/],
  ['avg(units) > 4 AS many FROM sale', [], /give false as many, where plain SQL gives true/],
  ["CASE WHEN avg(units) > 4 THEN 'many' ELSE 'few' END AS size FROM sale", [], /give few as size, .* gives many/],
  ["avg(units) > 1, CASE WHEN avg(units) > 1 THEN 'many' END FROM sale", [], NONE],
  ['avg(units) FROM sale GROUP BY extract(year FROM day)', [4.5], /search for cells leaves out rare values/],
  ["avg(sent - sent + interval '36 hours') FROM sale", [1.5], NONE],
  ['count(kind) FROM sale', [1200], /give 900 .* In 300 .* kind is not listed/],
  ['kind, count(*) FROM sale GROUP BY 1 ORDER BY 1 LIMIT 1', [300], /lack plain SQL's row for \(fair\)/],
  ['count(DISTINCT product) FROM sale', [7], /give 1,200 .* People share values of product/],
  ['percentile_disc(ARRAY[0.1, 0.9]) WITHIN GROUP (ORDER BY price) FROM sale', [0.25, 2.25], /histogram/],
  [
    'count(*) FROM sale a JOIN sale(events => 1) b ON a.subject = b.subject AND a.day <= b.day',
    [2400],
    /Only SCS has events.* many-to-many join/,
  ],
  ["count(*) FROM sale(vaults => 'north/main')", [600], /^Only SCS has vaults[^.]+\.$/],
  ['sample_median(p) FROM (SELECT max(price) AS p FROM sale GROUP BY subject) s', [1.25], /Only SCS has sample_median/],
  ['sample_median(binned(p, 1, 2)) FROM (SELECT max(price) AS p FROM sale GROUP BY subject) s', [1.25], /has no bins/],
  ['count(1 / units) FROM sale', [1080], /division by zero.* DuckDB's\.$/],
  ['count(ln(units)) FROM sale', [1080], /not independent.*logarithm of zero/],
])('the truth of SELECT %s', async ([text, truths, note]) => {
  const { tables } = await trial.ask({ text: `SELECT ${text}`, name: 'test' }, { budget: 90, noise: false });
  const { result, notes } = tables[0]!;
  expect(
    textsOf(notes)
      .filter((one) => /truth|plain SQL/.test(one))
      .join(' '),
  ).toMatch(note);
  expect(result.rows.flat().flatMap((value) => value.trial?.truth ?? [])).toEqual(truths);
});

const rounded = (results: readonly (readonly Row[])[] = []) =>
  results.flat(2).map((text) => (Number(text) ? Number(text).toFixed(8) : text));

test.for([
  'sum(units / 3), sum(units) / count(*), sum(CASE WHEN units > 2 THEN 3 END) / count(*), count(*) / 7 FROM sale',
  'sum(price) / sum(units), avg(price / 7), avg((units / 7.0)::numeric), sum(price * price * price), sum(units::float / 7) FROM sale',
  "avg(extract(month FROM day) / 3), sum((day - date '2024-01-01') / 7), sum(extract(year FROM age(day, '2000-02-01'))) FROM sale",
  "to_char(day, 'YYYY-MM'), width_bucket(nullif(units, 4), 1, 8, 3) + 1, count(*) FROM sale GROUP BY 1, 2 ORDER BY 2 DESC, 1 LIMIT 3",
  "count(*) FILTER (WHERE kind ~ 'e'), sum(length(trim(substring(kind FROM 2 FOR 3)))) FROM sale WHERE day < date '2024-01-01' + interval '1' month",
  'percentile_cont(0.3333) WITHIN GROUP (ORDER BY price), stddev(price), sum(sum(units)) OVER () / 7 FROM sale',
])('DuckDB computes as PostgreSQL: SELECT %s', async (text) => {
  const postgres = await loadPostgres();
  using scratch = await Scratch.open();
  const statement = plainStatement(`SELECT ${text}`, tablesOf(records.catalogue), postgres);
  const report = await trial.plan({ text: 'SELECT count(*) FROM sale', name: 'test' });
  const pool = await records.withSnapshots(report, (_, stored) => poolOf(scratch.sql, statement, stored));
  const given = [statement, pool, scratch.sql, postgres] as const;
  expect(rounded(await inDuckDb(...given))).toEqual(rounded(await inPostgres(...given)));
});
