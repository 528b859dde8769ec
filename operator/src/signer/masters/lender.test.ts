/** A run borrows from the last run's answer, through the real port. */
import { expect, test } from 'vitest';
import { ServerFailure } from '@scs/client/cluster';
import { openHistograms } from '@scs/client/internal/task/sealed-histograms.ts';
import { loadPostgres } from '@scs/client/postgres';
import { DAY_MS } from '@scs/protocol/core';
import type { Step } from '../records.ts';
import { NAME, RESULT_KEY, setUp, taskOf } from '../testing/served-masters.ts';
import { SHORT, SUM } from '../testing/test-signer.ts';

await loadPostgres();

const LAST_WEEK = 'purchase_day >= current_date - 7 AND purchase_day < current_date';
const WEEKLY_SUM = { sql: `${SUM.sql} WHERE ${LAST_WEEK}` };

/** Completes a run of two steps, and lets a week pass. */
const afterFirstRun = async (spec: object) => {
  const setting = await setUp(spec);
  const { served, sign } = setting;
  const bounds = await sign();
  await served.complete(bounds);
  const answering = await sign({ steps: [bounds] });
  expect([bounds.answers, answering.answers]).toEqual([false, true]);
  const { status } = await served.complete(answering);
  served.nowMs += 7 * DAY_MS;
  const last: Step = { ...answering, answer: { digest: '', isFinal: true, critical: [], status: status! } };
  return { ...setting, last, nextRun: { attempt: 2, superseded: [last] } };
};

test('the next run is one Task, whose record names the lender and holds the borrowed histogram', async () => {
  const { sign, last, nextRun } = await afterFirstRun(WEEKLY_SUM);
  const step = await sign(nextRun);
  expect(step).toMatchObject({
    name: `${NAME}-run2`,
    answers: true,
    lender: { name: NAME, signature: last.signature },
  });
  const [own, borrowed] = await Promise.all([last, step].map((one) => openHistograms(taskOf(one), RESULT_KEY.seed)));
  expect(borrowed![0]![1]).toEqual({ ...own![0]![1], borrowed: { times: 1, size: expect.any(Number) } });
});

test('a count takes its size from the last run, and is asked again though its text is the same', async () => {
  const { sign, nextRun } = await afterFirstRun({
    ...SHORT,
    sql: 'SELECT count(DISTINCT subject) FROM retail.purchase',
  });
  expect(await sign(nextRun)).toMatchObject({ name: `${NAME}-run2`, answers: true });
});

test.each<[string, Partial<Step>]>([
  ['is gone', { name: 'deleted' }],
  [
    'was overturned',
    { failure: { reason: 'Challenged', message: '', isFree: false, isPassing: false, mayPass: false, atMs: 0 } },
  ],
])('a run finds its own bounds if the last answer %s', async (_, change) => {
  const { sign, last } = await afterFirstRun(WEEKLY_SUM);
  const step = await sign({ attempt: 2, superseded: [{ ...last, ...change }] });
  expect([step.answers, step.lender]).toEqual([false, undefined]);
});

test('a run waits while the API server fails to show the last answer', async () => {
  const { served, sign, nextRun } = await afterFirstRun(WEEKLY_SUM);
  served.replies.set(`${NAME}-result`, { status: 503, body: {} });
  await expect(sign(nextRun)).rejects.toBeInstanceOf(ServerFailure);
});

test('a run that began without a lender takes none later, and its quote allows for both Tasks', async () => {
  const { served, masters, task, record, sign, nextRun } = await afterFirstRun(WEEKLY_SUM);
  const first = await sign({ attempt: 2 });
  expect((await masters.quote(task, { ...record, ...nextRun })).microRho).toBe(first.quote!.microRho);
  await served.complete(first);
  const second = await sign({ ...nextRun, steps: [first] });
  expect([second.answers, second.lender]).toEqual([true, undefined]);
});
