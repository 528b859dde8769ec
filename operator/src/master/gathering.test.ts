/**
 * Tests the collection of admissions, cancellations and chain readings, and that admission waits
 * for the admission policy (N5, T4, K2).
 */
import { describe, expect, test } from 'vitest';
import { parseSym } from '@scs/protocol/core';
import type { Command } from '@scs/protocol/log';
import { SUBMITTED_BY } from '@scs/protocol/resources';
import { aGenesis, GENESIS_TIME } from '@scs/protocol/testing/genesis.ts';
import { actorKey, masterKey } from '@scs/protocol/testing/keys.ts';
import { registerCommand, signedAnswer } from '@scs/protocol/testing/statements.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import { World } from '@scs/protocol/testing/world.ts';
import { fakeClock } from '@scs/runtime/testing/fake-clock.ts';
import { silent } from '@scs/runtime/testing/loggers.ts';
import { ApiError } from '../kube/errors.ts';
import { MemoryCluster } from '../kube/testing/memory-cluster.ts';
import { AdmissionProbe } from './admission-probe.ts';
import { CandidateCollector } from './candidate-collector.ts';
import { staleReadingReason } from './settlement/stale-reading.ts';
import { ChainReader } from './settlement/chain-reader.ts';
import { SettlementEffects } from './settlement/effects.ts';
import { simulatedChain } from './settlement/testing/simulated-chain.ts';
import type { TaskObject } from './task-objects.ts';

const genesis = aGenesis();
const committee = { generation: 0n, keys: [0, 1, 2].map((i) => masterKey(i).publicKey) };
const objectOf = (task = aTask().named('fresh').signed(genesis)): TaskObject => ({
  metadata: { uid: task.uid, namespace: task.namespace, name: task.name, annotations: { [SUBMITTED_BY]: task.user } },
  spec: task.spec,
});

const proposerOn = (world: World, room: Record<string, number> = {}) => {
  const clock = fakeClock(world.time);
  const there = new Map<string, TaskObject>();
  let mayAdmit = true;
  const proposer = new CandidateCollector({
    maxEscrowAgeMs: () => genesis.policy.settlement.maxEscrowAgeMs,
    state: () => world.state,
    tasks: () => ({
      byUid: (uid) => there.get(uid),
      read: async (_ns, name) => [...there.values()].find((t) => t.metadata.name === name),
    }),
    reader: () => ({
      candidate: () => undefined,
      useSpare: () => {},
      drop: () => {},
      request: () => {},
      hurry: () => {},
      standIn: () => {},
      confirms: () => true,
    }),
    mayAdmit: (namespace) => mayAdmit || namespace !== 'roastery',
    roomIn: (namespace) => room[namespace] ?? Infinity,
    mayBeForgotten: () => false,
    wake: () => {},
    clock,
    logger: silent,
  });
  const types = (): string[] => proposer.take(world.state, clock.now()).map((c: Command) => c.type);
  return {
    clock,
    there,
    proposer,
    types,
    forbid: () => void (mayAdmit = false),
  };
};

