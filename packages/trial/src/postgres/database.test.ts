/** A trial on a real PostgreSQL. The right values follow from how shop.sql makes its rows. */
import { readFileSync } from 'node:fs';
import { afterAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { tableFileText } from '@scs/client/tables';
import { startPostgres } from '../../../../tools/cluster/postgres.ts';
import { fileRecords, inferFromFolders, sourceAdvice, Trial, type FileOptions, type FileRecords } from '../index.ts';
import { written } from '../testing/exports.ts';
import { catalogueOf } from '../testing/tables.ts';
import { Scratch } from '../files/scratch.ts';
import { checkDatabase } from '../import/check-database.ts';
import { addressOf } from './address.ts';
import { connect } from './connect.ts';
import { openDatabase } from './database.ts';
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

await admin.query("CREATE ROLE founder SUPERUSER LOGIN PASSWORD 'secret'");
await admin.query('CREATE DATABASE city_clinic');
const clinicUrl = (query: string, role = 'reader'): string =>
  `postgresql://${role}:secret@127.0.0.1:${server.port}/city_clinic?${query}`;
const founder = await connect(addressOf(clinicUrl('', 'founder'), {}), signal);
await founder.query(readFileSync(new URL('../testing/clinic.sql', import.meta.url), 'utf8'));
await founder.end();
const scratch = await Scratch.open();
afterAll(() => scratch[Symbol.dispose]());
const clinic = (query: string, role?: string, wanted = '') =>
  openDatabase(scratch, clinicUrl(query, role), { isWanted: (name) => name === wanted });

describe('the tables of clinic.sql', () => {
  test.each([
    ['schema=public', '', 'badge chart patient visit', ['adult']],
    ['schema=public', 'adult', 'adult badge chart patient visit', []],
    ['schema=public', 'late_visit', 'badge chart late_visit patient visit', ['adult']],
    ['tables=visit', 'only_visit', 'visit only_visit', []],
    ['tables=visit,late_visit,adult', '', 'adult late_visit visit', []],
    ['tables=patient', '', 'old_patient patient', []],
    ['tables=patient&currentSchema=old', '', 'patient public_patient', []],
    ['tables=old.patient', '', 'patient', []],
    ['schema=shown', '', 'child', []],
    ['schema=odd', '', 'c_csv', ['odd_a_b', 'odd_a_b']],
  ])('%s, with %j wanted, reads %s', async (query, wanted, names, unread) => {
    using site = await clinic(query, 'reader', wanted);
    expect(site.tables.map(({ name }) => name).join(' ')).toBe(names);
    expect(site.unread.map(({ path }) => path)).toEqual(unread.map((name) => `city-clinic/${name}`));
  });

  test.each([
    ['schema=absent', 'TableUnclear', /schema=absent, .* has odd, public, shown, old\.$/],
    ['schema=old&tables=visit', 'TableUnclear', /tables=visit, .* has patient\.$/],
    ['schema=old', 'NoRecords', /city-clinic\/patient.*lacks SELECT/],
    ['timezone=Nowhere', 'QueryFailed', /^Database city_clinic .*says: .*Nowhere/],
  ])('%s gives %s', (query, code, message) =>
    expect(clinic(query, 'nurse')).rejects.toMatchObject({ code, message: expect.stringMatching(message) }),
  );

  test('all that a role may not see is named', async () => {
    using site = await clinic('tables=badge,chart,visit', 'nurse');
    expect(site.tables.map(({ database }) => database.source.query)).toEqual([
      'SELECT * FROM public.badge',
      'SELECT patient_id FROM public.chart',
    ]);
    expect(site.tables.flatMap(({ database }) => database.foreignKeys)).toEqual([]);
    expect(site.unread).toEqual([
      { path: 'Part of city-clinic/badge', reason: expect.stringContaining('row security') },
      { path: 'Part of city-clinic/chart', reason: expect.stringContaining('SELECT on secret') },
      { path: 'city-clinic/visit', reason: expect.stringContaining('USAGE') },
    ]);
  });

  test('keys are followed to their origin, and the commonest comes first', async () => {
    using site = await clinic('schema=public');
    expect(
      site.tables.map(({ database: { primaryKey, referredKeys, origins } }) => [
        primaryKey,
        referredKeys,
        Object.fromEntries(origins),
      ]),
    ).toEqual([
      [[], [], { card: 'patient.card' }],
      [['patient_id'], [['patient_id']], { patient_id: 'patient.id' }],
      [['id'], [['id'], ['card']], { id: 'patient.id', card: 'patient.card' }],
      [['id'], [], { chart: 'patient.id', payer: 'patient.id', earlier: 'visit.id' }],
    ]);
  });

  test.each([
    ['sslmode=prefer&timezone=Asia/Tokyo', 'verify-full', 'Asia/Tokyo'],
    ['sslmode=require&timezone=Etc/UTC', 'require', 'UTC'],
    ['sslmode=disable&timezone=ABC3', 'disable', 'UTC'],
    ['sslmode=disable&timezone=+03:00', 'disable', 'UTC'],
  ])('a second site with %s has sslMode %s, and the zone %s', async (query, sslMode, timeZone) => {
    using site = await openDatabase(scratch, clinicUrl(`schema=old&${query}`), {
      isWanted: () => false,
      taken: ['city-clinic'],
    });
    const { source, session } = site.tables[0]!.database;
    expect(site).toMatchObject({ owner: 'city-clinic-2', isAlone: false });
    expect(source).toEqual({
      host: '127.0.0.1',
      port: server.port,
      database: 'city_clinic',
      secret: 'city-clinic-2-reader',
      sslMode,
      query: 'SELECT * FROM old.patient',
    });
    expect(session.timeZone).toBe(timeZone);
    expect(session.relations.filter(({ relname }) => relname === 'patient')).toMatchObject([
      { schema: 'old', name: 'patient' },
      { schema: 'public', name: '' },
    ]);
  });
});

describe('a copy', async () => {
  const site = await clinic('schema=old&timezone=Asia/Tokyo');
  afterAll(() => site[Symbol.dispose]());
  const { copy } = site.tables[0]!.database;

  test.each([
    ['true', 'BOOLEAN', 'true'],
    ['1::int2', 'SMALLINT', '1'],
    ['1::int4', 'INTEGER', '1'],
    ['1::int8', 'BIGINT', '1'],
    ["'NaN'::float4", 'FLOAT', 'nan'],
    ['0.1::float8', 'DOUBLE', '0.1'],
    ['1.5::numeric(38,2)', 'DECIMAL(38,2)', '1.50'],
    ['1.5::numeric(39,2)', 'DOUBLE', '1.5'],
    ["'NaN'::numeric", 'DOUBLE', null],
    [`'"a"'::json`, 'VARCHAR', 'a'],
    [`'"a"'::jsonb`, 'VARCHAR', 'a'],
    ["'ab'::bytea", 'BLOB', 'ab'],
    ['ARRAY[1]', 'VARCHAR[]', null],
    ["interval '1 day'", 'INTERVAL', null],
    ["time '10:00'", 'TIME', null],
    ["date '0044-03-15 BC'", 'DATE', '-infinity'],
    ["timestamp '2024-03-15 10:00'", 'TIMESTAMP', '2024-03-15 10:00:00'],
  ])('of %s has the type %s and the value %s', async (cell, type, value) => {
    const { path, columns, settings } = await copy(`SELECT ${cell} AS x; `);
    expect(await scratch.sql.rows(`SELECT typeof(x) AS type, x::VARCHAR AS value FROM '${path}'`)).toEqual([
      { type, value },
    ]);
    expect(columns.get('x')).toEqual({ declared: expect.objectContaining({ hasNonFinite: cell.includes('NaN') }) });
    expect(settings).toEqual({ verbatim: true });
  });

  test('has all batches of rows, and the zone of their instants', async () => {
    const { path, settings } = await copy('SELECT i, to_timestamp(i) AS x FROM generate_series(1, 5001) i -- all');
    expect(await scratch.sql.countRows(`'${path}' WHERE epoch(x) = i`)).toBe(5001n);
    expect(settings).toEqual({ verbatim: true, timeZone: 'Asia/Tokyo' });
  });

  test.each([
    ['SELECT 1 AS x, 2 AS "X"', 'ColumnTwice'],
    ['SELECT absent', 'QueryFailed'],
  ])('of %s gives %s', (query, code) => expect(copy(query)).rejects.toMatchObject({ code }));
});

describe('table check', () => {
  const catalogue = catalogueOf(
    ...['eu.care.adult', 'old.patient', 'guest'].map((name) => `table: ${name}\ncolumns: { age: integer }`),
  );
  const checked = async (choice: string, domains: string[], query?: string) => {
    const lines: string[] = [];
    const say = (line: string) => void lines.push(line);
    const file = { path: clinicUrl(choice), encoding: undefined, say, progress: say, signal };
    const checks = domains.map((domain) => ({ domain, mapping: undefined }));
    const refusal = await checkDatabase(file, catalogue, checks, query).catch((cause: unknown) => cause);
    return { refusal, said: lines.join('\n'), notes: lines.filter((line) => /^(Checking|Note:) /.test(line)) };
  };

  test.each([
    ['schema=public', 'eu.care.adult', undefined, 'city-clinic/adult'],
    ['tables=adult', 'guest', undefined, 'city-clinic/adult'],
    ['tables=badge,chart', 'guest', 'TABLE adult', 'the query of guest'],
    ['tables=badge,chart', 'guest', 'TABLE adult; -- all', 'the query of guest'],
  ])('with %s, %s and the query %s checks %s', async (choice, domain, query, name) => {
    const { refusal, said, notes } = await checked(choice, [domain], query);
    expect({ refusal, notes }).toEqual({ refusal: undefined, notes: [`Checking ${name}.`] });
    for (const part of [query ?? 'SELECT * FROM public.adult', 'verbatim: true', 'secret generic city-clinic-reader'])
      expect(said).toContain(part);
  });

  test.each([
    ['tables=adult,badge', ['guest'], 'for guest. It has adult, badge.'],
    ['schema=odd', ['guest'], 'odd_a_b'],
    ['tables=adult', ['guest', 'old.patient'], 'for guest, old.patient.'],
  ])('with %s, no table is taken for %j', async (choice, domains, message) =>
    expect((await checked(choice, domains)).refusal).toMatchObject({
      code: 'TableUnclear',
      message: expect.stringContaining(message),
    }),
  );

  test('blames no table for a wrong query', async () => {
    const { refusal } = await checked('tables=badge,chart', ['guest'], 'SELECT aeg FROM adult');
    expect(refusal).toMatchObject({ message: expect.stringMatching(/^The query can't be read: .*"aeg"/) });
  });

  test('goes on after a refusal, and names what it has not checked', async () => {
    const { refusal, notes } = await checked('schema=public,old,shown', ['old.patient', 'eu.care.adult', 'guest']);
    expect(refusal).toMatchObject({ message: expect.stringMatching(/^city-clinic\/old_patient: /) });
    expect(notes).toEqual([
      'Checking city-clinic/old_patient.',
      'Checking city-clinic/adult.',
      expect.stringContaining('city-clinic/child'),
      expect.stringContaining('no table for guest.'),
    ]);
  });
});
