/** A trial on a real PostgreSQL. The right values follow from how shop.sql makes its rows. */
import { readFileSync } from 'node:fs';
import { afterAll, expect, onTestFinished, test, vi } from 'vitest';
import { tableFileText } from '@scs/client/tables';
import { startPostgres } from '../../../../tools/cluster/postgres.ts';
import { fileRecords, inferFromFolders, sourceAdvice, Trial, type FileOptions, type FileRecords } from '../index.ts';
import { written } from '../testing/exports.ts';
import { addressOf } from './address.ts';
import { connect } from './connect.ts';
import { Snapshot } from './snapshot.ts';

const server = await startPostgres();
afterAll(() => server.stop());
const admin = await server.connect();
await admin.query(readFileSync(new URL('../testing/shop.sql', import.meta.url), 'utf8'));
const { signal } = new AbortController();
const urlOf = (query: string): string => `postgresql://reader:secret@127.0.0.1:${server.port}/postgres?${query}`;

const answerOf = async (records: FileRecords, text: string) => {
  const { warnings, tables } = await new Trial(records).ask({ text, name: 'It' }, { budget: 90, noise: false });
  const { result, notes } = tables[0]!;
  const checks = [...warnings, ...notes].filter(({ code }) => /database|differs|independent/.test(code));
  return {
    values: result.rows.flat().map((value) => (value.trial ? Number(value.trial.truth?.toFixed(4)) : value.text)),
    codes: checks.map(({ code }) => code),
    said: checks[0]?.text,
    first: warnings[0]!.code,
  };
};
const tried = async (query: string, statement: string, options: Partial<FileOptions> = {}) => {
  using records = await fileRecords({ data: [urlOf(query)], statement, ...options });
  return await answerOf(records, statement);
};
const agreed = (...values: unknown[]) => ({ values, codes: ['truth-by-database'] });

const sales = await fileRecords({ data: [urlOf('schema=types')] });
afterAll(() => sales[Symbol.dispose]());

test.each([
  ["coupon <> 'SPRING'", 2400],
  ["tier >= 'silver'", 3600],
  ["paid >= '2025-11-28 12:00-08'", 2400],
  ["paid::date = '2025-11-28'", 4800],
  ["source = 'ads'", 3600],
  ["source LIKE 'A%' AND source::text <> 'Ads'", 2400],
  ["rate > 0.1 AND market LIKE 'DE_' AND slot > '9:00'", 1200],
])('%s holds in %i rows', async (condition, count) => {
  expect(await answerOf(sales, `SELECT count(*) FROM sales WHERE ${condition}`)).toMatchObject(agreed(count));
});

test.each([
  [
    'round(avg(price * (1 - discount_pct / 100)), 2), avg(grams / 1000), avg(credit::numeric) FROM sales',
    [33.47, 0.4995, 992.25],
  ],
  [
    'tier, source, coupon, market, count(*) FROM sales GROUP BY 1, 2, 3, 4 ORDER BY 1 DESC OFFSET 1 LIMIT 1',
    ['gold', 'ads', '', 'DE', 1200],
  ],
])('SELECT %s', async (rest, values) =>
  expect(await answerOf(sales, `SELECT ${rest}`)).toMatchObject(agreed(...values)),
);

test.each([
  ["fruit < 'b'", 'orders fruit by the collation en'],
  ["tier > 'tin'", "tier has no value 'tin'"],
  ["folded = 'A'", 'no column folded'],
  ['customer_id IN (SELECT customer_id FROM archive.orders)', 'has archive.orders, but this trial has not read it'],
])('%s is refused', async (condition, reason) => {
  await expect(answerOf(sales, `SELECT count(*) FROM sales WHERE ${condition}`)).rejects.toThrow(reason);
});

test('a difference comes first, with its column', async () => {
  expect(sales.notes).toContainEqual(expect.objectContaining({ code: 'infinity-as-null' }));
  const answer = await answerOf(sales, 'SELECT count(*) FROM sales WHERE score > 1 AND price > 0');
  expect(answer).toMatchObject({ values: [3600], first: 'differs-from-database' });
  expect(answer.said).toMatch(/1,200 .* the database gives 3,600\. The likely column is score: [^.]*\.$/);
});

test.each([
  ['schema=parts&currentSchema=parts', 'count(*) FROM visits_2025', [1000]],
  [
    'schema=public,archive',
    '(SELECT count(*) FROM ONLY orders), (SELECT count(*) FROM public.orders), (SELECT count(*) FROM archive.orders)',
    [3000, 4000, 700],
  ],
  ['schema=public,archive&options=-csearch_path%3Darchive', 'count(DISTINCT subject) FROM orders', [700]],
  [
    'schema=names',
    '"loyaltyTier", count(*) FROM names."Customer" JOIN names."Gift Card" g ON g.holder = "Customer".id WHERE "Face Value" >= 0 GROUP BY 1 ORDER BY "loyaltyTier"',
    ['a', 1500, 'b', 1500],
  ],
])('with %s, SELECT %s', async (query, rest, values) =>
  expect(await tried(query, `SELECT ${rest}`)).toMatchObject(agreed(...values)),
);

