/** `try`, `table new` and `table check` read a real PostgreSQL, which also gives the truths. */
import { chmodSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, onTestFinished, test, vi } from 'vitest';
import { parse } from 'yaml';
import { Source } from '@scs/protocol/resources';
import { symphony } from '@scs/cli/testing/cli.ts';
import { withTableFile } from '@scs/client/tables';
import { aFolder, openStore, PRODUCER } from '@scs/vault/testing/a-store.ts';
import { importSources } from '@scs/vault/testing/import-sources.ts';
import { extensionsFolder } from '../../../vault/scripts/fetch-extensions.ts';
import { startPostgres } from '../../../tools/cluster/postgres.ts';
import { put, tried } from './tried.ts';

const { folder, remove } = await aFolder();
const server = await startPostgres();
afterAll(() => server.stop().then(remove));
const admin = await server.connect();
await admin.query(readFileSync(join(import.meta.dirname, 'clinic.sql'), 'utf8'));
await admin.query('SET search_path = public, lab');

const PASSWORD = 'hunter2:@/';
const urlOf = (login: string, query = ''): string => `postgresql://${login}@127.0.0.1:${server.port}/postgres${query}`;
const CLINIC = urlOf(`reader:${encodeURIComponent(PASSWORD)}`);
const authority = put(join(folder, 'postgres-reader.ca.crt'), server.certificate);
const truthsOf = async (statement: string): Promise<number[]> => {
  const { rows } = await admin.query<unknown[]>({ text: statement.replace(' stays', ' "Stays"'), rowMode: 'array' });
  return rows.flat().map((value) => Number(Number(value).toFixed(2)));
};

test.each([
  `SELECT count(*) FROM results r JOIN stays s ON s.pk = r.during JOIN patients p ON p.pk = s.whose
     JOIN wards w ON w.pk = s.lay_in WHERE sex = 'F' AND kind = 'heart' AND day < '2023-10-02' AND NOT urgent`,
  'SELECT avg(level) FROM flags f JOIN results r ON r.during = f.a AND r.line = f.b WHERE raw < 100',
  "SELECT sum(cost::numeric) FROM stays WHERE ended < '2023-02-01'",
  "SELECT count(DISTINCT patient_id) FROM urgent_stays WHERE began < '2023-02-01'",
])('the declared keys and types answer %s', async (statement) => {
  const { truths, said } = await tried([CLINIC], statement);
  expect(truths, said).toEqual(await truthsOf(statement));
  expect(said).not.toMatch(/hunter2|Even without noise/);
});

test('a primary key names no person for having the name of --subject', async () => {
  const { truths, said } = await tried([CLINIC], 'SELECT count(DISTINCT subject) FROM stays', '--subject', 'pk');
  expect(truths, said).toEqual([600]);
});

test('each of two sites has its own mapping', async () => {
  const site = `${CLINIC}?tables=patients`;
  const mapping = `postgres-2=computed: [{ column: sex, sql: "replace(sex, 'M', 'F')" }]`;
  const { truths, said } = await tried(
    [site, site],
    "SELECT count(*) FROM patients WHERE sex = 'F'",
    '--mapping',
    mapping,
    '--subject',
    'pk',
  );
  expect(truths, said).toEqual([900]);
});

