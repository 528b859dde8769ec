import { describe, expect, test } from 'vitest';
import { parseSym } from '../../core/amounts.ts';
import { signStatement } from '../../core/statements.ts';
import type { ChallengeSpec } from '../../resources/challenge.ts';
import { batchKey, decodeBatch } from '../../economy/settlement-layout.ts';
import { IDENTITY_POINT } from '../../task/masked-sums/curve.ts';
import {
  challenge,
  challengeCommand,
  replay,
  replayedCommand,
  reviewerCommand,
  slashesOf as slashes,
} from '../../testing/challenges.ts';
import { aGenesis, vaultNames } from '../../testing/genesis.ts';
import { closeEpoch } from '../../testing/governance/proposals.ts';
import { aTrainTask, aWorldForTraining, roundCommand } from '../../testing/rounds.ts';
import { aggregateCommand, enclaveKey } from '../../testing/statements.ts';
import { aTask } from '../../testing/task.ts';
import { World } from '../../testing/world.ts';
import { slotTime } from '../common/due-index.ts';
import { economyIn } from '../settlement/chain-leaves.ts';
import { offenceReportFor } from './offences.ts';
import { chainOf } from '../../governance/chain.ts';

const VAULT = 'alder/shoppers';
const SLICE = { target: 'slice', vault: VAULT } as const;
const SUM: Partial<ChallengeSpec> = { target: 'aggregation', disclosure: ['00', '01', '02'] };
const { executionMs, challengeMs } = aGenesis().policy.windows;

const verified = (world: World, name = 'coffee'): string =>
  world.runTo(world.submit(aTask().named(name).epsilon('0.1')), 'awaiting_settlement').uid;
const scenario = (world = World.ready()) => ({ world, uid: verified(world) });
const under = (world: World, prefix: string) =>
  [...world.state.map.keys()].filter((key) => key.startsWith(prefix)).toSorted();
const steps = (world: World, id: string) =>
  world.state.must('challenge', id).history.map(({ state, reason }) => `${state} ${reason}`);
const escrow = (world: World, actor = 'roastery') => world.state.must('escrow', world.address(actor));
const UNTOUCHED = { balance: parseSym('100'), locked: 0n };

