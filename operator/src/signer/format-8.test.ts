/** Today's signer takes over the cluster that the eighth release left, and pays nothing again. */
import { expect, test } from 'vitest';
import { loadPostgres } from '@scs/client/postgres';
import type { Task } from '@scs/protocol/resources';
import { generationsAt, inForceSinceMs } from './policy.ts';
import { releasedCluster, releasedManifests, takeOver } from './testing/released-signer.ts';
import { BINDING, PROBES } from './testing/test-signer.ts';

await loadPostgres();

const CLUSTERS = { stopped: releasedCluster(8, 'stopped'), later: releasedCluster(8, 'later') };

const NOTHING = { signed: 0, sent: [] };

test.each([
  ['stopped', 'answered', 'Ready', NOTHING],
  ['stopped', 'default-quorum', 'Ready', NOTHING],
  ['stopped', 'fit', 'Ready', NOTHING],
  ['stopped', 'provisional', 'Ready AnsweredInPart', NOTHING],
  ['stopped', 'rejected', 'Stalled EscrowInsufficient', NOTHING],
  ['stopped', 'misspelt', 'Stalled SqlUnknownName', NOTHING],
  ['stopped', 'running', 'Reconciling', NOTHING],
  ['stopped', 'unconfirmed', 'Reconciling', NOTHING],
  ['stopped', 'finding-bounds', 'Reconciling', NOTHING],
  ['stopped', 'unsent', 'Reconciling Submitted', { signed: 0, sent: ['recorded'] }],
  ['later', 'provisional', 'Ready', NOTHING],
  ['later', 'running', 'Ready', NOTHING],
  ['later', 'unconfirmed', 'Ready', NOTHING],
  ['later', 'finding-bounds', 'Reconciling Submitted', { signed: 1, sent: ['new'] }],
] as const)('%s: the Task %s is %s, also when it is created again', async (moment, name, shown, spent) => {
  const { signer, spending } = await takeOver(CLUSTERS[moment]);
  await signer.reconcile(name);
  expect(signer.shown(name)).toContain(shown);
  const answer = signer.answer(name);
  const { status, ...task } = signer.task(name)!;

  signer.cluster.put({ ...task, metadata: { name, namespace: 'roastery' } });
  await signer.reconcile(name);
  expect(signer.shown(name)).toContain(shown);
  expect([signer.answer(name), signer.task(name)?.status?.signer]).toEqual([answer, status?.signer]);
  expect(await spending()).toEqual(spent);
  expect(signer.logger.lines.filter(({ level }) => level !== 'info')).toEqual([]);
});

test('a Task that was deleted gets its answer when it is applied again', async () => {
  const { signer, spending } = await takeOver(CLUSTERS.stopped);
  signer.cluster.put(releasedManifests(8).find(({ metadata }) => metadata.name === 'deleted')!);
  await signer.reconcile('deleted');
  expect([signer.shown('deleted'), await spending()]).toEqual(['Ready Answered', NOTHING]);
});

test('the manifests get their answers under a definition without a default quorum', async () => {
  const { signer, spending } = await takeOver(CLUSTERS.stopped);
  const { spec } = signer.task('default-quorum')!;
  const csv = signer.answer('default-quorum');
  signer.apply({ sql: undefined, ...spec, coordination: undefined }, 'default-quorum');
  expect(await signer.after(0, 'default-quorum')).toContain('Ready');
  expect([signer.answer('default-quorum'), await spending()]).toEqual([csv, NOTHING]);
});

test.each([
  ["under release 8's policy", ['edit probe']],
  ['while the policy was off', PROBES],
])('an edit %s is never signed, and its rollback is free', async (_, passing) => {
  const { signer, spending } = await takeOver(CLUSTERS.stopped);
  const { context, failures, clock } = signer;
  const [csv, denial, { deadlineSeconds }] = [
    signer.answer('answered'),
    failures.get('probe')!,
    signer.task('answered')!.spec,
  ];
  for (const probe of passing) failures.delete(probe);
  signer.edit({ deadlineSeconds: 601 }, 'answered');
  expect(await signer.after(0, 'answered')).toBe('Stalled SignerPolicyMissing');

  for (const probe of passing) failures.set(probe, denial);
  signer.install(BINDING, { name: context.config.policy });
  clock.advance(60_000);
  await generationsAt(context, await inForceSinceMs(context));
  expect([await signer.after(0, 'answered'), signer.answer('answered')]).toEqual(['Stalled EditorUnknown', csv]);
  signer.edit({ deadlineSeconds }, 'answered');
  expect(await signer.after(0, 'answered')).toContain('Ready');
  expect([signer.answer('answered'), await spending()]).toEqual([csv, NOTHING]);
});

test.each([5, 6])("a fit that one master's status stops after %i of 6 rounds is not final", async (count) => {
  const { signer } = await takeOver(CLUSTERS.stopped);
  const csv = signer.answer('fit');
  const signed = signer.cluster.find<Task>('Task', signer.task('fit')!.status!.signer!.task!)!;
  const { training } = signed.status!;
  const cut = { ...training, rounds: training!.rounds!.slice(0, count), stoppedBy: 'Budget' };
  signer.cluster.put({ ...signed, status: { ...signed.status, training: cut } });
  await signer.reconcile('fit');
  expect(signer.task('fit')?.status?.state).not.toBe('completed');
  signer.cluster.put(signed);
  await signer.reconcile('fit');
  expect([signer.answer('fit'), signer.task('fit')?.status?.state]).toEqual([csv, 'completed']);
});
