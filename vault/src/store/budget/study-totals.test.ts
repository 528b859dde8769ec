import { expect, test } from 'vitest';
import { sharedDatabase } from '../../testing/budget/shared-store.ts';
import { keepStudyCharges, recordStudyTask, studyProblem, takenByStudy } from './study-totals.ts';

const databaseWith = sharedDatabase();

test.each(['false', 'id > 1', 'true'])(
  'C5: a study counts each of its tasks once, unless it was given back, after pruning where %s',
  async (isPruned) => {
    const sql = await databaseWith(
      { ask: 1n },
      { ask: 2n, state: 'committed', used: 1n, isReplenished: true },
      { ask: 4n, state: 'released' },
      { ask: 8n },
      { ask: 16n },
    );
    for (const task of ['t1', 't1', 't2', 't3']) await recordStudyTask(sql, task, 1);
    await recordStudyTask(sql, 't4', 12);
    await keepStudyCharges(sql, `SELECT task FROM reservations WHERE ${isPruned}`);
    await sql.run(`DELETE FROM reservations WHERE ${isPruned}`);
    expect([await takenByStudy(sql, 1), await takenByStudy(sql, 12), await takenByStudy(sql, 2)]).toEqual([3n, 8n, 0n]);
  },
);

test.each([
  [40n, 30n, undefined],
  [40n, 31n, '75 % of it is left'],
  [10n, 1n, 'nothing is left'],
  [5n, 1n, 'nothing is left'],
])('C5: a study of %i that has taken 10 and asks for %i is told: %s', async (microRho, ask, rest) => {
  const sql = await databaseWith({});
  await recordStudyTask(sql, 't1', 1);
  expect(await studyProblem(sql, { request: 1, microRho }, ask)).toEqual(rest && expect.stringContaining(rest));
});

test('C5: the keys that a Vault has stored keep their meaning', async () => {
  const sql = await databaseWith({ ask: 10n });
  await sql.run("INSERT INTO meta VALUES ('study-task/t1', '3'), ('study-charge/3/t0', '5')");
  expect(await takenByStudy(sql, 3)).toBe(15n);
});
