/**
 * Tests that an honest master rejects a false command of each type (N1). Each lie is paired with a
 * true command that is accepted, so rejecting everything would fail the test.
 */
import { batchKey, decodeBatch } from '@scs/protocol/economy';
import { describe, expect, test } from 'vitest';
import { hex, NEWEST_PROTOCOL, parseSym, type Committee } from '@scs/protocol/core';
import { genesisDigest } from '@scs/protocol/governance';
import { blockDigest, encodeBlock, headOf, type Block, type Command } from '@scs/protocol/log';
import { aGenesis, enterprises, GENESIS_TIME, submitters, vaultNames } from '@scs/protocol/testing/genesis.ts';
import { actorKey, masterKey } from '@scs/protocol/testing/keys.ts';
import {
  aggregateCommand,
  anOffer,
  answerCommand,
  readyCommand,
  registerCommand,
  releaseCommand,
  sliceReadyCommand,
} from '@scs/protocol/testing/statements.ts';
import { aTask, type AdmitCommand } from '@scs/protocol/testing/task.ts';
import { World } from '@scs/protocol/testing/world.ts';
import { fakeClock } from '@scs/runtime/testing/fake-clock.ts';
import { buildBlock } from './log/blocks/build-block.ts';
import { validateBlock, type ValidateBlockOptions } from './log/blocks/validate-block.ts';
import { rulesOf } from './rules.ts';
import { simulatedChain, type SimulatedChain } from './settlement/testing/simulated-chain.ts';
import type { ObservedTask, TaskObject } from './task-objects.ts';
import { createWitness } from './witness.ts';
import { challenge, replayedCommand, reviewerCommand } from '@scs/protocol/testing/challenges.ts';
import { admissionAt, withHomes } from '@scs/protocol/testing/governance/homes.ts';

const LIAR = 1;
const committee: Committee = { generation: 0n, keys: [0, 1, 2].map((i) => masterKey(i).publicKey) };

/** One honest master's view of the cluster and the chain. */
interface Sight {
  tasks: ObservedTask[];
  blobs: boolean;
  pending: Command[];
  chain: SimulatedChain;
  mayAdmit?: boolean;
  isForgotten?: boolean;
}
const objectOf = ({ uid, namespace, name, spec, user }: ObservedTask): TaskObject => ({
  metadata: { uid, namespace, name, annotations: { 'scp.symphony.foundation/submitted-by': user } },
  spec,
});

/** Returns master 0's verdict on a block from master 1 with this command. */
const answerTo = async (world: World, command: Command, sight: Sight, change: Partial<Block> = {}): Promise<string> => {
  const genesis = genesisDigest(world.genesis);
  const rules = rulesOf(world.genesis, genesis);
  const read = async (namespace: string, name: string): Promise<TaskObject | undefined> => {
    const task = sight.tasks.find((t) => t.namespace === namespace && t.name === name);
    return task && objectOf(task);
  };
  const witness = createWitness({
    checkSum: () => Promise.resolve('ProofHolds'),
    genesis: world.genesis,
    tasks: {
      byUid: (uid) => sight.tasks.filter((t) => t.uid === uid).map(objectOf)[0],
      read,
      listed: (namespace) => namespace === 'roastery',
    },
    chain: sight.chain,
    registration: () => Promise.resolve(undefined),
    accounts: submitters.map((name) => actorKey(name).address),
    mayAdmit: () => sight.mayAdmit ?? true,
    mayBeForgotten: () => sight.isForgotten ?? false,
    isForgotten: () => sight.isForgotten ?? false,
    hasBlob: async () => sight.blobs,
    rules,
    pending: () => sight.pending,
  });
  const last = world.blocks.at(-1);
  const block: Block = {
    height: BigInt(world.blocks.length) + 1n,
    generation: 0n,
    parent: last ? blockDigest(last) : genesis,
    time: world.time,
    proposer: LIAR,
    commands: [command],
    ...change,
  };
  const replica: ValidateBlockOptions['replica'] = {
    time: () => last?.time ?? world.genesis.time,
    evaluate: (bytes) => {
      const applied = rules.applyBlock(world.state, block);
      if (!applied.ok) return applied;
      const head = headOf(block, genesis, hex(applied.state.root()));
      return { ok: true, evaluated: { block, bytes, head, before: world.state, state: applied.state } };
    },
  };
  const clock = fakeClock(world.time);
  const verdict = await validateBlock(
    { replica, witness, clockBoundMs: () => 300, clock },
    encodeBlock(block),
    clock.now(),
  );
  return verdict.ok ? 'taken' : verdict.code;
};

