import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { parseSym, rhoOfEpsilon } from '../../core/amounts.ts';
import { signStatement } from '../../core/statements.ts';
import type { Genesis } from '../../governance/genesis.ts';
import { explain } from '../../core/rejection.ts';
import { sealedModelDigest } from '../../task/rounds.ts';
import type { TaskRecord } from '../../task/task-record.ts';
import { aGenesis, aPolicy, vaultNames } from '../../testing/genesis.ts';
import { digestOf } from '../../testing/keys.ts';
import { aggregateCommand, anOffer, enclaveKey, registerCommand, removeCommand } from '../../testing/statements.ts';
import { aTask, type AdmitCommand } from '../../testing/task.ts';
import {
  aRecommendationTask,
  aTrainTask,
  aWorldForTraining,
  FOR_TRAINING,
  roundCommand,
} from '../../testing/rounds.ts';
import type { World } from '../../testing/world.ts';
import { bandSubjects } from '../resolution/compute-load.ts';
import { isTerminal } from '../common/lifecycle.ts';
import { nextRound } from './training.ts';
import { computeOf } from '../../plan/plan.ts';

const [alder, birch, cedar] = vaultNames as [string, string, string];
/** A Vault of band 1, and the fuel of two features for its subjects. */
const A_SLICE = parseSym('0.75') + 10n * BigInt(bandSubjects(aPolicy(), 1));
const sum = (amounts: readonly (bigint | undefined)[]): bigint =>
  amounts.reduce<bigint>((all, one = 0n) => all + one, 0n);
const escrow = (world: World) => world.state.must('escrow', world.address('roastery'));

const begun = (task = aTrainTask(), genesis?: Genesis) => {
  const world = aWorldForTraining(genesis);
  const uid = world.submit(task.named('tea'));
  const parent = (): TaskRecord => world.task(uid);
  const rounds = (): TaskRecord[] => (parent().training?.rounds ?? []).map((round) => world.task(round.uid));
  const next = (): string => world.submit(roundCommand(world, uid));
  const run = (): TaskRecord => world.runTo(next(), 'awaiting_settlement');
  /**
   * Once the chain has caught up, the submitter has paid for the rounds alone, and nothing is
   * locked or left behind.
   */
  const settled = (): TaskRecord => {
    world.settle();
    expect(escrow(world)).toMatchObject({
      locked: 0n,
      balance: parseSym('100') - sum(rounds().map(({ charge }) => charge)),
    });
    expect(world.state.get('model', uid)).toBeUndefined();
    for (const vault of vaultNames)
      expect(world.state.get('odometer', `${vault}/training/retail.purchase`)?.reserved ?? 0n).toBe(0n);
    return parent();
  };
  return { world, uid, parent, rounds, next, run, settled };
};
/** The round is run up to its aggregate. */
const released = (world: World, round: string): void => {
  world.answer(round);
  world.ready(round);
  world.release(round);
  world.aggregatorReady(round);
};

describe('a training that goes well', () => {
  test('I1, K1: four rounds over three Vaults, each with its own evidence, charge and settlement', () => {
    const { world, parent, rounds, run, settled } = begun();
    expect(escrow(world).locked).toBe(parent().quote);
    run();
    world.settle();
    run();
    run();
    run();
    expect(parent()).toMatchObject({
      state: 'awaiting_settlement',
      parts: [],
      training: { stoppedBy: 'Rounds', unsettled: 3 },
    });
    expect(settled().state).toBe('completed');
    expect(rounds().map(({ name, state, batch, survivors }) => [name, state, batch, survivors])).toEqual([
      ['tea-round-01', 'completed', 1n, vaultNames],
      ['tea-round-02', 'completed', 2n, vaultNames],
      ['tea-round-03', 'completed', 2n, vaultNames],
      ['tea-round-04', 'completed', 2n, vaultNames],
    ]);
    expect(new Set(rounds().map(({ evidence }) => evidence)).size).toBe(4);
    expect(sum(rounds().map(({ charge }) => charge))).toBe(parent().quote);
    const base = parseSym('1');
    const epsilon = parseSym('2');
    const aggregator = parseSym('0.5');
    expect(parent().quote).toBe(base + epsilon + 4n * (3n * A_SLICE + aggregator));
    expect(world.state.must('odometer', `${alder}/training/retail.purchase`).spent).toBe(rhoOfEpsilon(500_000n));
  });

  test('I2: a round starts only from the verified aggregate of the one before, and its plan names that model', () => {
    const { world, uid, parent, next } = begun();
    const first = next();
    released(world, first);
    expect(nextRound(parent())).toBeUndefined();
    const aggregate = aggregateCommand(world, world.task(first), world.aggregator(first).address);
    world.block(aggregate);
    const left = aggregate.aggregate.evidence.next!;
    expect(world.state.get('model', uid)).toEqual(left);
    expect(computeOf(world.task(next()).plan)?.round).toEqual({ index: 1, parameters: sealedModelDigest(left) });
  });

  test('I3: rounds settle in the epochs in which they are verified, and outlive the signature', () => {
    const genesis = aGenesis({ policy: { ...aPolicy(), epoch: { lengthMs: 60_000 } } });
    const task = aTrainTask().expiring(new Date(genesis.time + 10_000).toISOString());
    const { world, parent, rounds, run, settled } = begun(task, genesis);
    run();
    world.advance(60_000);
    while (nextRound(parent())) run();
    const { epoch, policyVersion, semanticVersion } = parent();
    expect(settled().state).toBe('completed');
    expect(rounds().map(({ batch }) => world.state.must('settlement', String(batch)).epoch)).toEqual([
      epoch,
      epoch + 1,
      epoch + 1,
      epoch + 1,
    ]);
    expect(rounds()[1]).toMatchObject({ epoch, policyVersion, semanticVersion });
  });
});