describe('proposer', () => {
  test('a Task that appears is proposed until the log has it', () => {
    const world = World.ready(genesis);
    const { proposer, types } = proposerOn(world);
    const task = aTask().named('fresh').signed(genesis);
    proposer.changed({ type: 'added', object: objectOf(task) });
    expect(types()).toEqual(['task.admit']);
    world.block(task);
    expect(types()).toEqual([]);
  });

  test('N5: nothing is admitted before a forged stamp was refused', () => {
    const { proposer, types, forbid } = proposerOn(World.ready(genesis));
    proposer.changed({ type: 'added', object: objectOf() });
    forbid();
    expect(types()).toEqual([]);
  });

  /** Namespace roastery has 300 Tasks, and another has one that came later. */
  const flooded = (room: Record<string, number>) => {
    const world = World.ready(genesis);
    const made = proposerOn(world, room);
    const { metadata, spec } = objectOf();
    for (let i = 0; i <= 300; i++) {
      const own = { uid: String(i).padStart(32, '0'), namespace: i < 300 ? 'roastery' : 'other' };
      made.proposer.changed({ type: 'added', object: { metadata: { ...metadata, ...own }, spec: spec! } });
    }
    const counts = (): number[] => {
      const taken = made.proposer.take(world.state, made.clock.now());
      return ['roastery', 'other'].map((of) => taken.filter((c) => 'namespace' in c && c.namespace === of).length);
    };
    return { ...made, counts };
  };

  test("a flood takes only its namespace's room, and its share of a block", () => {
    const room = { roastery: Infinity };
    const { counts, forbid, proposer } = flooded(room);
    expect([counts(), proposer.waiting()]).toEqual([[100, 1], 301]);
    room.roastery = 5;
    expect(counts()).toEqual([5, 1]);
    forbid();
    expect(counts()).toEqual([0, 1]);
  });

  test('a wait behind the own namespace is explained, and is no fault of the group', () => {
    const room = { roastery: 0, other: 0 };
    const { counts, proposer, clock } = flooded(room);
    const after = (ms: number) => {
      clock.advance(ms);
      return [counts(), proposer.longestWaitMs(), proposer.whyQueued({ namespace: 'other', user: '' })?.reason];
    };
    expect(after(5_000)).toEqual([[0, 0], 0, 'WaitingForTurn']);
    room.other = 1;
    expect(after(11_000)).toEqual([[0, 1], 11_000, undefined]);
  });

  test.each([
    { secondsLeft: 61, running: 32, proposed: 0 },
    { secondsLeft: 60, running: 32, proposed: 1 },
    { secondsLeft: 60, running: 255, proposed: 1 },
    { secondsLeft: 60, running: 256, proposed: 0 },
  ])('an expiring signature passes the limit: %j', ({ secondsLeft, running, proposed }) => {
    const world = World.ready(genesis);
    const { proposer, types } = proposerOn(world, { roastery: 32 - running });
    const expiry = new Date(world.time + secondsLeft * 1000).toISOString();
    proposer.changed({ type: 'added', object: objectOf(aTask().expiring(expiry).signed(genesis)) });
    expect(types()).toHaveLength(proposed);
  });

  test('C5: a task that owners have approved does not queue again', () => {
    const world = World.ready(genesis);
    const vault = 'alder/shoppers';
    const { registeredAt: _, ...offer } = world.state.must('vault', vault);
    const rules = [{ actor: world.address('roastery'), sealed: '' }];
    world.block(registerCommand(world, { ...offer, revision: offer.revision + 1, rules }));
    const admission = aTask().quorum(3).signed(genesis);
    const task = world.submit(admission);
    world.block(signedAnswer(world, { task, vault, answer: { kind: 'waiting', until: world.time + 3_600_000 } }));
    const approval = signedAnswer(world, { task, vault, answer: { kind: 'willing' } });
    world.block(approval);
    const { proposer, there, types } = proposerOn(world, { roastery: 0 });
    there.set(task, objectOf(admission));
    proposer.decided([approval]);
    expect(types()).toEqual(['task.admit']);
  });

  test('K2: while the chain is away admission goes on within the limit, then waits with a reason, and goes on again', () => {
    const world = World.ready(genesis);
    const { proposer, types, clock } = proposerOn(world);
    const { maxEscrowAgeMs } = genesis.policy.settlement;
    const away = () => staleReadingReason(world.state, clock.now(), maxEscrowAgeMs)?.reason;
    clock.advance(maxEscrowAgeMs);
    proposer.changed({ type: 'added', object: objectOf() });
    expect([types(), away()]).toEqual([['task.admit'], undefined]);
    clock.advance(1);
    expect([types(), away()]).toEqual([[], 'ChainAway']);
    clock.advance(3_600_000);
    expect(types()).toEqual([]); // not rejected for want of a reading, however long
    world.time = clock.now();
    world.observe();
    clock.advance(200);
    expect([types(), away()]).toEqual([['task.admit'], undefined]);
  });

  test('T4: a Task that is gone is cancelled, once the API server itself says so', async () => {
    const world = World.ready(genesis);
    const { proposer, types, there } = proposerOn(world);
    const task = aTask().named('gone').signed(genesis);
    world.submit(task);
    const object = objectOf(task);
    there.set(task.uid, object);
    await proposer.checkGone(task.uid);
    expect(types()).toEqual([]);
    there.clear();
    await proposer.checkGone(task.uid);
    expect(types()).toEqual(['task.cancel']);
    world.block({ type: 'task.cancel', uid: task.uid });
    expect(types()).toEqual([]);
  });

  test('what was refused comes back after a while, not at once', () => {
    const world = World.ready(genesis);
    const { proposer, types, clock } = proposerOn(world);
    proposer.changed({ type: 'added', object: objectOf() });
    const [command] = proposer.take(world.state, clock.now());
    proposer.refused(command!, 'TaskNotSeen', 'not here yet');
    expect(types()).toEqual([]);
    clock.advance(2_000);
    expect(types()).toEqual(['task.admit']);
  });
});

describe('chain reader', () => {
  const readerOn = (world: World) => {
    const clock = fakeClock(world.time);
    const chain = simulatedChain({ genesis: world.genesisDigest, committee, startMs: BigInt(GENESIS_TIME + 1_000) });
    const reader = new ChainReader({
      chain,
      genesis: world.genesis,
      accounts: [actorKey('roastery').address],
      state: () => world.state,
      active: () => true,
      maxAgeMs: () => genesis.policy.settlement.maxEscrowAgeMs,
      clock,
      logger: silent,
      onReading: () => {},
    });
    return { clock, chain, reader };
  };
  const turn = async (reader: ChainReader, clock: ReturnType<typeof fakeClock>): Promise<void> => {
    const over = new AbortController();
    const running = reader.run(over.signal);
    await clock.untilSleeping();
    over.abort();
    await running;
  };
  test('K2: proposes escrows that changed, as of one version', async () => {
    const world = new World(genesis);
    const { clock, chain, reader } = readerOn(world);
    chain.deposit(actorKey('roastery').address, parseSym('3'));
    await turn(reader, clock);
    expect(reader.candidate()).toMatchObject({
      ledgerVersion: 1n,
      escrows: [{ balance: parseSym('3'), withdrawing: 0n }],
      settled: [],
    });
    world.block(reader.candidate()!);
    reader.drop();
    await turn(reader, clock);
    expect(reader.candidate()).toBeUndefined();
  });
  test('a chain that is away gives no reading', async () => {
    const { clock, chain, reader } = readerOn(new World(genesis));
    chain.fail([{ code: 'ChainUnavailable', detail: 'away' }]);
    await turn(reader, clock);
    expect(reader.candidate()).toBeUndefined();
    expect(reader.lastReadAt()).toBe(0);
  });
});