describe('a confirmed challenge', () => {
  test('H1, H3, T8: refunds the submitter, slashes the liar alone, and spends no budget', () => {
    const { world, uid } = scenario();
    const odometers = () => under(world, 'odometer/').map((key) => world.state.map.get(key));
    const before = odometers();
    const id = challenge(world, uid, {}, 'stranger');
    expect(escrow(world, 'stranger').locked).toBe(world.task(uid).charge);
    for (const vault of vaultNames) replay(world, uid, vault, vault === VAULT ? 'ReplayDiffers' : 'ReplayMatches');
    expect(world.state.must('challenge', id).state).toBe('approved');
    world.settle();
    expect(steps(world, id)).toEqual([
      'opened BondLocked',
      'reviewing Replaying',
      'confirmed ReplayDiffers',
      'approved PenaltyDecided',
      'penalty_recorded PenaltyOnChain',
    ]);
    expect(world.task(uid)).toMatchObject({ state: 'rejected', charge: 0n, rejection: { code: 'ChallengeConfirmed' } });
    expect(slashes(world)).toMatchObject([
      {
        offender: world.address('alder'),
        offence: 'confirmed_challenge',
        challenger: world.address('stranger'),
        share: 2000n,
      },
    ]);
    expect([escrow(world), escrow(world, 'stranger')]).toMatchObject([UNTOUCHED, UNTOUCHED]);
    expect(odometers()).toEqual(before);
  });

  test.each([
    ['ReplayDiffers', 2, 'suspended'],
    ['InputsWithheld', 1, 'active'],
  ] as const)('G3, H5: %s in two tasks of one time is %i penalties', (finding, count, state) => {
    const world = World.ready();
    const ids = [verified(world, 'one'), verified(world, 'two')].map((uid) => {
      const id = challenge(world, uid, SLICE);
      replay(world, uid, VAULT, finding);
      world.observe();
      return id;
    });
    expect(slashes(world)).toHaveLength(count);
    expect(world.state.must('actor', world.address('alder')).state).toBe(state);
    for (const id of ids) expect(world.state.must('challenge', id).state).toBe('penalty_recorded');
  });

  test.each([
    ['before', 4_000n],
    ['after', 10_000n],
  ])('K7: %s the end of its epoch leaves %i of 10000 in node rewards', (when, rewarded) => {
    const { world, uid } = scenario();
    world.mint(10_000n);
    world.observe();
    challenge(world, uid, SLICE);
    if (when === 'after') closeEpoch(world);
    replay(world, uid, VAULT, 'ReplayDiffers');
    closeEpoch(world);
    expect([economyIn(world.state).rewarded, under(world, 'work/')]).toEqual([rewarded, []]);
  });

  test('G3: withholding again after a penalty climbs', () => {
    const world = World.ready();
    const told = ['one', 'two'].map((name) => {
      const uid = verified(world, name);
      const id = challenge(world, uid, SLICE);
      replay(world, uid, VAULT, 'InputsWithheld');
      return /loses \d+%/.exec(world.state.must('challenge', id).history.at(-1)!.message)?.[0];
    });
    expect(told).toEqual(['loses 1%', 'loses 10%']);
  });

  test.each([3, 4])('H2: of a round fails its training, with %i of 4 rounds verified', (done) => {
    const world = aWorldForTraining();
    const parent = world.submit(aTrainTask());
    const rounds = [1, 2, 3, 4].map(
      (number) =>
        world.runTo(world.submit(roundCommand(world, parent)), number <= done ? 'awaiting_settlement' : 'dispatched')
          .uid,
    );
    challenge(world, parent, { target: 'round', round: 2 });
    expect(world.state.must('model', rounds[1]).model).toBe(btoa(rounds[0]!));
    for (const vault of vaultNames)
      replay(world, rounds[1]!, vault, vault === VAULT ? 'ReplayDiffers' : 'ReplayMatches');
    world.settle();
    expect(world.task(parent).rejection).toMatchObject({
      code: 'RoundFailed',
      round: 2,
      cause: { code: 'ChallengeConfirmed' },
    });
    expect(rounds.map((uid) => world.task(uid).state)).toEqual([
      'completed',
      'rejected',
      'completed',
      done === 4 ? 'completed' : 'rejected',
    ]);
    expect(escrow(world).locked).toBe(0n);
    expect(under(world, 'model/')).toEqual([]);
  });

  test('H2: of a round leaves the other rounds their numbers', () => {
    const world = aWorldForTraining();
    const parent = world.submit(aTrainTask());
    const rounds = [1, 2, 3].map(
      () => world.runTo(world.submit(roundCommand(world, parent)), 'awaiting_settlement').uid,
    );
    challenge(world, parent, { ...SLICE, round: 1 });
    replay(world, rounds[0]!, VAULT, 'ReplayDiffers');
    expect(steps(world, challenge(world, parent, { target: 'round', round: 1 }))).toEqual([
      'refused AlreadyChallenged',
    ]);
    challenge(world, parent, { target: 'round', round: 2 });
    expect(rounds.map((uid) => world.task(uid).state)).toEqual(['rejected', 'challenged', 'awaiting_settlement']);
  });

  test('T3: is opened by the masters for a sum that fails their own check', () => {
    const world = World.ready();
    const { uid } = world.runTo(world.submit(aTask()), 'dispatched');
    world.ready(uid);
    world.release(uid);
    world.aggregatorReady(uid);
    const { address } = world.aggregator(uid);
    const honest = aggregateCommand(world, world.task(uid), address);
    const evidence = {
      ...honest.aggregate.evidence,
      sum: { ...honest.aggregate.evidence.sum!, commitment: IDENTITY_POINT },
    };
    const signature = signStatement(
      enclaveKey(uid, address, 0).seed,
      'aggregate.evidence',
      world.genesisDigest,
      evidence,
    );
    expect(world.faultOf(offenceReportFor(honest)!)).toBe('EvidenceInvalid');
    world.block(offenceReportFor({ ...honest, aggregate: { evidence, signature } })!);
    world.observe();
    const records = under(world, 'challenge/').map((key) => world.state.must('challenge', key.split('/')[1]));
    expect(records).toMatchObject([{ state: 'penalty_recorded', spec: { taskUid: uid, target: 'aggregation' } }]);
    expect(slashes(world)).toMatchObject([{ offender: address, offence: 'invalid_evidence', share: 0n }]);
  });
});

