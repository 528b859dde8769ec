/** Tests tasks that wait for pods, and enterprises that are down (rules M4, T5, K10). */
import { describe, expect, test } from 'vitest';
import { graceMsOf } from '../../governance/policy.ts';
import { aGenesis, enterprises, vaultNames } from '../../testing/genesis.ts';
import { readyCommand, removeCommand } from '../../testing/statements.ts';
import { aTask } from '../../testing/task.ts';
import { moveToVersion } from '../../testing/governance/version-change.ts';
import { World } from '../../testing/world.ts';

const [alder, birch, cedar] = vaultNames as [string, string, string];
const { answerMs, executionMs, aggregatorReplaceMs, maxTaskMs } = aGenesis().policy.windows;
const patient = (quorum = 3) =>
  aTask()
    .epsilon('0.05')
    .quorum(quorum)
    .deadline(maxTaskMs / 1000);
const dispatched = (world: World, task = patient(), answering = [...vaultNames]): string => {
  world.observe();
  const uid = world.submit(task);
  world.answer(uid, answering);
  return uid;
};
const serve = (world: World, uid: string, vaults = [...vaultNames]): void => {
  world.ready(uid, vaults);
  world.release(uid, vaults);
};
const aggregatorOf = (world: World, uid: string, name: string) =>
  readyCommand(world, world.task(uid), 'aggregator', world.address(name), name);
const finish = (world: World, uid: string): void => {
  world.aggregatorReady(uid);
  world.aggregate(uid);
  expect(world.runTo(uid, 'completed').state).toBe('completed');
};

describe('M4: a slice that waits for a pod', () => {
  test.each([1, 2.5, 8])('has its whole window after waiting for %d windows', (windows) => {
    const world = World.ready();
    const uid = dispatched(world);
    world.advance(windows * executionMs);
    world.ready(uid);
    world.advance(executionMs - 1);
    world.release(uid);
    finish(world, uid);
    expect(world.task(uid).charge).toBe(world.task(uid).quote);
  });

  test('is waited for while the quorum needs it', () => {
    const world = World.ready();
    const uid = dispatched(world);
    serve(world, uid, [alder, birch]);
    world.advance(4 * executionMs);
    serve(world, uid, [cedar]);
    finish(world, uid);
    expect(world.task(uid).survivors).toEqual(vaultNames);
  });

  test('is left out one window after the others started, if they are the quorum', () => {
    const world = World.ready();
    const uid = dispatched(world, patient(2));
    world.advance(2.5 * executionMs);
    serve(world, uid, [alder, birch]);
    world.advance(executionMs - 1);
    expect(world.task(uid).survivors).toBeUndefined();
    world.advance(1);
    expect(world.task(uid).survivors).toEqual([alder, birch]);
  });

  test('leaves the quorum time to be aggregated near the end of the task', () => {
    const world = World.ready();
    const uid = dispatched(world, patient(2));
    world.advance(maxTaskMs - 100_000);
    serve(world, uid, [alder, birch]);
    world.advance(50_000);
    expect(world.task(uid).survivors).toEqual([alder, birch]);
    finish(world, uid);
  });

  test('gets one window, and no more, once it runs', () => {
    const world = World.ready();
    const uid = dispatched(world);
    world.advance(2 * executionMs);
    world.ready(uid, [alder]);
    world.advance(executionMs);
    expect(world.task(uid).rejection?.code).toBe('QuorumUnreachable');
  });

  test('ends its task at once when its Vault is removed', () => {
    const world = World.ready();
    const uid = dispatched(world);
    world.advance(2.5 * executionMs);
    world.block(removeCommand(world, cedar));
    expect(world.task(uid).rejection?.code).toBe('QuorumUnreachable');
  });
});

test.each([10, 200, 600, 1800])(
  'K10, B2: a task with a deadline of %d s that never gets a pod costs nothing',
  (seconds) => {
    const world = World.ready();
    const uid = dispatched(world, patient().deadline(seconds));
    world.aggregatorReady(uid);
    world.advance(1000 * seconds);
    expect(world.task(uid)).toMatchObject({
      state: 'timed_out',
      charge: 0n,
      rejection: { code: 'DeadlineExceeded', waitingFor: `pods for the slices of ${vaultNames.join(', ')}` },
    });
    expect(world.state.must('escrow', world.address('roastery')).locked).toBe(0n);
    for (const vault of vaultNames)
      expect(world.state.must('odometer', `${vault}/marketing/retail.purchase`)).toMatchObject({
        reserved: 0n,
        spent: 0n,
      });
  },
);

