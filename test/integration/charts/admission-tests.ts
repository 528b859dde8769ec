import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import { actorKey } from '@scs/protocol/testing/keys.ts';
import { aTrainTask, aWorldForTraining } from '@scs/protocol/testing/rounds.ts';
import { nextRound } from '@scs/protocol/rules';
import type { Cluster } from '@scs/operator/internal/kube/client.ts';
import { isApiError } from '@scs/operator/internal/kube/errors.ts';
import { ConfigMap, scpKind } from '@scs/operator/internal/kube/kinds.ts';
import type { KubeObject } from '@scs/operator/internal/kube/objects.ts';
import { MASTER_MANAGER } from '@scs/operator/internal/master/projection/results/result-files.ts';
import { roundObject } from '@scs/operator/internal/master/projection/training.ts';
import { writeStatus } from '@scs/operator/internal/master/projection/write-object.ts';
import { LONG_RUN } from '@scs/protocol/testing/long-run.ts';
import { beforeAll, describe, expect, test } from 'vitest';
import { until } from '../../../tools/cluster/api.ts';
import { kubectlOf } from '../../../tools/cluster/kubectl.ts';
import { minimalSpec } from '../crds/objects.ts';
import { clusterOf, scp, scsValues, SUBMITTERS } from './installed.ts';
import { installed } from './rig.ts';

/** The API server stamps and checks who submits a Task, and nobody else can end it (N5). */
const STAMP = `${scp}/submitted-by`;
let cluster: Cluster;

const roastery = actorKey('roastery').address;
const specOf = (submitter: string) => ({
  class: 'query',
  submitter,
  usage: 'marketing',
  query: { domain: 'retail.purchase', groupBy: 'age_group' },
  privacy: { epsilon: '0.5', minimumResultCardinality: 20 },
  maxFee: '25',
  resultKey: 'b'.repeat(64),
  authorization: minimalSpec.authorization,
});
const aTask = (name: string, submitter = actorKey('nobody yet').address, stamp?: string): KubeObject =>
  ({
    apiVersion: `${scp}/v1alpha1`,
    kind: 'Task',
    metadata: { namespace: SUBMITTERS, name, ...(stamp !== undefined && { annotations: { [STAMP]: stamp } }) },
    spec: specOf(submitter),
  }) as KubeObject;
const as = (user: string): Cluster => clusterOf(installed.plane.user(user, ['submitters']));
/**
 * A new policy takes up to a second to act, and a new kind a little longer: masters wait for the
 * same.
 */
const inForce = (what: string, probe: () => Promise<unknown>): Promise<unknown> =>
  until(
    what,
    () =>
      probe().then(
        () => undefined,
        (thrown: unknown) => {
          if (isApiError(thrown, 'Forbidden')) return true;
          throw thrown;
        },
      ),
    { timeoutMs: 120_000 },
  );

beforeAll(async () => {
  cluster = installed.cluster;
  await inForce('the stamp checked', () => cluster.create(aTask('probe', roastery, 'somebody'), { dryRun: true }));
  await inForce('the presenter checked', () => cluster.create(aTask('probe', roastery), { dryRun: true }));
});

test('a Task is stamped with who sent it, and the stamp is what masters read', async () => {
  const task = await as('roastery').create(aTask('stamped', roastery));
  expect(task.metadata.annotations).toEqual({ [STAMP]: 'roastery' });
});

test('a forged stamp is refused, and told what to do', async () => {
  await expect(as('stranger').create(aTask('forged', undefined, 'roastery'))).rejects.toMatchObject({
    code: 'Forbidden',
    message: expect.stringContaining(
      `annotation ${STAMP} must name who submits the Task: write stranger, or use kubectl symphony submit`,
    ) as unknown,
  });
});

test('naming oneself is no forgery', async () => {
  const task = await as('roastery').create(aTask('honest', roastery, 'roastery'));
  expect(task.metadata.annotations).toEqual({ [STAMP]: 'roastery' });
});

test.each([
  ['another name', { [STAMP]: 'robot' }],
  ['none', {}],
])('a stamp stays: %s is refused, whoever asks', async (_, annotations) => {
  const name = `stays-${Object.keys(annotations).length}`;
  const task = await as('roastery').create(aTask(name, roastery));
  for (const who of [as('roastery'), as('robot'), cluster])
    await expect(who.replace({ ...task, metadata: { ...task.metadata, annotations } })).rejects.toMatchObject({
      code: 'Forbidden',
      message: expect.stringContaining(`annotation ${STAMP} can't be changed`) as unknown,
    });
});