describe('the bond', () => {
  test('H4: of an unfounded challenge goes to the treasury, and the window ends when it would have', () => {
    const { world, uid } = scenario();
    const { deadline, charge } = world.task(uid);
    const id = challenge(world, uid, SLICE, 'stranger');
    world.advance(1000);
    replay(world, uid, VAULT, 'ReplayMatches');
    expect(world.task(uid)).toMatchObject({ state: 'awaiting_settlement', deadline });
    world.settle();
    expect(steps(world, id).slice(2)).toEqual(['not_confirmed ReplayMatches', 'closed_without_penalty BondForfeited']);
    expect(decodeBatch(world.state.map.get(batchKey(1n))!)).toMatchObject({
      debits: [{ account: world.address('stranger'), amount: charge }],
      treasury: charge,
    });
    expect(escrow(world, 'stranger')).toMatchObject({ balance: parseSym('100') - charge!, locked: 0n });
    expect(world.task(uid).state).toBe('completed');
    expect(slashes(world)).toEqual([]);
  });

  test.each([
    ['ProofFails', 'returned', 'rejected'],
    ['ProofHolds', 'taken', 'completed'],
    ['DisclosureUnfit', 'taken', 'completed'],
    ['ReplayUnstable', 'returned', 'completed'],
    ['ReviewLapsed', 'returned', 'completed'],
  ] as const)('H3, H4: after %s is %s, and the task is %s', (finding, bond, state) => {
    const { world, uid } = scenario();
    const id = challenge(world, uid, finding === 'ReplayUnstable' ? SLICE : SUM);
    if (finding === 'ReplayUnstable') replay(world, uid, VAULT, finding);
    else if (finding === 'ReviewLapsed') world.advance(2 * executionMs);
    else world.block({ type: 'review.checked', task: uid, finding });
    world.settle();
    expect(steps(world, id)[2]).toContain(finding);
    expect([world.state.must('challenge', id).bond?.state, world.task(uid).state, escrow(world).locked]).toEqual([
      bond,
      state,
      0n,
    ]);
    expect(slashes(world).map(({ offender }) => offender)).toEqual(
      state === 'rejected' ? [world.aggregator(uid).address] : [],
    );
  });
});