test('K10: a task does not start in its last seconds, where it would be charged and not finish', () => {
  const world = World.ready();
  const uid = dispatched(world);
  world.advance(maxTaskMs - aggregatorReplaceMs / 2);
  expect(world.task(uid)).toMatchObject({ state: 'timed_out', charge: 0n });
});

describe('M4: an aggregator that waits for a pod', () => {
  test.each([0.9, 1.5, 2.5, 7])('can take the task after %d turns, and then has a whole turn', (turns) => {
    const world = World.ready();
    const uid = dispatched(world);
    serve(world, uid);
    const { name } = world.aggregator(uid);
    world.advance(turns * aggregatorReplaceMs);
    world.block(aggregatorOf(world, uid, name));
    for (const other of enterprises.filter((one) => one !== name))
      expect(world.faultOf(aggregatorOf(world, uid, other))).toBe('NotTheAggregator');
    world.advance(aggregatorReplaceMs - 1);
    expect(world.aggregator(uid).name).toBe(name);
    world.aggregate(uid);
    expect(world.runTo(uid, 'completed').state).toBe('completed');
  });

  test('is not on standby once it has had an enclave and failed', () => {
    const world = World.ready();
    const uid = dispatched(world);
    serve(world, uid);
    const { name, address } = world.aggregator(uid);
    world.aggregatorReady(uid);
    world.advance(aggregatorReplaceMs);
    expect(world.faultOf(readyCommand(world, world.task(uid), 'aggregator', address, name, 1))).toBe(
      'NotTheAggregator',
    );
  });
});

describe('M4: an enterprise that is down is not chosen as aggregator', () => {
  /** The aggregators of enough new tasks that each enterprise would get one. */
  const chosen = (world: World, answering = [...vaultNames]): string[] => {
    const names = Array.from({ length: 20 }, () => {
      const uid = dispatched(world, patient(2), answering);
      const { name } = world.aggregator(uid);
      world.block({ type: 'task.cancel', uid });
      return name;
    });
    return [...new Set(names)].toSorted();
  };

  test('while its Vault does not answer', () => {
    const world = World.ready();
    const first = dispatched(world, patient(2), [alder, birch]);
    world.advance(answerMs);
    expect(world.aggregator(first).name).not.toBe('cedar');
    expect(chosen(world, [alder, birch])).toEqual(['alder', 'birch']);
    world.observe();
    world.answer(world.submit(patient()), [cedar]);
    expect(chosen(world)).toEqual(enterprises);
  });

  test('from when its slice got no pod until one does', () => {
    const world = World.ready();
    const uid = dispatched(world, patient(2));
    const down = world.aggregator(uid).name;
    const others = vaultNames.filter((vault) => !vault.startsWith(down));
    serve(world, uid, others);
    world.advance(graceMsOf(world.genesis.policy));
    expect(world.aggregator(uid).name).not.toBe(down);
    expect(chosen(world)).toEqual(enterprises.filter((name) => name !== down));
    world.ready(dispatched(world));
    expect(chosen(world)).toEqual(enterprises);
  });

  test('for windows.maxTask after it let a turn pass', () => {
    const world = World.ready();
    const uid = dispatched(world);
    serve(world, uid);
    const down = world.aggregator(uid).name;
    world.advance(aggregatorReplaceMs);
    finish(world, uid);
    world.ready(dispatched(world));
    expect(chosen(world)).toEqual(enterprises.filter((name) => name !== down));
    world.advance(maxTaskMs);
    expect(chosen(world)).toEqual(enterprises);
  });
});

describe('X4: under version 3', () => {
  const third = () => World.ready(aGenesis({ protocolVersion: 3 }));

  test('a task that waits at the step up goes on waiting, and completes', () => {
    const world = third();
    world.advance(world.genesis.policy.epoch.lengthMs - 10_000);
    const uid = dispatched(
      world,
      patient()
        .asking()
        .expiring(new Date(world.time + maxTaskMs).toISOString()),
    );
    moveToVersion(world, 11);
    world.advance(2 * executionMs);
    expect(world.runTo(uid, 'completed').state).toBe('completed');
  });
});