test('a Vault reads the sources that table new writes, and table check agrees', async () => {
  const mapping = 'computed: [{ column: creatinine, sql: "round(raw / 88.4, 2)" }]';
  const { out, err } = await symphony([
    'table',
    'new',
    'h',
    '--from',
    CLINIC,
    '--without-people',
    'wards',
    '--mapping',
    mapping,
  ]);
  expect(out, err).toContain('grade: { values: ["0", "1", "2"], sqlType: char(3) }');
  for (const note of [
    'payroll is not read',
    'it is a view',
    'lacks SELECT on secret',
    'row security',
    'tags is left out',
  ])
    expect(err).toContain(note);
  const sources = Source.array().parse(parse(/spec\.sources:\n((?: .*\n)+)/.exec(err)![1]!));
  const domains = sources.map(({ domain }) => domain!);
  expect(domains.toSorted()).toEqual(['h.flags', 'h.patients', 'h.results', 'h.stays', 'h.wards']);

  // The Vault must fetch `raw` although only the expression reads it.
  const tables = put(join(folder, 'tables.yaml'), out.replace(/^ +raw:.*\n/m, ''));
  const catalogue = withTableFile(readFileSync(tables, 'utf8'), tables, 'CatalogueInvalid');
  const store = await openStore(join(folder, 'vault'), {
    catalogue,
    domains,
    disclosed: ['h.wards'],
    enterprise: PRODUCER,
  });
  onTestFinished(() => store.close());
  put(join(folder, 'postgres-reader.username'), 'reader');
  put(join(folder, 'postgres-reader.password'), PASSWORD);
  const places = { folder, secrets: folder, extensions: await extensionsFolder(), bucket: () => expect.unreachable() };
  await importSources(store, sources, places, () => undefined);
  const stored =
    'SELECT sum("h.results.creatinine" * s.subject::INT) FROM "records/h.results" r JOIN subjects s ON s.id = r.subject';
  expect((await store.database.read((sql) => sql.texts(stored))).map(Number)).toEqual(
    await truthsOf("SELECT sum(raw / 88.4 * whose) FROM results JOIN stays ON pk = during WHERE raw <> 'NaN'"),
  );

  const check = (...flags: string[]) => symphony(['table', 'check', CLINIC, '--catalogue', tables, ...flags]);
  const all = await check();
  expect(all.code, all.err).toBe(0);
  expect(all.out).toMatch(/query: "SELECT \* FROM lab.results"[^]*6000 of 6000 rows map/);
  const source = JSON.stringify(sources.find(({ domain }) => domain === 'h.results'));
  const own = await check('--source', source.replace('lab.results', 'lab.results WHERE line = 1'));
  expect(own.out, own.err).toContain('3000 of 3000 rows map');
  expect(out + err + all.out + all.err).not.toContain('hunter2');
});

const saidAt = async (url: string): Promise<string> => {
  const { said } = await tried([url], 'SELECT count(*) FROM patients');
  expect(said).not.toContain('hunter2');
  return said;
};
/** The server lists its tables only after a login. */
const LOGGED_IN = 'The URL has tables=none, but database postgres has';

test('a password comes from the environment or from a private file', async () => {
  const url = urlOf('reader', '?tables=none');
  const file = join(folder, 'pgpass');
  vi.stubEnv('PGPASSFILE', file).stubEnv('PGPASSWORD', '');
  expect(await saidAt(url)).toContain('wants the password of reader');
  chmodSync(put(file, `*:*:*:other:no\n127.0.0.1:${server.port}:*:reader:hunter2\\:@/\n`), 0o644);
  expect(await saidAt(url)).toContain('chmod 600');
  chmodSync(file, 0o600);
  expect(await saidAt(url)).toContain(LOGGED_IN);
  vi.stubEnv('PGPASSWORD', 'hunter2 is wrong');
  expect(await saidAt(url)).toContain('password authentication failed for user "reader"');
});

test('sslmode means what it does for psql', async () => {
  const url = `${CLINIC}?tables=none`;
  expect(await saidAt(`${url}&sslmode=verify-full`)).toContain('self-signed certificate');
  expect(await saidAt(`${url}&sslmode=verify-full&sslrootcert=${authority}`)).toContain(LOGGED_IN);
  await admin.query('ALTER SYSTEM SET ssl = off');
  await server.crash();
  expect(await saidAt(url)).toContain('does not answer');
  await server.start();
  expect(await saidAt(url)).toContain(LOGGED_IN);
  expect(await saidAt(`${url}&sslmode=require`)).toContain('does not support SSL');
});
