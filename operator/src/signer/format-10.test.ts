/** Today's signer takes over the cluster that the tenth release left, and pays no open run twice. */
import { expect, test } from 'vitest';
import { loadPostgres } from '@scs/client/postgres';
import { releasedCluster, releasedManifests, takeOver } from './testing/released-signer.ts';

await loadPostgres();

const STOPPED = releasedCluster(10, 'stopped');
const LATER = releasedCluster(10, 'later');
const NOTHING = { signed: 0, sent: [] };
const ONE_TASK = { signed: 1, sent: ['new'] };

const WEDNESDAY = Date.parse('2027-01-06T02:00:00Z');
/** The release printed these sums for the second and the third run of `daily`. */
const [SECOND_RUN, THIRD_RUN] = ['\n2844977,', '\n2878867,'];

test('each record opens with its steps, also where a known fault touched the answer', async () => {
  const { signer } = await takeOver(STOPPED);
  const records = await signer.context.records.all();
  expect(Object.fromEntries(records.map(({ name, steps }) => [name, steps.map((step) => step.name)]))).toEqual({
    daily: ['daily-b326542348-run3'],
    'finding-bounds': ['finding-bounds-60c40ecbab-1'],
    'left-join': ['left-join-cca6a70f6f-1', 'left-join-cca6a70f6f'],
    'not-in': ['not-in-62068dfb99'],
  });
});

test('a schedule waits for its open run, and keeps its last answer meanwhile', async () => {
  const { signer, spending } = await takeOver(STOPPED);
  expect([await signer.after(0, 'daily'), await spending()]).toEqual(['Ready Answered', NOTHING]);
  expect(signer.answer('daily')).toContain(SECOND_RUN);
  expect(signer.logger.lines.filter(({ level }) => level !== 'info')).toEqual([]);
});

test('the open run gives its answer for free, and the next begins when it is due', async () => {
  const { signer, spending } = await takeOver(LATER);
  expect([await signer.after(0, 'daily'), await spending()]).toEqual(['Ready Answered', NOTHING]);
  expect(signer.answer('daily')).toContain(THIRD_RUN);
  await signer.after(WEDNESDAY - 1000 - signer.clock.now(), 'daily');
  expect(await spending()).toEqual(NOTHING);
  expect([await signer.after(1000, 'daily'), await spending()]).toEqual(['Ready Answered', ONE_TASK]);
});

test("a Task that is created again gets the open run's answer for free", async () => {
  const { signer, spending } = await takeOver(LATER);
  signer.cluster.remove('Secret', 'daily-result');
  signer.cluster.put(releasedManifests(10).findLast(({ metadata }) => metadata.name === 'daily')!);
  expect([await signer.after(0, 'daily'), await spending()]).toEqual(['Ready Answered', NOTHING]);
  expect(signer.answer('daily')).toContain(THIRD_RUN);
});

test('a question goes on from the bounds that it has paid for', async () => {
  const { signer, spending } = await takeOver(LATER);
  expect([await signer.after(0, 'finding-bounds'), await spending()]).toEqual(['Reconciling Submitted', ONE_TASK]);
  const { steps } = (await signer.context.records.all()).find(({ name }) => name === 'finding-bounds')!;
  expect(steps.map((step) => step.answers)).toEqual([false, true]);
});