const genesis = aGenesis();
const sightOf = (world: World): Sight => {
  const chain = simulatedChain({ genesis: world.genesisDigest, committee, startMs: BigInt(GENESIS_TIME) });
  return { tasks: [], blobs: true, pending: [], chain };
};
interface Scenario {
  readonly world: World;
  readonly sight: Sight;
  readonly uid: string;
}
/** A world with one task in the given stage, seen by the voter. */
const scenario = (
  stage:
    | 'none'
    | 'accepted'
    | 'resolving'
    | 'dispatched'
    | 'ready'
    | 'released'
    | 'aggregating'
    | 'verifying'
    | 'awaiting',
): Scenario => {
  const world = World.ready(genesis);
  const sight = sightOf(world);
  const task = aTask().named('one').signed(genesis);
  if (stage === 'none') return { world, sight, uid: task.uid };
  sight.tasks.push(seen(task));
  if (stage === 'accepted') world.block(task);
  else world.submit(task);
  const steps: readonly (readonly [typeof stage, () => void])[] = [
    ['dispatched', () => world.answer(task.uid)],
    ['ready', () => world.ready(task.uid)],
    ['released', () => world.release(task.uid)],
    ['aggregating', () => world.aggregatorReady(task.uid)],
    ['verifying', () => world.aggregate(task.uid)],
    ['awaiting', () => world.followUp()],
  ];
  const last = steps.findIndex(([name]) => name === stage);
  for (const [, step] of steps.slice(0, last + 1)) step();
  return { world, sight, uid: task.uid };
};
const seen = ({ uid, namespace, name, spec, user }: AdmitCommand): ObservedTask => ({
  uid,
  namespace,
  name,
  spec,
  user,
});
const forged = <C extends Command & { signature: string }>(command: C): C => ({
  ...command,
  signature: '00'.repeat(64),
});
const record = ({ world, uid }: Scenario) => world.task(uid);

describe('task.admit', () => {
  const admit = aTask().named('fresh').signed(genesis);
  test.each([
    ['the Task as it is', admit, [seen(admit)], 'taken'],
    ['a Task that nobody created', admit, [], 'TaskNotSeen'],
    ['a Task of another uid', admit, [{ ...seen(admit), uid: 'ff' }], 'TaskNotSeen'],
    ['another spec', admit, [{ ...seen(admit), spec: { ...admit.spec, maxFee: '9' } }], 'TaskDiffers'],
    ['another Kubernetes user', admit, [{ ...seen(admit), user: 'somebody' }], 'TaskDiffers'],
    [
      'a namespace that is not listed',
      { ...admit, namespace: 'elsewhere' },
      [{ ...seen(admit), namespace: 'elsewhere' }],
      'NamespaceNotListed',
    ],
  ])('%s', async (_what, command, tasks, answer) => {
    const { world, sight } = scenario('none');
    expect(await answerTo(world, command, { ...sight, tasks })).toBe(answer);
  });
  test('N5: not before the voter itself has seen a forged stamp refused', async () => {
    const { world, sight } = scenario('none');
    expect(await answerTo(world, admit, { ...sight, tasks: [seen(admit)], mayAdmit: false })).toBe('Unavailable');
  });
  test('K2: not without a fresh reading of the escrows, for which the task would be rejected', async () => {
    const { world, sight } = scenario('none');
    world.time += world.genesis.policy.settlement.maxEscrowAgeMs + 60_000;
    expect(await answerTo(world, admit, { ...sight, tasks: [seen(admit)] })).toBe('Unavailable');
  });
  test('T9: not a Task that the voter has forgotten', async () => {
    const { world, sight } = scenario('none');
    expect(await answerTo(world, admit, { ...sight, tasks: [seen(admit)], isForgotten: true })).toBe('AlreadyDecided');
  });
});

