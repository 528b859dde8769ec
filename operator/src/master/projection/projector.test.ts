/** When a master publishes its state (rules N6, N7). */
import { setImmediate as turn } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import { committeeOf } from '@scs/protocol/log';
import { QUESTION_LABEL, SUBMITTED_BY, type TaskStatus } from '@scs/protocol/resources';
import { aTask } from '@scs/protocol/testing/task.ts';
import { World } from '@scs/protocol/testing/world.ts';
import { fakeClock } from '@scs/runtime/testing/fake-clock.ts';
import { silent } from '@scs/runtime/testing/loggers.ts';
import type { KubeObject } from '../../kube/objects.ts';
import { MemoryCluster } from '../../kube/testing/memory-cluster.ts';
import type { TaskObject } from '../task-objects.ts';
import { Projector, type ProjectorOptions } from './projector.ts';

/** The master's log has the Task `running`, and lacks the Task `new`. */
const catchingUp = (labels = {}, { isPrimary = true, random = 0 } = {}) => {
  const world = World.ready();
  const tasks = ['running', 'new'].map((name) => aTask().named(name).signed(world.genesis));
  world.runTo(world.submit(tasks[0]!), 'dispatched');
  const creationTimestamp = new Date(world.time).toISOString();
  const objects = new Map<string, TaskObject>(
    tasks.map(({ uid, namespace, name, user, spec }) => [
      uid,
      {
        kind: 'Task',
        metadata: { uid, namespace, name, creationTimestamp, labels, annotations: { [SUBMITTED_BY]: user } },
        spec,
      },
    ]),
  );
  const written: Record<string, string | undefined> = {};
  const cluster = new MemoryCluster(objects.values());
  cluster.onWrite = ({ kind, name }) => {
    const { status } = cluster.find<KubeObject & { status?: TaskStatus }>(kind, name!)!;
    written[`${kind}/${name}`] = status?.state ?? status?.reason;
  };
  const standing = { isCurrent: false, isReadOnly: false };
  const clock = fakeClock(world.time + 10_000);
  const parts: Partial<Record<keyof ProjectorOptions, unknown>> = {
    cluster,
    log: { state: () => world.state, leaf: () => undefined, isPrimary: () => isPrimary, onDecided: () => () => {} },
    tasks: () => ({ byUid: (uid: string) => objects.get(uid), uids: () => objects.keys() }),
    archiveBatches: { mayHaveForgotten: () => false },
    events: { record: () => {} },
    genesis: world.genesis,
    genesisDigest: world.genesisDigest,
    committee: committeeOf(world.genesis),
    clock,
    random: () => random,
    logger: silent,
    isCurrent: () => standing.isCurrent,
    isReadOnly: () => standing.isReadOnly,
    notAdmitting: () => undefined,
  };
  const projector = new Projector(parts as ProjectorOptions);
  onTestFinished(() => projector.stop());
  projector.enqueueAll();
  const writtenAfter = async (change: Partial<typeof standing>) => {
    await turn();
    Object.assign(standing, change);
    projector.standingChanged();
    clock.advance(1_000);
    await turn();
    return written;
  };
  /** Whether the running Task has a status so long after its change. */
  const isShownAfter = async (ms: number) => {
    standing.isCurrent = true;
    projector.taskChanged({ type: 'added', object: objects.get(tasks[0]!.uid)! });
    clock.advance(ms);
    await turn();
    return 'Task/running' in written;
  };
  return { writtenAfter, isShownAfter };
};

test.each([
  [{}, 0, true],
  [{ [QUESTION_LABEL]: 'id' }, 2_900, false],
  [{ [QUESTION_LABEL]: 'id' }, 3_000, true],
])("only a signer's run waits for its first status: %j after %i ms", async (labels, ms, isShown) => {
  const { isShownAfter } = catchingUp(labels);
  await turn();
  expect(await isShownAfter(ms)).toBe(isShown);
});

test.each([
  [{}, 0, 4_000],
  [{}, 0.5, 6_000],
  [{ [QUESTION_LABEL]: 'id' }, 0, 7_000],
])('N6: a follower waits its own time after that of the primary: %j, %d, %i ms', async (labels, random, ms) => {
  const isShownAfter = async (waitMs: number) => {
    const follower = catchingUp(labels, { isPrimary: false, random });
    await turn();
    return follower.isShownAfter(waitMs);
  };
  expect([await isShownAfter(ms - 1), await isShownAfter(ms)]).toEqual([false, true]);
});

test('it holds all writes, and makes them once it has caught up', async () => {
  const { writtenAfter } = catchingUp();
  expect(await writtenAfter({})).toStrictEqual({});
  const written = await writtenAfter({ isCurrent: true });
  expect(written).toMatchObject({ 'Task/running': 'dispatched', 'Task/new': 'WaitingForMasters' });
  expect(Object.keys(written)).toContainEqual(expect.stringMatching(/^Actor/));
});

test('it still tells a new Task that the group is read-only', async () => {
  expect(await catchingUp().writtenAfter({ isReadOnly: true })).toStrictEqual({ 'Task/new': 'MastersReadOnly' });
});