test('P4: a batch whose landing was not heard of is landed again, once', async () => {
  const world = World.ready(genesis);
  const uid = world.submit(aTask().named('paid').signed(genesis));
  world.answer(uid);
  world.ready(uid);
  world.release(uid);
  world.aggregatorReady(uid);
  world.aggregate(uid);
  world.followUp();
  world.advance(genesis.policy.windows.challengeMs + genesis.policy.settlement.maxDelayMs + 1_000);
  const clock = fakeClock(world.time);
  const landed: string[] = [];
  const calls: string[] = [];
  const effects = new SettlementEffects({
    chain: {
      settle: async ({ leaf }) => {
        calls.push(leaf.key);
        if (calls.length === 1) throw new Error('the answer was lost');
        return { tasksRoot: '', txHash: '0x1', version: 7n };
      },
      appoint: async () => {},
      land: async () => {},
      rollOver: async () => false,
      mintDue: async () => {},
      report: async () => {},
    },
    log: {
      state: () => world.state,
      leaf: (key) => ({
        key,
        value: '',
        siblings: [],
        certificate: { head: { genesis: '', generation: 0n, height: 0n, stateRoot: '', block: '' }, votes: [] },
      }),
      isPrimary: () => true,
    },
    clock,
    logger: silent,
    random: () => 0,
    onLanded: (what) => landed.push(what),
  });
  const over = new AbortController();
  const running = effects.run(over.signal);
  for (let i = 0; i < 4; i += 1) {
    await clock.untilSleeping();
    clock.advance(1_000);
  }
  over.abort();
  await running;
  expect(calls).toEqual(['batch/1', 'batch/1']);
  expect(landed).toEqual(['batch/1']);
});

describe('N5: the admission policy is proven before anything is admitted', () => {
  const denied = new ApiError(
    'Forbidden',
    403,
    `ValidatingAdmissionPolicy 'scs-check-stamp' denied request: annotation ${SUBMITTED_BY} must name who submits the Task`,
  );
  const answers = {
    enforced: (forged: boolean, task: TaskObject) => {
      if (forged) throw denied;
      return { ...task, metadata: { ...task.metadata, annotations: { [SUBMITTED_BY]: 'me' } } };
    },
    'enforced by an API server that writes no name itself': () => {
      throw denied;
    },
    absent: (_forged: boolean, task: TaskObject) => task,
    'without the stamp': (forged: boolean, task: TaskObject) => {
      if (forged) throw denied;
      return task;
    },
    'a full quota': (forged: boolean) => {
      throw forged ? denied : new ApiError('Forbidden', 403, 'exceeded quota: tasks');
    },
    'a webhook': () => {
      throw new ApiError('BadRequest', 400, 'admission webhook "labels" denied the request: no team');
    },
    'a want of rights': () => {
      throw new ApiError('Forbidden', 403, 'user master cannot create resource tasks');
    },
  };
  test.each([
    ['enforced', undefined],
    ['enforced by an API server that writes no name itself', undefined],
    ['absent', 'AdmissionPolicyMissing'],
    ['without the stamp', 'AdmissionPolicyMissing'],
    ['a full quota', undefined],
    ['a webhook', 'AdmissionProbeRefused'],
    ['a want of rights', 'NamespaceUnavailable'],
  ] as const)('%s', async (how, reason) => {
    const clock = fakeClock();
    const cluster = new MemoryCluster();
    cluster.onRequest = ({ object }) => {
      const task = object as TaskObject;
      const admit = answers[task.metadata.namespace === 'other' ? 'enforced' : how];
      Object.assign(task, admit(task.metadata.annotations?.[SUBMITTED_BY] !== undefined, task));
    };
    const probe = new AdmissionProbe(cluster, ['other', 'roastery'], clock, silent);
    expect(probe.problems().get('roastery')?.reason).toBe('AdmissionPolicyUnproven');
    const over = new AbortController();
    const running = probe.run(over.signal);
    await clock.untilSleeping();
    over.abort();
    await running;
    expect([...probe.problems()]).toMatchObject(reason ? [['roastery', { reason }]] : []);
    expect(probe.hasStarted()).toBe(reason === undefined);
    clock.advance(20_000);
    expect(probe.hasStarted()).toBe(true);
  });
});