test('task.resolve: only of a task that waits for it', async () => {
  const s = scenario('accepted');
  expect(await answerTo(s.world, { type: 'task.resolve', uid: s.uid }, s.sight)).toBe('taken');
  expect(await answerTo(s.world, { type: 'task.resolve', uid: 'ff' }, s.sight)).toBe('TaskUnknown');
});

test('task.cancel: only when the voter itself finds the Task gone', async () => {
  const s = scenario('resolving');
  const command: Command = { type: 'task.cancel', uid: s.uid };
  expect(await answerTo(s.world, command, s.sight)).toBe('TaskStillThere');
  expect(await answerTo(s.world, command, { ...s.sight, tasks: [] })).toBe('taken');
});

test('vault.register: signed by its enterprise', async () => {
  const s = scenario('none');
  const command = registerCommand(s.world, anOffer(vaultNames[0]!, { revision: 1, sizeBand: 2 }));
  expect(await answerTo(s.world, command, s.sight)).toBe('taken');
  expect(await answerTo(s.world, forged(command), s.sight)).toBe('SignatureInvalid');
  expect(await answerTo(s.world, { ...command, offer: { ...command.offer, sizeBand: 0 } }, s.sight)).toBe(
    'SignatureInvalid',
  );
});

test('vault.answer: signed by the Vault', async () => {
  const s = scenario('resolving');
  const command = answerCommand(s.world, record(s), vaultNames[0]!, s.world.sequence(vaultNames[0]!));
  expect(await answerTo(s.world, command, s.sight)).toBe('taken');
  expect(await answerTo(s.world, forged(command), s.sight)).toBe('SignatureInvalid');
});

test('task.dispatch: not before the Vaults have answered', async () => {
  const s = scenario('resolving');
  const command: Command = { type: 'task.dispatch', uid: s.uid };
  expect(await answerTo(s.world, command, s.sight)).not.toBe('taken');
  for (const vault of vaultNames) s.world.block(answerCommand(s.world, record(s), vault, s.world.sequence(vault)));
  expect(await answerTo(s.world, command, s.sight)).toBe('taken');
});

test('enclave.ready: attested, for this Vault', async () => {
  const s = scenario('dispatched');
  const command = sliceReadyCommand(s.world, record(s), vaultNames[0]!);
  expect(await answerTo(s.world, command, s.sight)).toBe('taken');
  expect(await answerTo(s.world, forged(command), s.sight)).toBe('SignatureInvalid');
  const elsewhere = readyCommand(s.world, record(s), 'slice', vaultNames[0]!, enterprises[1]);
  const { statement } = sliceReadyCommand(s.world, record(s), vaultNames[1]!);
  const borrowed = { ...elsewhere, statement: { ...elsewhere.statement, attestation: statement.attestation } };
  expect(await answerTo(s.world, borrowed, s.sight)).not.toBe('taken');
});

test('slice.release: signed by the Vault, for this envelope', async () => {
  const s = scenario('ready');
  const command = releaseCommand(s.world, record(s), vaultNames[0]!, s.world.sequence(vaultNames[0]!));
  expect(await answerTo(s.world, command, s.sight)).toBe('taken');
  expect(await answerTo(s.world, forged(command), s.sight)).toBe('SignatureInvalid');
});

test('aggregator.replace: not before the aggregator has had its time', async () => {
  const s = scenario('aggregating');
  const failed = record(s).aggregators![0]!;
  expect(await answerTo(s.world, { type: 'aggregator.replace', uid: s.uid, failed }, s.sight)).toBe('NotDue');
  s.world.time = record(s).deadline;
  expect(await answerTo(s.world, { type: 'aggregator.replace', uid: s.uid, failed }, s.sight)).toBe('taken');
});