describe('H2, H4: a challenge is refused at no cost', () => {
  test.each<[string, Partial<ChallengeSpec>, string, ((world: World, uid: string) => unknown)?]>([
    ['WindowClosed', {}, 'stranger', (world) => world.advance(challengeMs)],
    ['WindowClosed', {}, 'stranger', (world, uid) => [challenge(world, uid, SLICE), world.advance(challengeMs)]],
    ['AlreadyChallenged', SLICE, 'stranger', (world, uid) => challenge(world, uid)],
    ['BondMissing', SLICE, 'birch'],
    ['BondAboveMaximum', { maxBond: '0.1' }, 'stranger'],
    ['OwnWork', SLICE, 'alder'],
    ['TargetUnknown', { target: 'slice', vault: 'alder/other' }, 'stranger'],
    ['TargetUnknown', { target: 'round' }, 'stranger'],
    ['TaskUnknown', { taskUid: 'abc' }, 'stranger'],
    ['DisclosureMissing', SUM, 'stranger'],
  ])('%s: %o by %s', (reason, spec, by, prepare) => {
    const { world, uid } = scenario();
    prepare?.(world, uid);
    const before = world.task(uid);
    expect(steps(world, challenge(world, uid, spec, by))).toEqual([`refused ${reason}`]);
    expect([world.task(uid), escrow(world, by).locked]).toEqual([before, 0n]);
  });

  test('BondMissing names the command that funds the escrow', () => {
    const { world, uid } = scenario();
    const id = challenge(world, uid, SLICE, 'birch');
    expect(world.state.must('challenge', id).history[0]?.message).toContain('kubectl symphony account deposit AMOUNT.');
  });

  test('NoResult: of a task that never released', () => {
    const world = World.ready();
    expect(steps(world, challenge(world, world.submit(aTask())))).toEqual(['refused NoResult']);
  });

  test('twenty times an epoch in the log, which holds up no other actor and no bonded challenge', () => {
    const { world, uid } = scenario();
    const unfit = (i: number, by?: string) => challengeCommand(world, uid, { taskUid: `abc${i}` }, by);
    expect(world.propose(...Array.from({ length: 21 }, (_, i) => unfit(i)))).toEqual(['TooManyRefusals']);
    expect(under(world, 'challenge/')).toHaveLength(20);
    expect(world.propose(unfit(0, 'stranger'), challengeCommand(world, uid))).toEqual([]);
    closeEpoch(world);
    expect(world.propose(unfit(21))).toEqual([]);
  });

  test('and stays out of the log if it is altered or presented again', () => {
    const { world, uid } = scenario();
    const command = challengeCommand(world, uid);
    expect(world.propose({ ...command, name: 'other' }, command, command)).toEqual([
      'SignatureInvalid',
      'AlreadyDecided',
    ]);
  });
});

describe('a review', () => {
  test('P1: delays the settlement of its own task alone', () => {
    const { world, uid } = scenario();
    const other = verified(world, 'other');
    challenge(world, uid);
    world.settle();
    expect([world.task(uid).state, world.task(other).state]).toEqual(['challenged', 'completed']);
  });

  test('H3: takes a fresh enclave, and another when that dies', () => {
    const { world, uid } = scenario();
    const found = { task: uid, vault: VAULT, finding: 'ReplayMatches' } as const;
    const reviewer = (start: number) => reviewerCommand(world, uid, VAULT, start);
    expect(world.faultOf(reviewer(1))).toBe('TooLate');
    challenge(world, uid, SLICE);
    expect(world.propose(reviewer(0), replayedCommand(world, found, 0))).toEqual(['EnclaveReplaced', 'EnclaveMissing']);
    world.block(reviewer(1), reviewer(2));
    expect(world.propose(reviewer(1), replayedCommand(world, found, 1))).toEqual([
      'EnclaveReplaced',
      'EnclaveReplaced',
    ]);
    world.block(replayedCommand(world, found, 2));
    expect(world.task(uid).state).toBe('awaiting_settlement');
  });

  test('H5: that never comes is the fault of the enterprise, but a standstill of the masters is not', () => {
    const { world, uid } = scenario();
    const id = challenge(world, uid, SLICE);
    world.time += 10 * executionMs;
    world.advance(2 * executionMs - 1000);
    expect(world.task(uid).state).toBe('challenged');
    world.advance(1000);
    expect(steps(world, id)[2]).toBe('confirmed ReviewMissed');
    expect(slashes(world)).toMatchObject([{ offender: world.address('alder'), offence: 'liveness' }]);
    expect(world.task(uid).history.at(-1)).toMatchObject({ state: 'awaiting_settlement', reason: 'ReviewMissed' });
  });

  test("K2: of a round waits no longer than its training's lock is safe", () => {
    const world = aWorldForTraining();
    const parent = world.submit(aTrainTask());
    world.advance(10_000);
    const rounds = [1, 2].map(() => world.runTo(world.submit(roundCommand(world, parent)), 'awaiting_settlement').uid);
    for (const uid of rounds) challenge(world, uid, SLICE);
    const { policy } = world.genesis;
    const chain = chainOf(world.genesis);
    const ripe = world.task(parent).history[0]!.time + Number(chain.escrowDelaySeconds) * 1000;
    const deadline = slotTime(ripe - policy.settlement.maxDelayMs - 3 * executionMs);
    expect(world.task(rounds[1]!).reviews).toMatchObject([{ stage: 'waiting', deadline }]);
  });
});
