/** A real PostgreSQL as a source, on good days and bad ones. */
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { watchForPlainFiles } from '@scs/vault/testing/plain-files.ts';
import { PASSWORD, type Sources } from './system.ts';

const sell = (customer: string, product: string, changed = 'DEFAULT'): string =>
  `INSERT INTO sales VALUES (DEFAULT, '${customer}', '${product}', ${changed});`;
const attributesOf = (columns: Readonly<Record<string, string>>) =>
  Object.entries(columns).map(([name, column]) => ({
    attribute: `purchase.${name}`,
    column,
    ...(name === 'cents' && { scale: 2 }),
  }));

const readerOf =
  (system: () => Sources) =>
  (postgres: object = {}, mapping: object = { key: 'id', changed: 'replace' }, onLine?: () => void): Promise<string> =>
    system().read(
      {
        name: 'shop',
        postgres: {
          host: '127.0.0.1',
          port: system().postgres.port,
          database: 'postgres',
          secret: 'reader',
          query: 'SELECT * FROM sales; -- all',
          cursor: 'changed',
          lookBack: 0,
          deletedRows: 'keep',
          ...postgres,
        },
        mapping,
      },
      onLine,
    );

const expectTypesRead = async (system: () => Sources): Promise<void> => {
  const { sql, held, store } = system();
  const { catalogue } = store();
  const cents = catalogue.canonicalAttributes.find(({ name }) => name === 'purchase.cents')!;
  const added = [
    { ...cents, name: 'purchase.weight_kg', field: 'weight_kg', type: 'decimal', places: 2 },
    { ...cents, name: 'purchase.paid', field: 'paid', type: 'boolean' },
    { ...cents, name: 'purchase.sold', field: 'sold', type: 'timestamp' },
  ] as const;
  await store().learn({ ...catalogue, canonicalAttributes: [...catalogue.canonicalAttributes, ...added] });
  await sql(
    `ALTER TABLE sales ADD "Weight (kg)" numeric DEFAULT 1.255, ADD paid boolean, ADD sold timestamptz DEFAULT '2024-03-01 20:30Z';
       UPDATE sales SET paid = true WHERE customer = 'ann'`,
  );
  expect(await readerOf(system)({}, { key: 'id', timeZone: 'Europe/Berlin' })).toContain('done: 2 rows');
  expect(await held('"purchase.weight_kg", "purchase.paid", make_timestamp("purchase.sold")')).toEqual([
    'ann:126:1:2024-03-01 21:30:00',
    'bob:126:2024-03-01 21:30:00',
  ]);
};

const startAgain = async (system: () => Sources): Promise<void> => {
  await system().emptyVault();
  await system().sql(
    `SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE backend_type = 'client backend' AND pid <> pg_backend_pid();
       DROP TABLE IF EXISTS sales; CREATE TABLE sales (id serial, customer text, product text, changed timestamptz DEFAULT clock_timestamp());
       ${sell('ann', 'tea')} ${sell('bob', 'jam')}`,
  );
};

export const databaseScenarios = (system: () => Sources): void => {
  const read = readerOf(system);
  beforeEach(() => startAgain(system));

  test('a cursor brings new and changed rows, whatever dates other rows have, and no erased person', async () => {
    const { sql, held, store } = system();
    await sql(sell('cem', 'ale', "'infinity'") + sell('dan', 'oil', 'NULL'));
    expect(await read()).toContain('done: 4 rows');
    await store().erase('bob');
    await sql(`UPDATE sales SET product = 'rum', changed = DEFAULT WHERE customer = 'ann'; ${sell('eve', 'nut')}`);
    expect(await read()).toContain('replaced: 1 records');
    expect(await held()).toEqual(['ann:rum', 'cem:ale', 'dan:oil', 'eve:nut']);
    expect(await read()).toContain('storing 3 rows');
    expect(await read()).toContain('nothing changed');
    expect(await readdir(store().folders.incoming)).toEqual([]);
  });

  test('a copy of several parts is whole, and no file on the volume shows its rows', async () => {
    const { sql, store, folder } = system();
    // The keys don't compress, so the copy has more than two parts of 5 MiB.
    const query = `SELECT (SELECT string_agg(md5(i || ' ' || j), '') FROM generate_series(1, 4) j) AS id,
      'qzjxkv' || i % 1000 AS customer, 'tea' AS product FROM generate_series(1, 100000) i`;
    await sql(`DROP TABLE IF EXISTS many; CREATE TABLE many AS ${query}`);
    const watch = watchForPlainFiles(join(folder, 'vault/data'), 'qzjxkv');
    const postgres = { query: 'SELECT * FROM many', cursor: undefined, lookBack: undefined, deletedRows: undefined };
    expect(await read(postgres, { key: 'id' }, watch.look)).toContain('done: 100000 rows');
    expect(watch.incoming.size).toBeGreaterThan(0);
    expect([[...watch.plain], await readdir(store().folders.incoming)]).toEqual([[], []]);
  });

  test('decimals, booleans and timestamps come by their short names', () => expectTypesRead(system));
};

