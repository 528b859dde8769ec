import { expect, test } from 'vitest';
import type { Slice, Vault } from '@scs/protocol/resources';
import { silent } from '@scs/runtime/testing/loggers.ts';
import type { Pod } from '../../kube/objects.ts';
import { MemoryCluster } from '../../kube/testing/memory-cluster.ts';
import { NotAdmitted } from '../admission-guard.ts';
import { aConfig } from '../testing/a-config.ts';
import type { TaskLoad } from './warm-places.ts';
import { WarmPods } from './warm-pods.ts';
import type { WorkerPort } from './warm-workers.ts';

const config = aConfig({ SCS_WARM_LEAST: '1' });
const sliceOf = (taskUid: string, vault = 'shoppers'): Slice => ({
  apiVersion: 'scp.symphony.foundation/v1alpha1',
  kind: 'Slice',
  metadata: { name: `${taskUid}-${vault}`, namespace: 'alder', uid: `slice-${taskUid}` },
  spec: {
    taskUid,
    taskName: 'coffee',
    taskNamespace: 'roastery',
    role: 'slice',
    vault,
    envelopeDigest: '0'.repeat(64),
    deadline: '2026-01-01T00:00:00Z',
  },
});
const shoppers = { metadata: { name: 'shoppers' }, status: { registeredAtHeight: 1 } } as Vault;
const never = new AbortController().signal;

/** A cluster whose pods run as soon as they are made. */
const setUp = (places = 1) => {
  const workers = new Map<string, { tasks: Map<string, string>; away: boolean }>();
  const time = { now: 0 };
  const line = new Set(['u1', 'u2', 'u3']);
  const turns: string[] = [];
  const cluster = new MemoryCluster([], () => time.now);
  const pods = () => cluster.all<Pod>('Pod');
  cluster.onWrite = ({ verb, name }) => {
    if (verb !== 'create') return;
    const podIP = `10.0.0.${workers.size + 1}`;
    workers.set(podIP, { tasks: new Map(), away: false });
    const status = { phase: 'Running', podIP, conditions: [{ type: 'Ready', status: 'True' }] };
    cluster.put({ ...cluster.find('Pod', name!)!, status });
  };
  const context = {
    cluster,
    config,
    enterprise: `0x${'a'.repeat(64)}`,
    aggregates: false,
    simulated: true,
    trustDigest: 'genesis',
    owner: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'scs-agent', uid: 'deployment' },
    now: () => time.now,
    line: () => [...line].map((task) => ({ task, since: 0, progress: 0 })),
    patienceMs: 15_000,
    executionMs: 30_000,
    loadOf: (): TaskLoad => 'short',
    onNews: (task: string) => void turns.push(task),
    pods,
    vaults: () => [shoppers],
    connect: (podIp: string): WorkerPort => {
      const worker = workers.get(podIp)!;
      const answer = async () => {
        if (worker.away) throw new Error('away');
        const tasks = [...worker.tasks].map(([task, code]) => ({ task, code, message: code && 'It failed.' }));
        return { task: tasks[0]?.task ?? '', tasks, places };
      };
      return {
        serve: ({ task }) => {
          if (task !== '' && worker.tasks.size < places) worker.tasks.set(task, '');
          return answer();
        },
        leave: ({ task }) => {
          line.delete(task);
          worker.tasks.delete(task);
          return answer();
        },
        close: () => undefined,
      };
    },
    onChange: () => undefined,
    log: silent,
  };
  return { context, time, turns, pods, workers, warm: new WarmPods(context) };
};

const done = async (warm: WarmPods, task: string) =>
  warm.leave(sliceOf(task), await warm.find(sliceOf(task), never), never);

test('one pod is kept for a Vault; it serves one task after the other', async () => {
  const { warm, pods } = setUp();
  await warm.reconcile('shoppers', never);
  await warm.reconcile('shoppers', never);
  expect(pods()).toHaveLength(1);
  for (const task of ['u1', 'u2']) {
    const pod = await warm.take(sliceOf(task), never);
    expect(pod).toMatchObject({ metadata: { name: expect.stringMatching(/^shoppers-warm-/) } });
    expect(await warm.find(sliceOf(task), never)).toBe(pod);
    expect(await warm.take(sliceOf('u3'), never)).toBe('waiting');
    await done(warm, task);
    expect(await warm.find(sliceOf(task), never)).toBeUndefined();
  }
  expect(pods()).toHaveLength(1);
});

test('a pod serves as many tasks at once as it and the settings allow, also for a restarted agent', async () => {
  const { context, pods } = setUp(64);
  const limited = { ...context, loadOf: (): TaskLoad => 'none', config: { ...config, tasksPerWarmPod: 2 } };
  const warm = new WarmPods(limited);
  await warm.reconcile('shoppers', never);
  const [pod] = pods();
  const taken = await Promise.all(['u3', 'u2', 'u1'].map((task) => warm.take(sliceOf(task), never)));
  expect(taken).toEqual(['waiting', pod, pod]);
  const restarted = new WarmPods(limited);
  expect(await restarted.take(sliceOf('u3'), never)).toBe('waiting');
  await done(restarted, 'u2');
  expect(await restarted.take(sliceOf('u3'), never)).toBe(pod);
  expect(restarted.tasksOf(pod!.metadata.name)).toEqual(['u1', 'u3']);
});