describe('before the first round', () => {
  test.each([
    ['FeeAboveMaximum', aTrainTask().maxFee('8')],
    ['SpecInvalid', aTrainTask().epsilon('0.000001')],
    ['SpecInvalid', aTrainTask().with({ fit: undefined })],
    ['SpecInvalid', aTrainTask().usage('marketing')],
    ['SpecInvalid', aTrainTask().named('n'.repeat(48))],
    ['SpecInvalid', aTask().with({ train: aRecommendationTask().spec().train })],
    ['UnknownAttribute', aRecommendationTask({ items: 'products' })],
  ])('T6: %s costs nothing (%#)', (code, task) => {
    const world = aWorldForTraining();
    expect(world.task(world.submit(task))).toMatchObject({ state: 'rejected', rejection: { code }, charge: 0n });
    expect(escrow(world).locked).toBe(0n);
  });

  test('B4: a budget that covers the first round and not all of them refuses the parent', () => {
    const world = aWorldForTraining();
    world.submit(aTask().usage('training').epsilon('0.9'));
    expect(world.task(world.submit(aTrainTask())).rejection).toMatchObject({
      code: 'BudgetExhausted',
      asked: 125_000n,
      left: 95_000n,
    });
  });
});

describe('N5: what is not the round that the parent waits for is refused, and the parent goes on', () => {
  const withSpec = (round: AdmitCommand, change: object): AdmitCommand => ({
    ...round,
    spec: { ...round.spec, ...change },
  });
  test.each<[string, (round: AdmitCommand) => AdmitCommand]>([
    ['another name', (round) => ({ ...round, name: 'tea-round-07' })],
    ['another namespace', (round) => ({ ...round, namespace: 'other' })],
    ['other terms', (round) => withSpec(round, { resultKey: digestOf('thief') })],
    ['a later round', (round) => withSpec(round, { round: { ...round.spec.round, number: 2 } })],
    ['a model of its own', (round) => withSpec(round, { round: { ...round.spec.round, from: digestOf('model') } })],
    ['another parent', (round) => withSpec(round, { round: { ...round.spec.round, of: 'ab' } })],
  ])('%s', (_, alter) => {
    const { world, uid, parent } = begun();
    const before = parent();
    expect(world.task(world.submit(alter(roundCommand(world, uid))))).toMatchObject({
      rejection: { code: 'SpecInvalid' },
      locked: 0n,
    });
    expect(parent()).toEqual(before);
  });

  test('the same round a second time', () => {
    const { world, uid, rounds } = begun();
    const round = roundCommand(world, uid);
    world.submit(round);
    expect(world.task(world.submit({ ...round, uid: 'ab', name: `${round.name}-123abc` })).rejection?.code).toBe(
      'SpecInvalid',
    );
    expect(rounds()).toHaveLength(1);
  });
});

describe('I2: a stop rule completes the parent with the model so far', () => {
  test('metric: the aggregator passes no model on', () => {
    const { world, next, settled } = begun();
    const round = next();
    released(world, round);
    const { address } = world.aggregator(round);
    const command = aggregateCommand(world, world.task(round), address);
    const { next: _, ...evidence } = command.aggregate.evidence;
    const signature = signStatement(
      enclaveKey(round, address, 0).seed,
      'aggregate.evidence',
      world.genesisDigest,
      evidence,
    );
    world.block({ ...command, aggregate: { evidence, signature } });
    expect(settled()).toMatchObject({
      state: 'completed',
      training: { stoppedBy: 'Metric', rounds: [{ uid: round }] },
    });
  });

  test('budget: another task has used it up before round 2', () => {
    const { world, next, run, settled } = begun();
    const leftMicroRho = rhoOfEpsilon(1_000_000n) - run().plan!.microRho;
    const epsilon = Math.floor(Math.sqrt(2 * Number(leftMicroRho))) / 1000;
    const other = world.submit(aTask().usage('training').epsilon(`${epsilon}`));
    expect(world.task(next())).toMatchObject({ rejection: { code: 'BudgetExhausted' }, charge: 0n });
    world.block({ type: 'task.cancel', uid: other });
    expect(settled()).toMatchObject({ state: 'completed', training: { stoppedBy: 'Budget' } });
  });

  test("budget: the Vaults' own limits are reached in round 2", () => {
    const { world, next, run, settled } = begun();
    run();
    const round = next();
    for (const vault of [alder, birch]) world.refuse(round, vault, 'BudgetExhausted');
    expect(settled()).toMatchObject({ state: 'completed', training: { stoppedBy: 'Budget' } });
  });

  test.each([
    [0, false, { state: 'timed_out', rejection: { code: 'DeadlineExceeded' } }],
    [0, true, { state: 'timed_out', rejection: { code: 'RoundFailed', round: 1 } }],
    [1, false, { state: 'completed', training: { stoppedBy: 'Deadline' } }],
    [1, true, { state: 'completed', training: { stoppedBy: 'Deadline' } }],
  ])('deadline: after %i rounds, while one runs: %s', (verified, runs, end) => {
    const { world, next, run, settled } = begun(aTrainTask().deadline(30));
    if (verified > 0) run();
    if (runs) released(world, next());
    world.advance(31_000);
    expect(settled()).toMatchObject(end);
  });
});

