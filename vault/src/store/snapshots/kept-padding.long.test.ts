/** B4: a submitter's kept features don't steer the size of a snapshot. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { quoteLiteral } from '@scs/protocol/core';
import { aQueryPlan } from '@scs/protocol/testing/plans.ts';
import { importConsents, importRecords } from '../../import/import.ts';
import { DOMAIN, parquetOf, PRODUCER } from '../../testing/a-store.ts';
import { plainSegment } from '../../testing/store-contents.ts';
import { aStore } from '../../testing/store-for-test.ts';
import { encodeReadSet } from './read-set.ts';

const SUBJECTS = 3000;
const NAMES = ['a', 'b', 'c', 'd'];
const RANDOM = 'unhex(md5(id::VARCHAR))';
const ZEROS = "unhex(repeat('00', 16))";
/** Each program gives its participants and their values, as SQL over the subject's ID. */
const PROGRAMS = [
  ['true', ZEROS],
  ['false', ZEROS],
  ['true', RANDOM],
  ['hash(id) % 2 = 0', RANDOM],
  ['true', `if(id <= 1000, ${RANDOM}, ${ZEROS})`],
] as const;

test.each([
  ['one record each', '1'],
  ['from 1 to 80 records each', 'if(i % 4 = 0, 1, 1 + hash(i) % 80)::BIGINT'],
])('B4: with %s, all programs give one size, and their values arrive', async (_, records) => {
  const { store } = await aStore();
  const file = async (select: string) => ({ path: await parquetOf(store, select), format: 'parquet' as const });
  const purchases = `SELECT 's' || i AS subject, DATE '2017-01-01' + (hash(i, j) % 300)::INT AS "purchase.day", '${PRODUCER}' AS producer,
    'item ' || hash(j, i) % 50 AS "purchase.commodity" FROM range(${SUBJECTS}) s(i), range(${records}) r(j)`;
  await importRecords(store, DOMAIN, await file(purchases), () => undefined);
  const consents = `SELECT 's' || i AS subject, 'marketing' AS usage, 'granted' AS state, TIMESTAMPTZ '2024-01-01 00:00:00Z' AS time FROM range(${SUBJECTS}) s(i)`;
  await importConsents(store, await file(consents), Date.now(), () => undefined);
  const sizes = new Set<number>();
  for (const [i, [tookPart, numbers]] of PROGRAMS.entries()) {
    const keeper = `k${i}`;
    const task = `t${i}`;
    await store.write('keep', (sql) =>
      sql.run(`INSERT INTO feature_values SELECT '${keeper}', id, ${tookPart}, ${numbers} FROM subjects`),
    );
    const domain = encodeReadSet(
      aQueryPlan({ domain: DOMAIN }),
      NAMES.map((name, place) => ({ task: keeper, place, name })),
    );
    await store.reserve({ task, submitter: '0x01', nonce: task, domain, usage: 'marketing', ask: 1n, limit: 100n });
    const snapshot = await store.snapshot((await store.reservation(task))!.snapshot);
    const segment = snapshot.ranges[0]!.segments[0]!;
    sizes.add(segment.bytes);
    const path = join(store.folders.incoming, `${task}.parquet`);
    await writeFile(path, await plainSegment(store, segment));
    const read = (query: string) => store.database.read((sql) => sql.rows(query));
    expect(await read(`SELECT DISTINCT subject AS id, "kept/a" AS a FROM ${quoteLiteral(path)} ORDER BY id`)).toEqual(
      await read(
        `SELECT id, if(took_part, numbers[1:4]::BIT::INTEGER::BIGINT, NULL) AS a FROM feature_values WHERE task = '${keeper}' ORDER BY id`,
      ),
    );
    const [used] = await read(
      `SELECT sum(total_compressed_size)::BIGINT AS n FROM parquet_metadata(${quoteLiteral(path)}) WHERE path_in_schema = 'kept/a'`,
    );
    expect(Number(used!['n']) / SUBJECTS).toBeLessThan(16);
  }
  expect(sizes.size).toBe(1);
});
