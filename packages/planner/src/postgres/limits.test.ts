import { afterEach, expect, test, vi } from 'vitest';
import { loadPostgres, readOnly, startPostgres } from './postgres.ts';

const EXCEEDED = { code: 'ComputeLimitExceeded' };
const ENDLESS = 'WITH RECURSIVE r(i) AS (SELECT 1::numeric UNION ALL SELECT i + 1 FROM r) SELECT max(i) FROM r';

afterEach(async () => {
  vi.unstubAllEnvs();
  // Later files of this worker hold the same instance, and need a running server.
  await loadPostgres();
});

test('an endless statement is stopped, its rollback hides nothing, and the next caller gets a new server', async () => {
  const postgres = await loadPostgres();
  expect(() => postgres.limited(() => readOnly(postgres).query(ENDLESS), 0.05)).toThrow(
    /more than 0.05 s.*SCS_SQL_SECONDS/,
  );
  expect(await postgres.whenReady(() => postgres.query('SELECT 1').rows)).toEqual([['1']]);
});

test('queries that are quick one by one share the time limit', async () => {
  const postgres = await loadPostgres();
  vi.stubEnv('SCS_SQL_SECONDS', '0.05');
  const forever = (): never => {
    for (;;) postgres.query('SELECT 1');
  };
  expect(() => postgres.limited(forever)).toThrow(expect.objectContaining(EXCEEDED));
});

test.each([
  ['memory', "SELECT length(repeat('x', 500000000))"],
  [
    'temporary files',
    "WITH RECURSIVE r(t) AS (SELECT repeat('x', 1000) UNION ALL SELECT t FROM r) SELECT count(*) FROM r",
  ],
  ['rows', "SELECT repeat('x', 1000), generate_series(1, 1000000000)"],
])('a statement is stopped when its %s would exceed the memory limit', async (_, sql) => {
  vi.stubEnv('SCS_SQL_MIB', '2');
  const postgres = await startPostgres();
  expect(() => readOnly(postgres).query(sql)).toThrow(/memory limit of 2 MiB.*SCS_SQL_MIB/);
});