export const hardDatabaseScenarios = (system: () => Sources): void => {
  const read = readerOf(system);
  beforeEach(() => startAgain(system));

  test.each(['changed', 'id'])('a row that commits behind the cursor %s comes, and once', async (cursor) => {
    const { sql, held, postgres } = system();
    const slow = await postgres.connect();
    await slow.query(`BEGIN; ${sell('cem', 'ale')}`);
    await sql(sell('dan', 'oil'));
    await read({ cursor });
    expect(await held()).toEqual(['ann:tea', 'bob:jam', 'dan:oil']);
    await slow.query('COMMIT');
    await slow.end();
    await read({ cursor });
    expect(await held()).toEqual(['ann:tea', 'bob:jam', 'cem:ale', 'dan:oil']);
    expect(await read({ cursor })).toContain('storing 1 rows');
  });

  test("a log of changes is refused, until the query selects each key's latest row", async () => {
    const { sql, held } = system();
    await sql("INSERT INTO sales VALUES (1, 'ann', 'ale', '2020-01-01')");
    expect(await read()).toMatch(/KeyNotUnique: shop: column id: .* have no order/);
    await read({ query: 'SELECT DISTINCT ON (id) * FROM sales ORDER BY id, changed DESC' });
    expect(await held()).toEqual(['ann:tea', 'bob:jam']);
  });

  test("a note names a log's delete that comes in a later read, and no row that is changed or read again", async () => {
    const { sql } = system();
    await read();
    await sql("UPDATE sales SET changed = DEFAULT WHERE customer = 'bob'");
    await sql(sell('cem', 'ale'));
    expect(await read()).not.toContain('mapping.deleted');
    await sql("INSERT INTO sales VALUES (1, 'ann', 'tea')");
    expect(await read()).toContain('column id: rows repeat a key; if this is a log of changes');
  });

  test('without a cursor the Vault follows the whole table, in its usual types', async () => {
    const { sql, held } = system();
    const query = `SELECT md5(customer)::uuid AS customer, product::char(9), 4.5::numeric AS price, 2::numeric(9, 2) AS n,
      timestamptz '2026-03-01 23:30Z' AS sold, '{}'::jsonb AS more, ARRAY[1] AS tags, 1::money AS tip FROM sales`;
    const attributes = attributesOf({ commodity: 'product', cents: 'price', quantity: 'n', day: 'sold' });
    const whole = () => read({ query, cursor: undefined }, { attributes, timeZone: 'Asia/Singapore' });
    expect(await whole()).toContain('done: 2 rows');
    await sql("DELETE FROM sales WHERE customer = 'ann'");
    await whole();
    expect(await held('"purchase.commodity", "purchase.cents", "purchase.quantity", "purchase.day"')).toEqual([
      '9f9d51bc-70ef-21ca-5c14-f307980a29d8:jam:450:2:2026-03-02',
    ]);
  });

  test('NaN is missing, JSON loses its quotes, and columns that are not mapped do not matter', async () => {
    const query = `SELECT to_jsonb(customer) AS customer, to_json(product) AS product, id, id, ARRAY[[1], [2]] AS grid,
      (CASE id WHEN 1 THEN 'NaN' ELSE '4.5' END)::numeric(9, 2) AS price, (CASE id WHEN 1 THEN '2' ELSE 'NaN' END)::numeric AS n FROM sales`;
    const attributes = attributesOf({ commodity: 'product', cents: 'price', quantity: 'n' });
    expect(await read({ query, cursor: undefined }, { attributes })).toContain('done: 2 rows');
    expect(await system().held('"purchase.commodity", "purchase.cents", "purchase.quantity"')).toEqual([
      'ann:tea:2',
      'bob:jam:450',
    ]);
  });

  test("a sync tool's table shows its copies, and needs no grant beyond the query's columns", async () => {
    await system()
      .sql(`DROP TABLE sales; CREATE TABLE sales AS SELECT 100 + i AS id, 'c' || i AS customer, 'tea' AS product,
        date '2025-01-01' + k AS paid_on, now() + k * interval '1 day' AS _loaded_at, timestamptz 'infinity' AS valid_to
      FROM generate_series(1, 2) k, generate_series(1, 20) i`);
    expect(await read({ cursor: undefined }, {})).toContain('records seem to repeat with a later _loaded_at');

    const columns = 'customer, product, paid_on, _loaded_at';
    await system().sql(`REVOKE SELECT ON sales FROM reader; GRANT SELECT (${columns}) ON sales TO reader`);
    const said = await read({ query: `SELECT ${columns} FROM sales`, cursor: undefined }, {});
    expect(said).toContain('done: ');
    // Without the id, the unread day may tell the rows apart.
    expect(said).not.toContain('seem to repeat');
    expect(await system().held()).toHaveLength(40);
  });

  test('rows that row security hides are not taken for deleted', async () => {
    const { sql, held } = system();
    await read({ cursor: undefined });
    await sql('ALTER TABLE sales ENABLE ROW LEVEL SECURITY');
    expect(await read({ cursor: undefined })).toMatch(/SourceShrinks: shop: row security of table sales .* sees none/);
    expect(await held()).toEqual(['ann:tea', 'bob:jam']);
  });

  test('one high value of the cursor hides no later row', async () => {
    const { sql, held } = system();
    await sql("INSERT INTO sales VALUES (999999, 'cem', 'ale')");
    await read({ cursor: 'id' });
    await sql(sell('dan', 'oil'));
    expect(await read({ cursor: 'id' })).toContain('note: rows have come behind the cursor id');
    expect(await held()).toEqual(['ann:tea', 'bob:jam', 'cem:ale', 'dan:oil']);
  });

  test('a database that goes away in the middle leaves nothing, and the next read has all', async () => {
    const { sql, held, postgres, store } = system();
    const query = `SELECT g AS id, 'c' || g AS customer, 'tea' AS product,
      CASE WHEN g = 5000 THEN pg_advisory_xact_lock_shared(1)::text END AS stop FROM generate_series(1, 5000) g`;
    await (await postgres.connect()).query('SELECT pg_advisory_lock(1)');
    const reading = read({ query, cursor: undefined });
    await expect.poll(() => sql('SELECT 1 FROM pg_locks WHERE NOT granted')).toHaveLength(1);
    await postgres.crash();
    expect(await reading).toMatch(/SourceUnavailable: shop: PostgreSQL at \S+ went away during the read$/);
    expect(await read()).toMatch(/SourceUnavailable: shop: PostgreSQL at \S+ does not answer( \(.+\))?$/);
    expect([await held(), await readdir(store().folders.incoming)]).toEqual([[], []]);
    await postgres.start();
    expect(await read({ query, cursor: undefined })).toContain('done: 5000 rows');
  });

  test('a changed column and an expired password stop the source where it was, and quote no secret', async () => {
    const { sql, held } = system();
    await read();
    await sql(`${sell('cem', 'ale')} ALTER TABLE sales RENAME product TO item`);
    expect(await read()).toContain('ColumnMissing: shop: column product is missing');
    await sql("ALTER TABLE sales RENAME item TO product; ALTER ROLE reader VALID UNTIL '2020-01-01'");
    const expired = await read();
    await sql("ALTER ROLE reader VALID UNTIL 'infinity'");
    expect(expired).toMatch(/DatabaseRefused: .* Secret reader; the password is wrong or has expired$/);
    expect(expired).not.toContain(PASSWORD.slice(0, 7));
    await read();
    expect(await held()).toEqual(['ann:tea', 'bob:jam', 'cem:ale']);
  });

  test('a query that writes or fails is refused by its cause, without a row', async () => {
    const { sql, held } = system();
    await sql('GRANT USAGE ON sales_id_seq TO reader');
    for (const [postgres, says] of [
      [{ query: "SELECT nextval('sales_id_seq'), * FROM sales" }, 'one SELECT that changes nothing'],
      [{ query: 'SELECT price FROM sales' }, 'PostgreSQL says: column "price" does not exist'],
      [{ query: 'SELECT * FROM sales WHERE customer::int > 0' }, 'the query failed; the log of'],
      [{ host: 'localhost' }, 'has another name; use that as host'],
      [{ secret: 'other' }, 'no username and password from Secret other'],
    ] as const) {
      const said = await read(postgres);
      expect([said.includes(says), /\bann\b/.test(said)], said).toEqual([true, false]);
    }
    expect(await held()).toEqual([]);
  });
};
