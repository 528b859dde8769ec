import { cp, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { aFolder, openStore } from '../../testing/a-store.ts';
import { watchForPlainFiles } from '../../testing/plain-files.ts';
import { aStore } from '../../testing/store-for-test.ts';

test('arms of a UNION ALL that share a join keep their rows', async () => {
  const { store } = await aStore();
  const joined = 'FROM people p LEFT JOIN words w ON true';
  const condition = '(NOT p.erased AND substring(w.usage FROM -4294967296) <> w.usage)';
  await store.database.write(async (sql) => {
    await sql.run('CREATE TABLE people AS SELECT false AS erased');
    await sql.run("CREATE TABLE words AS SELECT 'marketing' AS usage");
  });
  const query = `SELECT count(*) AS n FROM (${joined} WHERE NOT ${condition} UNION ALL ${joined} WHERE ${condition} IS NULL)`;
  expect(await store.database.read((sql) => sql.rows(query))).toEqual([{ n: 1n }]);
});

test('B8: a Vault that was killed while it had spilled to disk leaves no readable row, opens, and frees that space', async () => {
  const killed = await aFolder();
  const restarted = await aFolder();
  for (const { remove } of [killed, restarted]) onTestFinished(remove);
  const spilled = async (folder: string) =>
    (await readdir(join(folder, 'data/spill'), { recursive: true })).filter((name) => name.endsWith('.tmp'));
  const store = await openStore(killed.folder, { memoryLimitBytes: 32 * 1024 ** 2 });
  await store.database.write(async (sql) => {
    await sql.run("CREATE TEMP TABLE large AS SELECT 'qzjxkv' || hash(i) FROM range(1500000) t(i)");
    await cp(join(killed.folder, 'data'), join(restarted.folder, 'data'), { recursive: true });
  });
  await store.close();
  expect(await spilled(restarted.folder)).not.toEqual([]);
  const watch = watchForPlainFiles(restarted.folder, 'qzjxkv');
  watch.look();
  expect([...watch.plain]).toEqual([]);
  const again = await openStore(restarted.folder);
  expect(await spilled(restarted.folder)).toEqual([]);
  await again.close();
});

test('a later store of the same process also refuses extensions without a signature', async () => {
  await aStore();
  const { store } = await aStore();
  const query = "SELECT current_setting('allow_unsigned_extensions') AS allowed";
  expect(await store.database.read((sql) => sql.rows(query))).toEqual([{ allowed: false }]);
});