test('a third slice is called when one of two is released, so that its window does not run in the pod', async () => {
  const { context, turns } = setUp(64);
  const released = new Set<string>();
  const warm = new WarmPods({ ...context, loadOf: (task) => (released.has(task) ? 'none' : 'short') });
  await warm.reconcile('shoppers', never);
  for (const task of ['u1', 'u2']) await warm.take(sliceOf(task), never);
  expect(await warm.take(sliceOf('u3'), never)).toBe('waiting');
  released.add('u1');
  const pod = await warm.find(sliceOf('u1'), never);
  expect(turns).toEqual(['u3']);
  expect(await warm.take(sliceOf('u3'), never)).toBe(pod);
});

test.each([
  ['short', 1],
  ['long', 2],
] as const)('a line behind slow slices that are %s has %i pods', async (load, expected) => {
  const { context, pods, time } = setUp(64);
  const warm = new WarmPods({ ...context, loadOf: () => load });
  await warm.reconcile('shoppers', never);
  for (const task of ['u1', 'u2', 'u3']) await warm.take(sliceOf(task), never);
  for (time.now = 0; time.now <= 40_000; time.now += 40_000) await warm.reconcile('shoppers', never);
  expect(pods()).toHaveLength(expected);
});

test('a task that fails in a pod is told why, and the pod goes on with the others', async () => {
  const { context, pods, workers, time } = setUp(64);
  const told = Promise.withResolvers<void>();
  const warm: WarmPods = new WarmPods({
    ...context,
    onNews: (task) => pods().some((pod) => warm.faultOf(sliceOf(task), pod)) && told.resolve(),
  });
  await warm.reconcile('shoppers', never);
  const pod = pods()[0]!;
  for (const task of ['u1', 'u2']) await warm.take(sliceOf(task), never);
  workers.get('10.0.0.1')!.tasks.set('u1', 'MemoryExceeded');
  time.now = 2_000;
  await warm.reconcile('shoppers', never);
  await told.promise;
  expect(['u1', 'u2'].map((task) => warm.faultOf(sliceOf(task), pod)?.reason)).toEqual(['MemoryExceeded', undefined]);
  await done(warm, 'u1');
  expect(await warm.find(sliceOf('u2'), never)).toBe(pod);
});

test('A2: a pod that is a day old ends its tasks and gets no more', async () => {
  const { warm, pods } = setUp(64);
  await warm.reconcile('shoppers', never);
  const old = (await warm.take(sliceOf('u1'), never)) as Pod;
  Object.assign(old.metadata, { creationTimestamp: new Date(-86_400_000).toISOString() });
  expect(await warm.take(sliceOf('u2'), never)).toBe('waiting');
  await warm.reconcile('shoppers', never);
  const young = await warm.take(sliceOf('u2'), never);
  expect(pods()).toEqual([old, young]);
  await done(warm, 'u1');
  await warm.reconcile('shoppers', never);
  expect(pods()).toEqual([young]);
});

test('a Vault has none that is another’s, or that the masters do not know', async () => {
  const { warm, pods } = setUp();
  await warm.reconcile('unknown', never);
  await warm.reconcile(undefined, never);
  expect(pods()).toHaveLength(0);
  await warm.reconcile('shoppers', never);
  expect(await warm.take(sliceOf('u1', 'unknown'), never)).toBeUndefined();
});

test('an agent that restarts learns from the pods which task each serves', async () => {
  const { warm, context } = setUp();
  await warm.reconcile('shoppers', never);
  const pod = await warm.take(sliceOf('u1'), never);
  const restarted = new WarmPods(context);
  expect(await restarted.find(sliceOf('u1'), never)).toEqual(pod);
  expect(await restarted.take(sliceOf('u2'), never)).toBe('waiting');
});

test('a line gets more pods; a pod that does not answer goes', async () => {
  const { warm, pods, workers, time } = setUp();
  time.now = 10_000;
  await warm.reconcile('shoppers', never);
  await warm.take(sliceOf('u1'), never);
  expect(await warm.take(sliceOf('u2'), never)).toBe('waiting');
  await warm.reconcile('shoppers', never);
  expect(pods()).toHaveLength(2);
  await done(warm, 'u1');
  workers.get('10.0.0.1')!.away = true;
  expect(await warm.take(sliceOf('u2'), never)).toBe('waiting');
  expect(await warm.take(sliceOf('u2'), never)).toMatchObject({ status: { podIP: '10.0.0.2' } });
  expect(pods()).toHaveLength(1);
});