test('the database checks a composite key, and tells if a statement counts only its part', async () => {
  using shops = await fileRecords({ data: [urlOf('schema=shops')] });
  const asked = (rest: string) => answerOf(shops, `SELECT ${rest}`);
  expect(await asked('count(DISTINCT subject) FROM orders')).toMatchObject(agreed(897));
  expect(await asked('count(*) FROM orders JOIN customers USING (shop_id, customer_id)')).toMatchObject(agreed(1794));
  const partial = await asked('count(DISTINCT customer_id) FROM customers');
  expect(partial).toMatchObject({ values: [300], first: 'differs-from-database' });
  expect(partial.said).toContain('The likely column is customer_id');
});

test('guests are no alarm', async () => {
  await admin.query(
    'CREATE TABLE baskets AS SELECT CASE WHEN total < 80 THEN customer_id END AS customer_id, total FROM orders',
  );
  const mappings = [{ settings: { unmatched: 'skip' as const } }];
  expect(await tried('tables=baskets', 'SELECT count(*) FROM baskets', { mappings })).toMatchObject(agreed(3000));
});

test('rows without a person, and those that a mapping filters, are no alarm', async () => {
  const mappings = [{ settings: { where: [{ column: 'Face Value', isNot: ['0'] }] } }];
  expect(await tried('schema=names', 'SELECT count(*) FROM gift_card', { mappings })).toMatchObject(agreed(2900));
});

test.each([
  [{ data: [urlOf('schema=archive'), urlOf('schema=archive')] }, 1400, 'several sites'],
  [
    { mappings: [{ settings: { computed: [{ column: 'total', sql: 'total + 1' }] } }] },
    700,
    'gives total other values',
  ],
])('it says why the database is not asked, case %#', async (options, count, reason) => {
  const answer = await tried('schema=archive', 'SELECT count(total) FROM orders', options);
  expect(answer).toMatchObject({ values: [count], codes: ['database-not-asked'] });
  expect(answer.said).toContain(reason);
});

test("the check sees the copy's snapshot, holds no lock, and outlasts its time limit", async () => {
  await admin.query('CREATE TABLE live AS TABLE archive.orders');
  using records = await fileRecords({
    data: [urlOf('tables=live&application_name=live&options=-cstatement_timeout%3D2s')],
  });
  const counted = () => answerOf(records, 'SELECT count(*) FROM live');
  await admin.query('BEGIN; LOCK live NOWAIT; DELETE FROM live');
  expect((await counted()).said).toContain('statement timeout');
  await admin.query('COMMIT');
  expect(await counted()).toMatchObject(agreed(700));
  await admin.query("SELECT pg_terminate_backend(pid, 60000) FROM pg_stat_activity WHERE application_name = 'live'");
  expect(await counted()).toMatchObject({ values: [700], codes: ['database-not-asked'] });
});

test("a snapshot can't write, and ends when it is idle", async () => {
  using snapshot = new Snapshot(await server.connect());
  await snapshot.begin({});
  const run = (sql: string) => snapshot.read((client) => client.query(sql));
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  onTestFinished(() => void vi.useRealTimers());
  snapshot.closeWhenIdle();
  for (const reason of ['read-only', 'read-only']) {
    vi.advanceTimersByTime(299_000);
    await expect(run('DELETE FROM orders')).rejects.toThrow(reason);
  }
  vi.advanceTimersByTime(300_000);
  await expect(run('SELECT')).rejects.toThrow('closed');
});

test('table new keeps the types, and the protection of the URL', async () => {
  using folder = written({ 'ca.crt': server.certificate });
  const url = urlOf(`schema=types&sslmode=require&sslrootcert=${folder.data[0]}&channel_binding=require`);
  const { definition, mappings, files } = (await inferFromFolders('', [url], { isProposal: true, withoutPeople: [] }))
    .tables[0]!;
  for (const line of [
    'discount_pct: { type: decimal, places: 2,',
    'grams: { type: decimal, places: 6,',
    'tier: { values: [bronze, silver, gold, platinum], sqlType: enum }',
    '["", SPRING]',
    'paid: { type: timestamp, timeZone: America/Los_Angeles }',
  ])
    expect(tableFileText([definition])).toContain(line);
  expect(mappings).toMatchObject([{ verbatim: true, timeZone: 'America/Los_Angeles' }]);
  const { source } = files[0]!.database!;
  expect(source).toMatchObject({ sslMode: 'verify-ca', channelBinding: 'require' });
  expect(sourceAdvice(source)[1]).toContain('--from-file=ca.crt');
});

test.each([
  ['channel_binding=require&require_auth=scram-sha-256&target_session_attrs=read-write', 'TLSv1.3'],
  ['ssl_max_protocol_version=TLSv1.2&target_session_attrs=primary', 'TLSv1.2'],
  ['ssl_max_protocol_version=TLSv1.2&ssl_min_protocol_version=TLSv1.3', 'TLS with'],
  ['sslmode=disable&channel_binding=require', 'SCRAM over TLS'],
  ['target_session_attrs=standby', 'is a read-write primary'],
  ['password=wrong', 'password authentication failed'],
])('a login with %s gives %s', async (query, outcome) => {
  const version = async () => {
    const client = await connect(addressOf(urlOf(query), {}), signal);
    const { rows } = await client.query('SELECT version FROM pg_stat_ssl WHERE pid = pg_backend_pid()');
    await client.end();
    return JSON.stringify(rows);
  };
  expect(await version().catch(String)).toContain(outcome);
});