describe('Vaults that leave', () => {
  test('M4: the rounds go on with the quorum, at a lower price; who missed a round is not asked again', () => {
    const { world, parent, rounds, run, settled } = begun();
    run();
    world.block(removeCommand(world, cedar));
    expect(run().survivors).toEqual([alder, birch]);
    const journal = world.state.must('journal', cedar);
    world.block(registerCommand(world, anOffer(cedar, { domains: FOR_TRAINING, revision: 2, journal })));
    expect(run().parts.map(({ vault }) => vault)).toEqual([alder, birch]);
    run();
    expect(settled().state).toBe('completed');
    expect(sum(rounds().map(({ charge }) => charge))).toBe(parent().quote! - 3n * A_SLICE);
  });

  test('I2: without the quorum the round fails, and the parent with it; the finished round is settled', () => {
    const { world, next, rounds, run, settled } = begun(aTrainTask().quorum(3));
    run();
    world.block(removeCommand(world, cedar));
    next();
    expect(explain(settled().rejection!)).toMatch(
      /^Round 2 failed. Only 2 Vaults can deliver.*cedar\/shoppers.*task\/tea-round-01/,
    );
    expect(rounds().map(({ state }) => state)).toEqual(['completed', 'rejected']);
  });
});

describe('T4: deleting', () => {
  test('the parent cancels the round that runs', () => {
    const { world, uid, next, run, settled } = begun();
    run();
    const round = next();
    world.block({ type: 'task.cancel', uid });
    expect(world.task(round)).toMatchObject({ rejection: { code: 'Cancelled' }, charge: 0n });
    expect(settled().rejection).toEqual({ code: 'Cancelled' });
  });

  test('the parent lets a round finish whose output has left, and no other begins', () => {
    const { world, uid, next, rounds, settled } = begun();
    const round = next();
    released(world, round);
    world.block({ type: 'task.cancel', uid });
    world.aggregate(round);
    expect(settled().rejection).toEqual({ code: 'Cancelled' });
    expect(rounds().map(({ state }) => state)).toEqual(['completed']);
  });

  test('a round fails the parent', () => {
    const { world, next, settled } = begun();
    world.block({ type: 'task.cancel', uid: next() });
    expect(settled().rejection).toEqual({ code: 'RoundFailed', round: 1, cause: { code: 'Cancelled' } });
  });
});

test('K2, I2: whatever happens, locks add up at each step, the parent ends, and nothing is charged twice', async () => {
  const mishaps = fc.constantFrom('cancel parent', 'cancel round', 'refuse', 'wait', 'settle');
  const moves = fc.array(fc.oneof({ arbitrary: fc.constant('go on'), weight: 3 }, mishaps), {
    minLength: 4,
    maxLength: 16,
  });
  const holds = (steps: readonly string[]): void => {
    const { world, uid, parent, rounds, next, settled } = begun(aTrainTask().deadline(100));
    const goOn = (round: TaskRecord | undefined): unknown => {
      if (nextRound(parent())) return next();
      if (round?.state === 'resolving') return world.answer(round.uid);
      return (
        round?.state === 'dispatched' && (round.survivors ? world.aggregate(round.uid) : released(world, round.uid))
      );
    };
    for (const move of steps) {
      const round = rounds().at(-1);
      if (move === 'go on') goOn(round);
      if (move === 'cancel parent') world.propose({ type: 'task.cancel', uid });
      if (move === 'cancel round' && round) world.propose({ type: 'task.cancel', uid: round.uid });
      if (move === 'refuse' && round?.state === 'resolving')
        world.refuse(round.uid, world.vaultsIn(round.uid, 'asked')[0]!);
      if (move === 'wait') world.advance(101_000);
      if (move === 'settle') world.settle();
      expect(escrow(world).locked).toBe(sum([parent(), ...rounds()].map(({ locked }) => locked)));
    }
    world.advance(101_000);
    expect([settled(), ...rounds()].filter(({ state }) => !isTerminal(state))).toEqual([]);
    expect(sum(rounds().map(({ charge }) => charge))).toBeLessThanOrEqual(parent().quote!);
  };
  await fc.assert(fc.property(moves, holds), { seed: 39, numRuns: 25 });
});
