/** B4: a submitter's kept features don't steer the time in which a snapshot is cut. */
import { aQueryPlan } from '@scs/protocol/testing/plans.ts';
import { expect, test } from 'vitest';
import { importRecords } from '../../import/import.ts';
import { DOMAIN, parquetOf, PRODUCER } from '../../testing/a-store.ts';
import { aStore } from '../../testing/store-for-test.ts';
import type { Sql } from '../database/database.ts';
import { cutReadSet } from './changes.ts';
import { held } from './kept-hold.ts';
import { encodeReadSet } from './read-set.ts';
import { RANGE_LIMITS } from './segment-writer.ts';

const aClock = () => {
  let ms = 0;
  return { now: () => ms, sleep: (more: number) => Promise.resolve(void (ms += more)) };
};
const RANDOM = 'unhex(sha256(id::VARCHAR))';
const ZEROS = "unhex(repeat('00', 32))";
/** Each program gives its participants and their values, as SQL over the subject's ID. */
const PROGRAMS = [
  ['false', ZEROS],
  ['true', ZEROS],
  ['hash(id) % 2 = 0', RANDOM],
  ['true', RANDOM],
] as const;

test('B4: all programs give one time, on a clock that counts the bytes written', async () => {
  const { store } = await aStore();
  const purchases = `SELECT 's' || i % 1000 AS subject, DATE '2017-01-01' + i::INT % 300 AS "purchase.day",
    '${PRODUCER}' AS producer FROM range(3000) s(i)`;
  await importRecords(store, DOMAIN, { path: await parquetOf(store, purchases), format: 'parquet' }, () => undefined);
  const times = new Set<number>();
  for (const [i, [tookPart, numbers]] of PROGRAMS.entries()) {
    await store.write('keep', (sql) =>
      sql.run(`INSERT INTO feature_values SELECT 'k${i}', id, ${tookPart}, ${numbers} FROM subjects`),
    );
    const kept = [0, 7].map((place) => ({ task: `k${i}`, place, name: `f${place}` }));
    const clock = aClock();
    await store.database.read((real) => {
      const rows: Sql['rows'] = async (text, values) => {
        const result = await real.rows(text, values);
        const path = /^COPY [^]* TO ('[^']+')/.exec(text)?.[1];
        const bytes = `SELECT sum(total_compressed_size)::BIGINT AS n FROM parquet_metadata(${path})`;
        if (path) await clock.sleep(Number((await real.rows(bytes))[0]!['n']));
        return result;
      };
      const folders = store.folders;
      const beforeSealing = () => Promise.resolve();
      const context = { folders, limits: RANGE_LIMITS, kept, time: 0, clock, beforeSealing, onStep: undefined };
      const basis = { columns: ['purchase.day'], versions: [], sequence: 0n };
      return cutReadSet(
        { ...context, sql: { ...real, rows } },
        encodeReadSet(aQueryPlan({ domain: DOMAIN }), kept),
        basis,
      );
    });
    times.add(clock.now());
  }
  expect(times.size).toBe(1);
  expect(times).not.toContain(0);
});

test.each([
  [0, 200],
  [200, 200],
  [201, 400],
  [401, 800],
])('B4: after made-up values of 100 ms, work of %i ms ends at %i ms', async (busyMs, endMs) => {
  const clock = aClock();
  await held(clock, 100, () => clock.sleep(busyMs));
  expect(clock.now()).toBe(endMs);
});