test('the pods of a burst go six minutes after it', async () => {
  const { warm, pods, time } = setUp();
  time.now = 10_000;
  await warm.reconcile('shoppers', never);
  for (const task of ['u1', 'u2', 'u3']) await warm.take(sliceOf(task), never);
  await warm.reconcile('shoppers', never);
  for (const task of ['u1', 'u2', 'u3']) {
    await warm.take(sliceOf(task), never);
    await done(warm, task);
  }
  const podsAfter = async (minutes: number) => {
    time.now += minutes * 60_000;
    await warm.reconcile('shoppers', never);
    return pods().length;
  };
  expect([await podsAfter(4), await podsAfter(2)]).toEqual([2, 1]);
});

test('an idle pod is kept for the first in line, who is told', async () => {
  const { warm, turns } = setUp();
  await warm.reconcile('shoppers', never);
  expect(await warm.take(sliceOf('u2'), never)).toBe('waiting');
  await warm.reconcile('shoppers', never);
  expect(turns).toEqual(['u1']);
  expect(await warm.take(sliceOf('u1'), never)).toHaveProperty('metadata');
});

test('on a full node tasks stay in line for the pod that runs, however long it takes', async () => {
  const { warm, context, time, pods } = setUp();
  await warm.reconcile('shoppers', never);
  const running = await warm.take(sliceOf('u1'), never);
  for (time.now = 0; time.now < 100_000; time.now += 10_000) {
    expect([await warm.take(sliceOf('u2'), never), await warm.take(sliceOf('u3'), never)]).toEqual([
      'waiting',
      'waiting',
    ]);
    await warm.reconcile('shoppers', never);
    for (const pod of pods()) if (pod !== running) context.cluster.put({ ...pod, status: { phase: 'Pending' } });
  }
  expect(pods()).toHaveLength(2);
  await done(warm, 'u1');
  expect(await warm.take(sliceOf('u2'), never)).toBe(running);
});

test('where no pod comes, a task gets one of its own, and holds up nobody behind it', async () => {
  const { warm, time } = setUp();
  expect(await warm.take(sliceOf('u1'), never)).toBe('waiting');
  time.now = 15_000;
  expect(await warm.take(sliceOf('u1'), never)).toBeUndefined();
  await warm.reconcile('shoppers', never);
  expect(await warm.take(sliceOf('u2'), never)).toHaveProperty('metadata');
});

test('the pod that was kept for a task that is passed over goes to the next', async () => {
  const { warm } = setUp();
  await warm.reconcile('shoppers', never);
  expect(await warm.take(sliceOf('u2'), never)).toBe('waiting');
  warm.passOver(sliceOf('u1'));
  expect(await warm.take(sliceOf('u2'), never)).toHaveProperty('metadata');
});

test('M1: a pod made from other images, or for another genesis, gets no task', async () => {
  const { warm, context } = setUp();
  await warm.reconcile('shoppers', never);
  for (const changed of [
    { trustDigest: 'another' },
    { config: { ...config, images: { ...config.images, executor: 'e2' } } },
  ]) {
    const after = new WarmPods({ ...context, ...changed });
    await after.find(sliceOf('u1'), never);
    expect(await after.take(sliceOf('u1'), never)).toBe('waiting');
  }
});

test('a refused pool backs off, and its slice gets a place once a pod is admitted', async () => {
  const { warm, context, pods, time } = setUp();
  context.cluster.onRequest = () => {
    throw new NotAdmitted({ reason: 'PodMutated', message: '' });
  };
  await warm.reconcile('shoppers', never);
  expect(await warm.take(sliceOf('u1'), never)).toBeUndefined();
  context.cluster.onRequest = () => undefined;
  await warm.reconcile('shoppers', never);
  expect(pods()).toHaveLength(0);
  time.now += 30_000;
  await warm.reconcile('shoppers', never);
  expect(await warm.take(sliceOf('u1'), never)).toMatchObject({ kind: 'Pod' });
});

test('a pod that an injected container has stopped is replaced only after five minutes', async () => {
  const { warm, pods, time } = setUp();
  await warm.reconcile('shoppers', never);
  const pod = pods()[0]!;
  const scanner = { name: 'scanner', image: '', imageID: '', ready: false, restartCount: 0 };
  pod.status = { phase: 'Failed', initContainerStatuses: [{ ...scanner, state: { terminated: { exitCode: 1 } } }] };
  time.now += 299_000;
  await warm.reconcile('shoppers', never);
  expect(pods()).toEqual([pod]);
  time.now += 1_000;
  await warm.reconcile('shoppers', never);
  expect([pods().length, pods()[0]!.metadata.name === pod.metadata.name]).toEqual([1, false]);
});

test.each([
  [1, 'takes tasks'],
  [0, 'leaves each task a pod of its own'],
])('A2: with %i warm pods, a pod without an accepted start report %s', async (least) => {
  const { context, pods } = setUp(16);
  const startChecks = { observe: () => true, needsPod: () => true };
  const warm = new WarmPods({ ...context, startChecks, config: { ...config, warm: { ...config.warm, least } } });
  await warm.reconcile('shoppers', never);
  expect(pods()).toHaveLength(1);
  expect(await warm.take(sliceOf('u1'), never)).toBe(least > 0 ? pods()[0] : undefined);
});
