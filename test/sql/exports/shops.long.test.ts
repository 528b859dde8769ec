/** Three shops in one PostgreSQL database count their 300 customers each from 1. */
import { join } from 'node:path';
import { afterAll, expect, onTestFinished, test } from 'vitest';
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
await admin.query(`
  CREATE TABLE customers (shop_id int, customer_id int, segment text, "deletedAt" timestamp, PRIMARY KEY (shop_id, customer_id));
  CREATE TABLE orders (shop_id int, order_id int, customer_id int, total int, PRIMARY KEY (shop_id, order_id),
    FOREIGN KEY (shop_id, customer_id) REFERENCES customers);
  INSERT INTO customers SELECT s, i, chr(96 + s), CASE WHEN i % 4 = 0 THEN timestamp '2025-01-02 10:00' END
    FROM generate_series(1, 3) s, generate_series(1, 300) i;
  INSERT INTO orders SELECT shop_id, 2 * customer_id + n, customer_id, 10 * shop_id FROM customers, generate_series(0, 1) n;
  CREATE ROLE reader LOGIN PASSWORD 'secret';
  GRANT SELECT ON customers, orders TO reader`);
const SHOPS = `postgresql://reader:secret@127.0.0.1:${server.port}/postgres`;

test.each([
  ['SELECT count(DISTINCT subject) FROM orders', 900],
  [
    `SELECT sum(total) FROM orders JOIN customers USING (shop_id, customer_id)
      WHERE segment = 'b' AND "deletedAt" IS NULL`,
    9000,
  ],
])('the whole key answers %s', async (statement, truth) => {
  const { truths, said } = await tried([SHOPS], statement);
  expect(truths, said).toEqual([truth]);
  expect(said).not.toContain('Even without noise');
});

test('the advice on soft deletes works for a timestamp, and a day is refused with its cause', async () => {
  const count = (...flags: string[]) => tried([SHOPS], 'SELECT count(*) FROM customers', ...flags);
  const advice = /where: \[.*\]/.exec((await count()).said)![0];
  expect((await count('--mapping', advice)).truths).toEqual([675]);
  const { said } = await count('--mapping', 'where: [{ column: deletedAt, is: ["2025-01-02"] }]');
  expect(said).toMatch(/tested for being empty.*ColumnTypeInvalid/);
});

test('the advice on a text that holds times works', async () => {
  await admin.query(`CREATE VIEW visits AS SELECT i AS customer_id,
    to_char(timestamp '2025-01-01' + i * interval '1 hour', 'DD.MM.YYYY HH24:MI') AS seen FROM generate_series(1, 900) i;
    GRANT SELECT ON visits TO reader`);
  const inJanuary = (time: string, ...flags: string[]) =>
    tried([`${SHOPS}?tables=visits`], `SELECT count(*) FROM visits WHERE ${time} < '2025-02-01'`, ...flags);
  const { said } = await inJanuary("to_timestamp(seen, 'DD.MM.YYYY HH24:MI')");
  const advice = /attributes: \[.*?\]/.exec(said)![0].replaceAll('COLUMN', 'seen');
  const after = await inJanuary('seen', '--mapping', advice);
  expect(after.truths, after.said).toEqual([31 * 24 - 1]);
});

test('a new Vault keeps the people apart, and one that has merged them keeps its key', async () => {
  const { out, err } = await symphony(['table', 'new', '--from', SHOPS]);
  const sources = Source.array().parse(parse(/spec\.sources:\n((?: .*\n)+)/.exec(err)![1]!));
  const whole = sources.find(({ domain }) => domain === 'orders')!;
  const { computed: _, ...partial } = whole.mapping!;
  for (const [entry, value] of Object.entries({ username: 'reader', password: 'secret', 'ca.crt': server.certificate }))
    put(join(folder, `postgres-reader.${entry}`), value);
  const places = { folder, secrets: folder, extensions: await extensionsFolder(), bucket: () => expect.unreachable() };
  const vault = async (name: string) => {
    const catalogue = withTableFile(out, 'tables', 'CatalogueInvalid');
    const store = await openStore(join(folder, name), {
      catalogue,
      domains: ['customers', 'orders'],
      enterprise: PRODUCER,
    });
    onTestFinished(() => store.close());
    return async (source: Source) => {
      await importSources(store, [source], places, () => undefined);
      return store.database.read((sql) => sql.countRows('subjects'));
    };
  };
  const readNew = await vault('new');
  expect(await readNew(whole)).toBe(900n);
  const readOld = await vault('old');
  await expect(readOld({ ...whole, mapping: partial })).rejects.toThrow('unique only together with shop_id');
  expect(await readOld({ ...whole, mapping: { ...partial, accept: ['person-key-partial'] } })).toBe(300n);
  await expect(readOld(whole)).rejects.toMatchObject({ code: 'SubjectExpressionChanged' });
});
