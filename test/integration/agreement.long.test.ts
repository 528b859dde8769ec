/**
 * The masters on a real API server (rules N1, N2, N6-N9). Tasks complete although one master stops,
 * two stop and return, all stop, or the chain is unreachable.
 */
import { rmSync } from 'node:fs';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { decodeCanonical, leafFault, utf8, type CertifiedLeaf } from '@scs/protocol/core';
import { API_VERSION, type Task } from '@scs/protocol/resources';
import { enterprises } from '@scs/protocol/testing/genesis.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import type { AnchoredLog } from '@scs/operator/internal/master/log/anchored-log.ts';
import { ConfigMap, scpKind } from '@scs/operator/internal/kube/kinds.ts';
import type { KubeObject } from '@scs/operator/internal/kube/objects.ts';
import { FakeEnterprise } from './masters/enterprise.ts';
import { InProcessGroup, until } from './masters/group.ts';

type TaskObject = KubeObject & Pick<Task, 'spec' | 'status'>;
let group: InProcessGroup;
let agents: FakeEnterprise[];

beforeAll(async () => {
  group = await InProcessGroup.start('agreement');
  await Promise.all([0, 1, 2].map((i) => group.startMaster(i)));
  agents = enterprises.map((name) => new FakeEnterprise(group, name));
  await until('a primary', () => group.holder());
  await Promise.all(agents.map((a) => a.register()));
  for (const agent of agents) agent.follow();
});
afterAll(async () => {
  await Promise.all((agents ?? []).map((a) => a.stop()));
  await group?.stop();
});

const submit = async (name: string): Promise<void> => {
  const { spec } = aTask()
    .asking()
    .named(name)
    .epsilon('0.2') // so that the budget lasts for all tasks of this file
    .expiring(new Date(Date.now() + 3_600_000).toISOString())
    .signed(group.genesis);
  const user = group.clusterAs(group.plane.user('roastery', ['system:masters']), 'kubectl');
  await until('the task is created', () =>
    user.create<TaskObject>({ apiVersion: API_VERSION, kind: 'Task', metadata: { name, namespace: 'roastery' }, spec }),
  );
};
const taskIn = async (name: string, state: string): Promise<TaskObject | undefined> => {
  const task = await group.admin.get<TaskObject>({ kind: scpKind('Task'), namespace: 'roastery', name });
  return task?.status?.state === state ? task : undefined;
};
const untilState = (name: string, state: string): Promise<TaskObject> =>
  until(`task ${name} is ${state}`, () => taskIn(name, state));
/**
 * Holds a new task in `dispatched` until the fault has struck. A quick one would pass that state
 * before its status shows it.
 */
const whileDispatched = async (name: string, fault: () => Promise<unknown>): Promise<void> => {
  const struck = Promise.withResolvers<void>();
  for (const agent of agents) agent.held = struck.promise;
  try {
    await submit(name);
    await untilState(name, 'dispatched');
    await fault();
  } finally {
    struck.resolve();
  }
};
const logOf = (index: number): AnchoredLog => group.masters[index]!.log;
const settled = async (name: string): Promise<void> => {
  const task = await group.untilSettled(`task ${name} is completed`, () => taskIn(name, 'completed'));
  expect(task.status?.settlement?.transaction).toMatch(/^0x/);
};
/** Checks that the result's proof verifies with the genesis alone. */
const provable = async (name: string): Promise<boolean> => {
  const files = await until('the settled result', async () => {
    const map = await group.admin.get<KubeObject & { data?: Record<string, string> }>({
      kind: ConfigMap,
      namespace: 'roastery',
      name: `${name}-result`,
    });
    return map?.data?.['settlement.json'] ? map : undefined;
  });
  const leaf = decodeCanonical(utf8(files.data?.['task.leaf'] ?? '')) as CertifiedLeaf;
  const committee = { generation: 0n, keys: group.genesis.masters.map((m) => m.publicKey) };
  return leafFault(leaf, group.genesisDigest, committee) === undefined;
};
const healthy = (): Promise<true> =>
  until('three masters without a condition', () =>
    [0, 1, 2].every((i) => logOf(i).condition() === undefined) ? true : undefined,
  );

test('N1, T2: a query goes through; its certificates are those that everybody checks', async () => {
  await healthy();
  await submit('plain');
  await settled('plain');
  expect(await provable('plain')).toBe(true);
});

test('N7: the master that does the effects goes in the middle of a task, and comes back', async () => {
  await submit('one');
  await untilState('one', 'awaiting_settlement');
  const gone = await until('a primary', () => group.holder());
  await group.stopMaster(gone);
  await settled('one');
  await group.startMaster(gone);
  await healthy();
  expect(await provable('one')).toBe(true);
});

test('two masters go and come back: what was begun ends', async () => {
  const a = 1;
  const b = 2;
  await whileDispatched('two', () => Promise.all([group.stopMaster(a), group.stopMaster(b)]));
  await group.startMaster(a);
  await group.startMaster(b);
  await settled('two');
  expect(await provable('two')).toBe(true);
});

test('N9: the chain is away for a while: nothing is decided, nothing is lost, and work goes on by itself', async () => {
  await submit('three');
  group.register.away = true;
  await until('every master says so', () =>
    [0, 1, 2].every((i) => logOf(i).condition()?.code === 'ChainAway') ? true : undefined,
  );
  const height = logOf(0).height();
  await submit('four');
  expect(logOf(0).height()).toBe(height);
  group.register.away = false;
  await settled('three');
  await settled('four');
});

test('all masters stop at once in the middle of a task, and finish it', async () => {
  await whileDispatched('five', () => Promise.all([0, 1, 2].map((i) => group.stopMaster(i))));
  await Promise.all([0, 1, 2].map((i) => group.startMaster(i)));
  await healthy();
  await settled('five');
  expect(await provable('five')).toBe(true);
});

test('a master’s disk is replaced: it is told everything, and counts again', async () => {
  await group.stopMaster(1);
  for (const suffix of ['', '-wal', '-shm']) rmSync(`${group.fileOf(1)}${suffix}`, { force: true, recursive: true });
  await group.startMaster(1);
  await healthy();
  await submit('six');
  await settled('six');
  await until('it has caught up', () => (logOf(1).height() === logOf(0).height() ? true : undefined));
});