test('aggregate.evidence: verified by every master, and the sealed result is there', async () => {
  const s = scenario('aggregating');
  const command = aggregateCommand(s.world, record(s), record(s).aggregators![0]!);
  expect(await answerTo(s.world, command, s.sight)).toBe('taken');
  expect(await answerTo(s.world, command, { ...s.sight, blobs: false })).toBe('ResultMissing');
  const { evidence } = command.aggregate;
  const lie = {
    ...command,
    aggregate: { ...command.aggregate, evidence: { ...evidence, inputs: evidence.inputs.slice(1) } },
  };
  expect(await answerTo(s.world, lie, s.sight)).toBe('EvidenceInvalid');
});

describe('tick', () => {
  test('T5: only when something is due', async () => {
    const s = scenario('verifying');
    expect(await answerTo(s.world, { type: 'tick' }, s.sight)).toBe('taken');
    const quiet = scenario('none');
    expect(await answerTo(quiet.world, { type: 'tick' }, quiet.sight)).toBe('NotDue');
  });
  test('T5: a voter who holds evidence refuses the tick that would expire its task', async () => {
    const s = scenario('aggregating');
    const evidence = aggregateCommand(s.world, record(s), record(s).aggregators![0]!);
    s.world.time = record(s).finalDeadline;
    expect(await answerTo(s.world, { type: 'tick' }, { ...s.sight, pending: [evidence] })).toBe('EvidencePending');
    expect(await answerTo(s.world, { type: 'tick' }, s.sight)).toBe('taken');
  });
  /** Returns an honest master's verdict on a block that a peer builds from the same commands, when a tick is due. */
  const answerToBuilt = (
    { world, sight }: Scenario,
    commands: Command[],
    { staysDue = true } = {},
  ): Promise<string> => {
    const rules = rulesOf(genesis, world.genesisDigest);
    expect(rules.next(world.state, world.time)).toContainEqual({ type: 'tick' });
    const base = { height: world.height + 1n, generation: 0n, parent: '', time: world.time, proposer: LIAR };
    const block = buildBlock({ rules, state: world.state, base, commands, refused: () => {} })!;
    if (staysDue) expect(block.commands).toContainEqual({ type: 'tick' });
    else expect(block.commands).toEqual(commands);
    return answerTo(world, { type: 'tick' }, { ...sight, pending: commands }, { commands: block.commands });
  };
  test('T5: releases that wait when their deadline comes go before the tick, so the log goes on', async () => {
    const s = scenario('ready');
    s.world.time = record(s).deadline;
    expect(
      await answerToBuilt(
        s,
        vaultNames.map((vault) => releaseCommand(s.world, record(s), vault, 100n)),
        { staysDue: false },
      ),
    ).toBe('taken');
  });
  test('T5, H5: a finding that waits goes before the tick that would slash its enterprise', async () => {
    const s = scenario('verifying');
    const vault = vaultNames[0]!;
    s.world.followUp();
    challenge(s.world, s.uid, { target: 'slice', vault });
    s.world.block(reviewerCommand(s.world, s.uid, vault));
    s.world.advance(2 * genesis.policy.windows.executionMs - 1000);
    s.world.time += 1000;
    const finding = replayedCommand(s.world, { task: s.uid, vault, finding: 'ReplayMatches' });
    expect(await answerTo(s.world, { type: 'tick' }, { ...s.sight, pending: [finding] })).toBe('EvidencePending');
    expect(await answerTo(s.world, { type: 'tick' }, s.sight)).toBe('taken');
    expect(await answerToBuilt(s, [finding], { staysDue: false })).toBe('taken');
  });
  test('T5: a release that its Vault has overtaken in the same block holds up no tick', async () => {
    const s = scenario('ready');
    const other = s.world.runTo(s.world.submit(aTask().named('other').signed(genesis)), 'dispatched').uid;
    s.world.ready(other);
    const [later, overtaken] = [s.world.task(other), record(s)].map((task, i) =>
      releaseCommand(s.world, task, vaultNames[0]!, BigInt(101 - i)),
    );
    s.world.time = record(s).deadline;
    expect(await answerToBuilt(s, [later!, overtaken!])).toBe('taken');
  });
  test('T5: evidence whose result no master has holds up no tick', async () => {
    const s = scenario('aggregating');
    const evidence = aggregateCommand(s.world, record(s), record(s).aggregators![0]!);
    s.world.time = record(s).finalDeadline;
    expect(await answerTo(s.world, { type: 'tick' }, { ...s.sight, blobs: false, pending: [evidence] })).toBe('taken');
  });
});

