/** Changes that a cursor can't see, and rows that PostgreSQL hides or sends wrongly. */
import { beforeEach, expect, test } from 'vitest';
import { CONSENTING } from '@scs/vault/internal/store/subjects/consents.ts';
import type { Sources } from './system.ts';

export const comparisonScenarios = (system: () => Sources): void => {
  const shop = (postgres: object = {}, mapping: object = { key: 'id', changed: 'replace' }) => {
    const server = { host: '127.0.0.1', port: system().postgres.port, database: 'postgres', secret: 'reader' };
    return {
      name: 'shop',
      postgres: {
        ...server,
        query: 'SELECT * FROM sales',
        cursor: 'changed',
        lookBack: 0,
        deletedRows: 'keep',
        ...postgres,
      },
      mapping,
    };
  };
  beforeEach(() =>
    system().sql(`DROP TABLE IF EXISTS sales CASCADE;
      CREATE TABLE sales AS SELECT n AS id, 'c' || n AS customer, 'tea' AS product, 10 * n AS changed FROM generate_series(1, 40) n`),
  );

  test('the daily comparison repairs a silent change, and the manifest must say what deleted rows mean', async () => {
    const { sql, follow, held } = system();
    expect((await follow(shop({ deletedRows: undefined }), 0)).message).toContain('the line deletedRows: remove');
    await follow(shop(), 0);
    await sql("UPDATE sales SET product = 'jam' WHERE id = 1; DELETE FROM sales WHERE id = 2");
    expect((await follow(shop(), 23)).said).not.toContain('comparing');
    expect(await follow(shop(), 24)).toMatchObject({ state: 'Current' });
    expect(await held()).toEqual(expect.arrayContaining(['c1:jam', 'c2:tea']));
    expect(await held()).toHaveLength(40);

    const mirror = shop({ deletedRows: 'remove' });
    await follow(mirror, 27);
    expect(await held()).toHaveLength(39);
    await sql('DELETE FROM sales WHERE id <= 30');
    expect((await follow(mirror, 28, { compare: true })).message).toMatch(/^SourceShrinks: .* --confirm shop$/);
    expect(await held()).toHaveLength(39);
    expect(await follow(mirror, 29, { confirm: 'shop' })).toMatchObject({ state: 'Current' });
    expect(await held()).toHaveLength(10);
  });

  test('a comparison that the mapping refuses is a difference, and new rows still come', async () => {
    const { sql, follow, held } = system();
    await follow(shop({}, { key: 'id' }), 0);
    await sql("UPDATE sales SET product = 'jam' WHERE id = 1; INSERT INTO sales VALUES (41, 'new', 'ale', 410)");
    expect(await follow(shop({}, { key: 'id' }), 24)).toMatchObject({
      state: 'Current',
      differs: expect.stringContaining('KeyChanged'),
    });
    expect(await held()).toEqual(expect.arrayContaining(['c1:tea', 'new:ale']));
  });

  test('C4: a comparison brings a missed revocation without a time, and dates no known one again', async () => {
    const { sql, follow, store } = system();
    await sql("UPDATE sales SET product = 'no' WHERE id IN (1, 40)");
    const { mapping: _, ...source } = shop();
    const usages = [{ usage: 'marketing' }];
    const consents = { subject: 'customer', usages, state: 'product', revoked: ['no'], ignored: ['tea'] };
    for (const hour of [0, 1]) await follow({ ...source, consents }, hour);
    for (const subject of ['c1', 'c2', 'c40'])
      await store().consent({ subject, usage: 'marketing', state: 'granted', time: Date.now() });
    await sql("UPDATE sales SET product = 'no' WHERE id = 2");
    expect((await follow({ ...source, consents }, 24)).said).toMatch(/2 revocations, first row \d+, have no effect/);
    await follow({ ...source, consents }, 25);
    const select = `SELECT subject FROM subjects JOIN ${CONSENTING} USING (id) ORDER BY 1`;
    const granted = await store().database.read((own) => own.rows(select, { usage: 'marketing' }));
    expect(granted).toEqual([{ subject: 'c1' }, { subject: 'c40' }]);
  });

  test('a replica is named, and a row that reaches it far behind the cursor comes with the next read', async () => {
    const { sql, read, held } = system();
    await sql("CREATE SUBSCRIPTION copy CONNECTION '' PUBLICATION sales WITH (connect = false, slot_name = NONE)");
    expect(await read(shop())).toContain('note: a logical replica');
    await sql('DROP SUBSCRIPTION copy');
    await sql("INSERT INTO sales VALUES (41, 'late', 'ale', 15)");
    await read(shop());
    expect(await held()).toContain('late:ale');
  });

  test("a log's delete arrives, even with the cursor of the row that it deletes", async () => {
    const { sql, follow, held } = system();
    await sql("ALTER TABLE sales ADD op text DEFAULT 'I', ADD number serial");
    const mapping = { key: 'id', changed: 'replace', deleted: { column: 'op', values: ['D'] } };
    const latest = shop({ query: 'SELECT DISTINCT ON (id) * FROM sales ORDER BY id, number DESC' }, mapping);
    await follow(latest, 0);
    await sql("INSERT INTO sales SELECT id, customer, product, changed, 'D' FROM sales WHERE id IN (1, 40)");
    await follow(latest, 1);
    expect(await held()).not.toContain('c40:tea');
    await follow(latest, 24);
    expect(await held()).toHaveLength(38);
  });

  test('a new policy of row security removes nothing until it is confirmed, and is noted afterwards', async () => {
    const { sql, follow, held } = system();
    const whole = shop({ cursor: undefined });
    await follow(whole, 0);
    await sql('ALTER TABLE sales ENABLE ROW LEVEL SECURITY; CREATE POLICY most ON sales USING (id > 1)');
    expect((await follow(whole, 1)).message).toMatch(/^SourceShrinks: shop: row security of table sales/);
    expect(await held()).toHaveLength(40);
    await follow(whole, 2, { confirm: 'shop' });
    await sql('DELETE FROM sales WHERE id = 2');
    expect((await follow(whole, 3)).said).toContain('note: row security of table sales');
    expect(await held()).toHaveLength(38);
  });

  const quantity = { attributes: [{ attribute: 'purchase.quantity', column: 'n' }] };
  test.each([
    ["'Infinity'::numeric AS n", /ValueInvalid: shop: column n, row 1/],
    ['ARRAY[[1], [2]] AS n', /ColumnTypeInvalid: shop: column n is an array/],
    ['1 AS n, 2 AS n', /ColumnTwice: shop: column n is in the query twice/],
    ['(random() * 1e9)::int AS n', /CopyDiffers: shop: the copy has another sum of column "n"/],
  ])('%s is refused by column and cause', async (columns, says) => {
    expect(
      await system().read(shop({ query: `SELECT customer, ${columns} FROM sales`, cursor: undefined }, quantity)),
    ).toMatch(says);
    expect(await system().held()).toEqual([]);
  });

  test('a numeric with a negative scale keeps its value', async () => {
    const query = 'SELECT customer, 12300::numeric(5, -2) AS n FROM sales WHERE id = 1';
    await system().read(shop({ query, cursor: undefined }, quantity));
    expect(await system().held('"purchase.quantity"')).toEqual(['c1:12300']);
  });

  test('domains, enums and columns that are only reported are read', async () => {
    const { sql, read, held } = system();
    await sql("CREATE DOMAIN amount AS numeric(9, 2); CREATE TYPE kind AS ENUM ('tea')");
    const query = `SELECT customer, product::kind, (CASE id WHEN 1 THEN 'NaN' ELSE '3' END)::amount AS n, ARRAY[[1], [2]] AS grid,
      '::1'::inet AS address, interval '1 day' AS wait, 0.1::real AS share FROM sales WHERE id < 3`;
    const attributes = [...quantity.attributes, { attribute: 'purchase.commodity', column: 'product' }];
    expect(await read(shop({ query, cursor: undefined }, { attributes, others: 'report' }))).toContain('done: 2 rows');
    expect(await held('"purchase.commodity", "purchase.quantity"')).toEqual(['c1:tea', 'c2:tea:3']);
  });
};