if (LONG_RUN)
  test.each([
    ['client-side', []],
    ['server-side', ['--server-side']],
  ])('kubectl apply of the same manifest twice, %s, by another user of the actor too', async (way, flags) => {
    const manifest = aTask(`twice-${way}`, roastery);
    for (const user of ['roastery', 'roastery', 'robot']) {
      const mine = await kubectlOf(installed.plane.user(user, ['submitters']));
      const file = join(installed.plane.folder, `${way}.json`);
      writeFileSync(file, JSON.stringify(manifest));
      await mine('apply', ...flags, '-f', file);
    }
    const task = await cluster.get({ kind: scpKind('Task'), namespace: SUBMITTERS, name: `twice-${way}` });
    expect(task?.metadata.annotations?.[STAMP]).toBe('roastery');
  });

test("somebody else's actor is refused by the API server, with advice", async () => {
  await expect(as('stranger').create(aTask('stolen', roastery))).rejects.toMatchObject({
    code: 'Forbidden',
    message: expect.stringContaining(
      `user stranger may not present tasks of actor ${roastery}. Use one of the users registered for it, or your own actor in spec.submitter.`,
    ) as unknown,
  });
  // Even the cluster's administrator can't submit for somebody else unnoticed.
  await expect(cluster.create(aTask('stolen', roastery))).rejects.toMatchObject({ code: 'Forbidden' });
});

test('with many actors each checks its own tasks only; one without users checks none', async () => {
  for (const name of ['mill', 'bakery', 'roastery'])
    await as(name).create(aTask(`of-${name}`, actorKey(name).address), { dryRun: true });
  await expect(as('mill').create(aTask('x', actorKey('bakery').address), { dryRun: true })).rejects.toMatchObject({
    code: 'Forbidden',
  });
  await as('stranger').create(aTask('unrelated'), { dryRun: true });
  await as('stranger').create(aTask('of-open', actorKey('open').address), { dryRun: true });
});

describe('who may end a Task', () => {
  const ref = (name: string) => ({ kind: scpKind('Task'), namespace: SUBMITTERS, name });
  const refused = {
    code: 'Forbidden',
    message: expect.stringContaining(
      'may not delete this Task: that would cancel it, and delete its result',
    ) as unknown,
  };

  test('a stranger with every right to Tasks is refused, one by one and all at once', async () => {
    await as('roastery').create(aTask('paid', roastery));
    await as('stranger').create(aTask('of-a-stranger'));
    await expect(as('stranger').delete(ref('paid'))).rejects.toMatchObject(refused);
    const stranger = await kubectlOf(installed.plane.user('stranger', ['submitters']));
    const path = `/apis/${scp}/v1alpha1/namespaces/${SUBMITTERS}/tasks`;
    expect(await stranger.attempt('delete', '--raw', path)).toMatchObject({ code: 1 });
    expect(await cluster.get(ref('paid'))).toBeDefined();
  });

  test('nor does a stranger have the garbage collector delete it, by naming an owner that is not there', async () => {
    const task = await as('roastery').create(aTask('owned', roastery));
    const ownerReferences = [
      { apiVersion: 'v1', kind: 'ConfigMap', name: 'gone', uid: '00000000-0000-0000-0000-000000000000' },
    ];
    await expect(
      as('stranger').replace({ ...task, metadata: { ...task.metadata, ownerReferences } }),
    ).rejects.toMatchObject({
      code: 'Forbidden',
      message: expect.stringContaining('may not change the owners of this Task') as unknown,
    });
    await as('stranger').replace({ ...task, metadata: { ...task.metadata, labels: { seen: 'yes' } } });
  });

  test.each([
    ['the user who presented it', 'roastery', roastery],
    ["another user of the actor's", 'robot', roastery],
    ['the user who presented it for an actor without users', 'stranger', actorKey('open').address],
  ])('%s may', async (_, user, submitter) => {
    await as(user === 'robot' ? 'roastery' : user).create(aTask('ends', submitter));
    expect(await as(user).delete(ref('ends'))).toBe('deleted');
  });

  test('a later session of the AWS role that presented it may, and another role may not', async () => {
    const session = (role: string, time: number) => as(`arn:aws:sts::1:assumed-role/${role}/botocore-session-${time}`);
    await session('a', 1_800_000_000).create(aTask('on-eks'));
    await expect(session('ab', 1_800_000_000).delete(ref('on-eks'))).rejects.toMatchObject(refused);
    expect(await session('a', 1_800_003_600).delete(ref('on-eks'))).toBe('deleted');
  });

  test('who may delete the namespace may delete a Task in it', async () => {
    await as('roastery').create(aTask('cleared', roastery));
    expect(await cluster.delete(ref('cleared'))).toBe('deleted');
  });

  test("Kubernetes' own controllers do: a Task goes with its owner, and with its namespace", async () => {
    await installed.plane.restartControllers();
    const namespace = 'elsewhere';
    const here = (name: string) => ({ kind: scpKind('Task'), namespace, name });
    const owner = await cluster.create<KubeObject>({
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { namespace, name: 'owner' },
    });
    const ownerReferences = [{ apiVersion: 'v1', kind: 'ConfigMap', name: 'owner', uid: owner.metadata.uid! }];
    for (const [name, more] of Object.entries({ owned: { ownerReferences }, alone: {} })) {
      const task = aTask(name);
      await cluster.create({ ...task, metadata: { ...task.metadata, namespace, ...more } });
    }
    const gone = (name: string) => async () => ((await cluster.get(here(name))) === undefined ? true : undefined);
    await cluster.delete({ kind: ConfigMap, namespace, name: 'owner' });
    await until('the owned Task collected', gone('owned'), { timeoutMs: 120_000 });
    expect(await cluster.get(here('alone'))).toBeDefined();
    await installed.kubectl('delete', 'namespace', namespace, '--timeout=300s');
    expect(await cluster.get(here('alone'))).toBeUndefined();
  });
});