test('settlement.batch: not before it is due', async () => {
  const s = scenario('awaiting');
  expect(await answerTo(s.world, { type: 'settlement.batch', number: 1n }, s.sight)).toBe('NotDue');
});

describe('chain.observed', () => {
  const account = actorKey(submitters[0]).address;
  const observed = (world: World, changes: object = {}): Command => ({
    type: 'chain.observed',
    ledgerVersion: 1n,
    time: world.time + 1,
    escrows: [{ account, balance: parseSym('7'), withdrawing: 0n }],
    settled: [],
    ...changes,
  });
  const fresh = (): { world: World; sight: Sight } => {
    const world = new World(genesis);
    const sight = sightOf(world);
    sight.chain.deposit(account, parseSym('7'));
    sight.chain.advance(1n);
    return { world, sight };
  };
  test.each([
    ['what the voter reads itself', {}, 'taken'],
    ['more than is there', { escrows: [{ account, balance: parseSym('8'), withdrawing: 0n }] }, 'ChainReadsOtherwise'],
    [
      'a withdrawal left out',
      { escrows: [{ account, balance: parseSym('7'), withdrawing: 1n }] },
      'ChainReadsOtherwise',
    ],
    ['an escrow that changed, left out', { escrows: [] }, 'ChainReadsOtherwise'],
    ['a part that tells of no change', { escrows: [], partial: true }, 'AlreadyDecided'],
    ['a part, true as far as it goes', { partial: true }, 'taken'],
    [
      'a part that is false',
      { escrows: [{ account, balance: parseSym('8'), withdrawing: 0n }], partial: true },
      'ChainReadsOtherwise',
    ],
    ['a version that the chain has not reached', { ledgerVersion: 99n }, 'Unavailable'],
    ['a time that the chain has not reached', { time: GENESIS_TIME + 3_600_000 }, 'Unavailable'],
  ])('%s', async (_what, changes, answer) => {
    const { world, sight } = fresh();
    expect(await answerTo(world, observed(world, changes), sight)).toBe(answer);
  });
  describe('K7, N3: of the economy', () => {
    const holder = actorKey('alder').address;
    const landed = { 'node-rewards': 0n, dividends: 0n, slash: 0n, governance: 0n };
    const told = { minted: 5n, unpromised: 0n, landed, bonds: [{ role: 'enterprise' as const, holder, bonded: 9n }] };
    test.each([
      ['what the voter reads itself', {}, 'taken'],
      ['more minted', { minted: 6n }, 'ChainReadsOtherwise'],
      ['less minted', { minted: 4n }, 'ChainReadsOtherwise'],
      ['dividends for no one', { unpromised: 1n }, 'ChainReadsOtherwise'],
      ['another bond', { bonds: [{ ...told.bonds[0]!, bonded: 10n }] }, 'ChainReadsOtherwise'],
      ['a bond that changed, left out', { bonds: [] }, 'ChainReadsOtherwise'],
      [
        "a bond of no master's",
        { bonds: [...told.bonds, { role: 'master' as const, holder: 'ab'.repeat(32), bonded: 1n }] },
        'ChainReadsOtherwise',
      ],
    ])('%s', async (_what, changes, answer) => {
      const { world, sight } = fresh();
      sight.chain.economyOutside.owe(5n);
      await sight.chain.mintDue();
      sight.chain.economyOutside.bond(holder, 9n);
      const economy = { ...told, ...changes };
      expect(await answerTo(world, observed(world, { ledgerVersion: 3n, economy }), sight)).toBe(answer);
    });
  });
  test('K2: an old version does not pass for a fresh one', async () => {
    const { world, sight } = fresh();
    sight.chain.advance(1_000n);
    sight.chain.requestWithdrawal(account, parseSym('7'));
    sight.chain.advance(1_000n);
    const late = { time: world.time + 2_001 };
    expect(await answerTo(world, observed(world, late), sight)).toBe('ChainReadsOtherwise');
    const escrows = [{ account, balance: parseSym('7'), withdrawing: parseSym('7') }];
    expect(await answerTo(world, observed(world, { ...late, ledgerVersion: 2n, escrows }), sight)).toBe('taken');
  });
  test('P2: a batch that has not landed', async () => {
    const s = scenario('awaiting');
    const { windows, settlement } = genesis.policy;
    s.world.advance(windows.challengeMs + settlement.maxDelayMs + 1_000);
    const chain = s.world.state.must('meta').chain!;
    s.sight.chain.advance(BigInt(s.world.time - GENESIS_TIME));
    for (const name of submitters) s.sight.chain.deposit(actorKey(name).address, parseSym('100'));
    for (let version = 2n; version <= chain.ledgerVersion; version += 1n) s.sight.chain.deposit(account, 0n);
    const { tasksRoot } = decodeBatch(s.world.state.map.get(batchKey(1n))!);
    const lie: Extract<Command, { type: 'chain.observed' }> = {
      type: 'chain.observed',
      ledgerVersion: chain.ledgerVersion + 1n,
      time: s.world.time,
      escrows: [],
      settled: [{ batch: 1n, tasksRoot, transaction: `0x${'a'.repeat(64)}`, version: chain.ledgerVersion }],
    };
    expect(await answerTo(s.world, lie, s.sight)).toBe('ChainReadsOtherwise');
    expect(await answerTo(s.world, { ...lie, settled: [] }, s.sight)).toBe('taken');
  });
});

