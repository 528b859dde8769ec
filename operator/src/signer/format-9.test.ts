/**
 * Today's signer takes over the cluster that the ninth release left. It signs nothing until a period is due, and
 * rewrites no answer's Secret.
 */
import { expect, test } from 'vitest';
import { loadPostgres } from '@scs/client/postgres';
import type { Secret } from '../kube/objects.ts';
import { releasedCluster, releasedManifests, takeOver } from './testing/released-signer.ts';
import type { TestSigner } from './testing/test-signer.ts';

await loadPostgres();

const CLUSTER = releasedCluster(9, 'stopped');
const NOTHING = { signed: 0, sent: [] };
const ONE_TASK = { signed: 1, sent: ['new'] };

const TUESDAY = Date.parse('2027-01-05T02:00:00Z');
const FRIDAY = Date.parse('2027-01-08T06:00:00Z');
const NEXT_YEAR = Date.parse('2028-02-01T00:00:00Z');

const shownAt = (signer: TestSigner, name: string, timeMs: number): Promise<string> =>
  signer.after(timeMs - signer.clock.now(), name);

/** Each has its resource version, which any write changes. */
const answers = ({ cluster }: TestSigner): Secret[] =>
  cluster.all<Secret>('Secret').filter(({ metadata }) => metadata.name.endsWith('-result'));

test.each([
  ['edited', 'Ready Answered', NEXT_YEAR],
  ['daily', 'Ready Answered', TUESDAY],
  ['weekly', 'Ready Answered', FRIDAY],
  ['misspelt', 'Stalled SqlUnknownName', NEXT_YEAR],
  ['rejected', 'Stalled EscrowInsufficient', NEXT_YEAR],
  ['gave-up', 'Stalled QuorumUnreachable', NEXT_YEAR],
])('the Task %s stays %s, at no cost and with the same Secrets', async (name, shown, untilMs) => {
  const { signer, spending } = await takeOver(CLUSTER);
  const released = answers(signer);
  expect(released).toHaveLength(3);
  expect([await signer.after(0, name), await shownAt(signer, name, untilMs - 1000)]).toEqual([shown, shown]);
  expect([await spending(), answers(signer)]).toEqual([NOTHING, released]);
  expect(signer.logger.lines.filter(({ level }) => level !== 'info')).toEqual([]);
});

test.each([
  ['daily', TUESDAY],
  ['weekly', FRIDAY],
])('the schedule %s begins one run when its period is due, and keeps its answer meanwhile', async (name, dueMs) => {
  const { signer, spending } = await takeOver(CLUSTER);
  const released = answers(signer);
  expect([await shownAt(signer, name, dueMs), await signer.after(1000, name)]).toEqual([
    'Ready Answered',
    'Ready Answered',
  ]);
  expect([await spending(), answers(signer)]).toEqual([ONE_TASK, released]);
});

test.each([
  ['edited', '300'],
  ['daily', '609'],
  ['weekly', '45_and_over,2358896'],
])('the Task %s gets its answer for free when it is created again', async (name, firstRow) => {
  const { signer, spending } = await takeOver(CLUSTER);
  signer.cluster.remove('Secret', `${name}-result`);
  signer.cluster.put(releasedManifests(9).findLast(({ metadata }) => metadata.name === name)!);
  expect([await signer.after(0, name), await spending()]).toEqual(['Ready Answered', NOTHING]);
  expect(signer.answer(name)).toContain(`\n${firstRow},`);
});

test.each([
  ['has seen the Task', true],
  ['was down', false],
])('white space, maxFee and a moved time pay nothing, if the new signer %s', async (_, hasSeen) => {
  const { signer, spending } = await takeOver(CLUSTER);
  const csv = signer.answer('weekly');
  if (hasSeen) await signer.reconcile('weekly');
  const sql = String(signer.task('weekly')!.spec['sql']).trim();
  signer.edit({ sql: hasSeen ? `  ${sql}` : sql, maxFee: '20', schedule: '0 4 * * 1' }, 'weekly');
  expect([await signer.after(0, 'weekly'), signer.answer('weekly'), await spending()]).toEqual([
    'Ready Answered',
    csv,
    NOTHING,
  ]);
});

test.each(['rejected', 'gave-up'])('the Task %s is tried again after the edit that it advises', async (name) => {
  const { signer, spending } = await takeOver(CLUSTER);
  await signer.reconcile(name);
  expect(signer.task(name)?.status?.message).toMatch(/To try again, edit the Task, as by a change of spec.maxFee.$/);
  for (const { metadata, ...domain } of signer.cluster.all('Domain'))
    signer.cluster.put({ ...JSON.parse(JSON.stringify(domain).replaceAll('"Away"', '"Serving"')), metadata });
  signer.edit({ maxFee: '20' }, name);
  expect([await signer.after(0, name), await spending()]).toEqual(['Reconciling Submitted', ONE_TASK]);
});

test('running schedules get their shares, and say if they do not last', async () => {
  const { signer } = await takeOver(CLUSTER);
  for (const name of ['weekly', 'daily']) await signer.reconcile(name);
  // Other questions have left 80 %, whose half pays 53 runs.
  expect(signer.task('weekly')?.status?.share).toMatchObject({ perRun: '0.753%' });
  // For the other usage, a begun question holds 10 %. Half of the rest pays 22 runs of 2 %.
  expect(signer.task('daily')?.status?.share).toMatchObject({ perRun: '2%', endsAt: '2027-01-25T02:00:00Z' });
});

test('the rollback of an edit brings back the earlier answer for free', async () => {
  const { signer, spending } = await takeOver(CLUSTER);
  signer.edit(releasedManifests(9).find(({ metadata }) => metadata.name === 'edited')!.spec, 'edited');
  expect([await signer.after(0, 'edited'), await spending()]).toEqual(['Ready Answered', NOTHING]);
  expect(signer.answer('edited')).toContain('\n594,');
});

test('a question goes on from the bounds that it has paid for', async () => {
  const { signer, spending } = await takeOver(CLUSTER);
  expect([await signer.after(0, 'finding-bounds'), await spending()]).toEqual(['Reconciling Submitted', ONE_TASK]);
  const { steps } = (await signer.context.records.all()).find(({ name }) => name === 'finding-bounds')!;
  expect(steps.map((step) => step.answers)).toEqual([false, true]);
});
