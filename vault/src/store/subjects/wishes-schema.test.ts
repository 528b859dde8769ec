/** The upgrade from format 10 finds each person's own grants, and has the sources of consents read again (rule C4). */
import { expect, test } from 'vitest';
import { rolledBackTables, type Rows } from '../../testing/subject-tables.ts';
import { appendJournal } from '../journaling/table.ts';
import { nameCodeSql } from './spellings.ts';
import { WISHES_MIGRATION } from './wishes-schema.ts';

const { sql, insert, lines } = await rolledBackTables();
const migrate = async (rows: Rows): Promise<void> => {
  await insert(rows);
  for (const table of ['name_keys', 'twins', 'consent_ends', 'own_grants', 'files_to_reread'])
    await sql.run(`DROP TABLE ${table}`);
  for (const statement of WISHES_MIGRATION) await sql.run(statement, { clock: 100 });
};

test("own grants come from the journal, except those before a person's erasure", async () => {
  for (const [account, granted, time] of [
    [1n, true, 5n],
    [1n, true, 7n],
    [2n, false, 8n],
  ])
    await appendJournal(sql, 'consent', { account, usage: 'marketing', granted, time });
  await sql.run('UPDATE journal SET sequence = 2 * sequence');
  await migrate({ erasures: '(1, 3, 6, 0)' });
  expect(await lines('FROM own_grants')).toEqual(['1 marketing 7']);
  for (const table of ['name_keys', 'twins', 'consent_ends']) expect(await lines(`FROM ${table}`)).toEqual([]);
});

test('near spellings get one code', async () => {
  await migrate({ subjects: "(1, '0042', 1), (2, '42', 2), (3, '43', 3)" });
  expect(await lines(`SELECT id FROM subjects WHERE name_code = ${nameCodeSql("'42'")}`)).toEqual(['1', '2']);
});

test('every source of consents is due at once, and its files are read again', async () => {
  await migrate({
    meta: `('consents/due', encode('[["crm",50],["shop",200]]'))`,
    'import_reports (kind, source, file, digest, notes)': `('consents', 'crm', 'a.csv', 'aa', NULL),
      ('consents', 'crm', 'b.csv', 'bb', '2 rows grant until a time to come'), ('records', 'crm', 'c.csv', 'cc', NULL)`,
  });
  expect(await lines("SELECT decode(value) FROM meta WHERE key = 'consents/due'")).toEqual([
    '[["crm",50],["shop",100]]',
  ]);
  expect(await lines('FROM files_to_reread')).toEqual(['crm a.csv false', 'crm b.csv true']);
});