describe('the block itself', () => {
  const honest = async (change: Parameters<typeof answerTo>[3]): Promise<string> => {
    const s = scenario('accepted');
    return answerTo(s.world, { type: 'task.resolve', uid: s.uid }, s.sight, change);
  };
  test.each([
    ['nothing false', {}, 'taken'],
    ['another parent', { parent: 'dd'.repeat(32) }, 'ParentMismatch'],
    ['another height', { height: 2n ** 40n }, 'HeightMismatch'],
    ['a time far ahead (T5)', { time: GENESIS_TIME + 3_600_000 }, 'TimeOutOfBound'],
  ])('%s', async (_what, change, answer) => expect(await honest(change)).toBe(answer));
});

test('H3: a master signs no finding of a sum but its own', async () => {
  const world = World.ready();
  const { uid: task } = world.runTo(world.submit(aTask()), 'awaiting_settlement');
  challenge(world, task, { target: 'aggregation', disclosure: ['00', '01', '02'] });
  expect(await answerTo(world, { type: 'review.checked', task, finding: 'ProofFails' }, sightOf(world))).toBe(
    'FindingDiffers',
  );
  expect(await answerTo(world, { type: 'review.checked', task, finding: 'ProofHolds' }, sightOf(world))).toBe('taken');
});

describe('in a group with homes', () => {
  const apart = withHomes(aGenesis({ protocolVersion: NEWEST_PROTOCOL }));
  test('N11: a voucher stands for a Task that the voter can not see, but brings back no forgotten ID', async () => {
    const world = World.ready(apart);
    const admit = admissionAt(world, LIAR, aTask());
    expect(await answerTo(world, admit, { ...sightOf(world), mayAdmit: false })).toBe('taken');
    expect(await answerTo(world, admit, { ...sightOf(world), isForgotten: true })).toBe('AlreadyDecided');
  });
  test.each([
    [6, 'taken'],
    [7, 'HomeRateLimited'],
  ])('N12: a block with %i true readings', async (length, answer) => {
    const world = new World(apart);
    const sight = sightOf(world);
    const commands = Array.from({ length }, (_, i): Command => {
      sight.chain.advance(1n);
      sight.chain.deposit(actorKey('nobody').address, 1n);
      return {
        type: 'chain.observed',
        ledgerVersion: BigInt(i + 1),
        time: world.time + i + 1,
        escrows: [],
        settled: [],
      };
    });
    expect(await answerTo(world, commands[0]!, sight, { commands })).toBe(answer);
  });
});