/** Limits what one dishonest master can do with its service account (N1). */
describe('a master', () => {
  const user = 'system:serviceaccount:scs:scs-master-1';
  const master = (): Cluster =>
    clusterOf(installed.plane.user(user, ['system:serviceaccounts', 'system:serviceaccounts:scs']), MASTER_MANAGER);
  const task = (name: string) => ({ kind: scpKind('Task'), namespace: SUBMITTERS, name });
  const map = (name: string, more: object = {}): KubeObject =>
    ({
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { namespace: SUBMITTERS, name, ...more },
      data: { a: 'b' },
    }) as KubeObject;
  const mapRef = (name: string) => ({ kind: ConfigMap, namespace: SUBMITTERS, name });
  const ours = { labels: { [`${scp}/task`]: 'u1' } };
  const forbidden = { code: 'Forbidden' };

  test.each([
    ['without ttlSecondsAfterFinished', {}, 'completed', false],
    ['that has not ended', { ttlSecondsAfterFinished: 60 }, 'dispatched', false],
    ['that has no status', { ttlSecondsAfterFinished: 60 }, undefined, false],
    ['that has ended and has ttlSecondsAfterFinished', { ttlSecondsAfterFinished: 60 }, 'rejected', true],
  ])('deletes a Task %s: %s, %s -> %s', async (what, more, state, allowed) => {
    const name = what.replaceAll(/[^a-z]+/g, '-');
    const plain = aTask(name, roastery) as KubeObject & { spec: object };
    const made = await as('roastery').create({ ...plain, spec: { ...plain.spec, ...more } } as KubeObject);
    if (state) await writeStatus(master(), 'Task', made, { state });
    if (allowed) expect(await master().delete(task(name))).toBe('deleted');
    else await expect(master().delete(task(name))).rejects.toMatchObject(forbidden);
  });

  test('I1: creates a round under its own name, and only beneath the parent that the round names', async () => {
    const world = aWorldForTraining();
    // The garbage collector removes a round whose owner does not exist.
    const { metadata } = await as('roastery').create(aTask('tea', roastery));
    const parent = {
      ...world.task(world.submit(aTrainTask().named('tea'))),
      namespace: SUBMITTERS,
      uid: metadata.uid!,
    };
    const round = roundObject(parent, nextRound(parent)!, await master().user());
    const owner = round.metadata.ownerReferences![0]!;
    const owners = [{ uid: 'ab' }, { name: 'te' }, { kind: 'Slice' }].map((change) => ({
      ownerReferences: [{ ...owner, ...change }],
    }));
    for (const change of [...owners, { ownerReferences: [] }, { name: 'coffee' }, { finalizers: ['example.org/stay'] }])
      await expect(master().create({ ...round, metadata: { ...round.metadata, ...change } })).rejects.toMatchObject(
        forbidden,
      );
    expect((await master().create(round)).metadata.annotations).toEqual({ [STAMP]: user });
    await expect(master().delete(task('tea-round-01'))).rejects.toMatchObject(forbidden);
  });

  test('creates no other Task but on trial', async () => {
    await master().create(aTask('by-a-master', undefined, user), { dryRun: true });
    await expect(master().create(aTask('by-a-master', undefined, user))).rejects.toMatchObject(forbidden);
  });

  test('writes and deletes ConfigMaps of results, and no others', async () => {
    await master().apply(map('coffee-result', ours));
    await master().apply({ ...map('coffee-result', ours), data: { a: 'c' } } as KubeObject);
    // Somebody with rights to ConfigMaps took the label off: masters put it back.
    const found = (await cluster.get(mapRef('coffee-result')))!;
    await cluster.replace({ ...found, metadata: { ...found.metadata, labels: {} } });
    await master().apply(map('coffee-result', ours));
    expect(await master().delete(mapRef('coffee-result'))).toBe('deleted');

    for (const name of ['settings', 'my-result']) {
      await cluster.apply(map(name));
      await expect(master().delete(mapRef(name))).rejects.toMatchObject(forbidden);
      await expect(master().apply(map(name, ours))).rejects.toMatchObject(forbidden);
    }
    await expect(master().create(map('new-settings', ours))).rejects.toMatchObject(forbidden);
    await expect(master().create(map('new-result'))).rejects.toMatchObject(forbidden);
  });

  test('keeps nobody from presenting Tasks, and lets nobody in, by an Actor that it makes up', async () => {
    const anActor = (name: string, submitter: string, kubernetesUsers: string[]) =>
      ({
        apiVersion: `${scp}/v1alpha1`,
        kind: 'Actor',
        metadata: { name, labels: { [`${scp}/role`]: 'submitter' } },
        spec: {
          address: submitter,
          publicKey: actorKey('roastery').publicKey,
          displayName: name,
          role: 'submitter',
          kubernetesUsers,
        },
      }) as KubeObject;
    await master().apply(anActor('false-roastery', roastery, ['stranger']));
    await master().apply(anActor('false-probe', actorKey('probe').address, ['nobody']));
    await as('roastery').create(aTask('still-mine', roastery));
    await expect(as('stranger').create(aTask('still-not-theirs', roastery))).rejects.toMatchObject(forbidden);
    // It does not act later, either: no policy reads Actors as its parameters.
    const policies = installed.rendered.filter(({ kind }) => kind === 'ValidatingAdmissionPolicy');
    expect(policies.filter(({ spec }) => Object.hasOwn(spec as object, 'paramKind'))).toMatchObject([
      { spec: { paramKind: { kind: 'Vault' } } },
    ]);
  });
});

// It comes last, because it installs another genesis.
if (LONG_RUN)
  test('N5: from version 6 on, the policy knows only the users that the values name', async () => {
    const upgrade = (...set: string[]) =>
      installed.helm.install('scs', 'scs', installed.plane.kubeconfig, {
        ...scsValues,
        set: [...scsValues.set, ...set],
        genesis: aGenesis(),
      });
    const presentedBy = (user: string) => as(user).create(aTask('later', roastery), { dryRun: true });
    await upgrade();
    await until('the empty list', () => presentedBy('stranger'), { timeoutMs: 120_000 });
    await upgrade(
      `admission.presenters[0].address=${roastery}`,
      'admission.presenters[0].kubernetesUsers={newcomer,team/*}',
    );
    await inForce('the listed presenter', () => presentedBy('stranger'));
    await presentedBy('team/ann');
    expect((await presentedBy('newcomer')).metadata.annotations).toEqual({ [STAMP]: 'newcomer' });
  });
