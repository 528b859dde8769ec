/**
 * Seeded walks over tasks, rounds, challenges, cancels, departures, votes and standstills (rules
 * T5, K9, H5).
 */
import { expect, test } from 'vitest';
import { parseSym } from '../../core/amounts.ts';
import { runningReview } from '../../task/challenge.ts';
import type { ChallengeSpec } from '../../resources/challenge.ts';
import { batchKey, decodeBatch } from '../../economy/settlement-layout.ts';
import { settlementSums } from '../../economy/settlement.ts';
import { challengeCommand, replayedCommand, reviewerCommand, slashesOf } from '../../testing/challenges.ts';
import { aGenesis, enterprises, submitters, vaultNames } from '../../testing/genesis.ts';
import { aDeparture } from '../../testing/governance/joining.ts';
import { closeEpoch, enact } from '../../testing/governance/proposals.ts';
import { aRemovedTrainTask, aTrainTask, aWorldForTraining, roundCommand } from '../../testing/rounds.ts';
import { removeCommand } from '../../testing/statements.ts';
import { aTask } from '../../testing/task.ts';
import { approveVersion } from '../../testing/governance/version-change.ts';
import type { World } from '../../testing/world.ts';
import { hasClosed } from './lifecycle.ts';
import { forfeitedShares } from '../settlement/fee-split.ts';
import { isTerminal } from '../common/lifecycle.ts';
import { nextRound } from '../execution/training.ts';
import { chainOf } from '../../governance/chain.ts';

const FINDINGS = ['ReplayMatches', 'ReplayDiffers', 'InputsWithheld', 'InputsWithheld', 'ReplayUnstable'] as const;
/** This Vault answers each of its reviews within 20 s of time in which blocks are made. */
const [HONEST, ...OTHERS] = vaultNames as [string, ...string[]];

const names = ({ state }: World, kind: string) =>
  [...state.map.keys()].filter((key) => key.startsWith(`${kind}/`)).map((key) => key.slice(kind.length + 1));
const sum = (amounts: readonly bigint[]): bigint => amounts.reduce((total, amount) => total + amount, 0n);

/** Every fourth walk begins under version 3, and steps up when an epoch ends. */
const walk = (seed: number): World => {
  let random = 7919 * seed;
  const pick = <T>(of: readonly T[]): T => of[(random = (random * 48_271) % 2_147_483_647) % of.length]!;
  const chain = { ...chainOf(aGenesis()), escrowDelaySeconds: 3600n };
  const world = aWorldForTraining(aGenesis({ chain, ...(seed % 4 === 0 && { protocolVersion: 3 }) }));
  if (seed % 4 === 0) approveVersion(world, 11);
  const live = () => names(world, 'task').filter((uid) => !isTerminal(world.task(uid).state));
  const go = (uid: string) =>
    world.task(uid).training || world.runTo(uid, pick([1, 2, 3, 4]) > 1 ? 'awaiting_settlement' : 'dispatched');
  const some = (work: (uid: string) => unknown) => () => live().length > 0 && work(pick(live()));
  const rounds = () =>
    live().forEach((uid) => nextRound(world.task(uid)) && go(world.submit(roundCommand(world, uid))));
  const target = () =>
    pick<Partial<ChallengeSpec>>([
      {},
      { target: 'slice', vault: pick(vaultNames) },
      { target: 'aggregation', disclosure: ['00', '01', '02'] },
    ]);
  const doubt = some((uid) => world.propose(challengeCommand(world, uid, target(), pick(submitters))));
  const answer = (vault: string, finding: (typeof FINDINGS)[number]) => {
    for (const task of live().filter((uid) => runningReview(world.task(uid), vault)))
      world.propose(reviewerCommand(world, task, vault), replayedCommand(world, { task, vault, finding }));
  };
  const pass = (ms: number) => {
    for (let left = ms; left > 0; left -= 20_000) {
      world.advance(Math.min(left, 20_000));
      if (left >= 20_000) answer(HONEST, 'ReplayMatches');
    }
  };
  const rare = [
    () => world.propose(aDeparture(world, pick(enterprises))),
    () => world.propose(removeCommand(world, pick(vaultNames))),
    () => closeEpoch(world),
    () => enact(world, { kind: 'policy', set: { 'fees.query.base': (2 + Number(world.height) / 100).toFixed(2) } }),
  ];
  const steps = [
    () =>
      go(
        world.submit(
          aTask()
            .asking()
            .named(`query-${world.height}`)
            .usage('training')
            .epsilon('0.1')
            .quorum(pick([1, 2, 3]))
            .deadline(pick([20, 600])),
        ),
      ),
    () =>
      go(
        world.submit(
          (world.state.must('meta').protocolVersion === 3 ? aRemovedTrainTask() : aTrainTask())
            .named(`train-${world.height}`)
            .epsilon('0.2')
            .deadline(pick([20, 600])),
        ),
      ),
    rounds,
    rounds,
    doubt,
    doubt,
    doubt,
    () => answer(pick(OTHERS), pick(FINDINGS)),
    () => OTHERS.forEach((vault) => answer(vault, pick(FINDINGS))),
    some((uid) => world.propose({ type: 'task.cancel', uid })),
    () => pass(pick([1000, 1000, 7000, 200_000])),
    () => pick([...rare, () => (world.time += pick([200_000, 2_000_000, 5_000_000]))])(),
  ];
  for (let i = 0; i < 40; i++) {
    world.observe();
    pick(steps)();
    world.followUp();
  }
  for (let i = 0; i < 3; i++) {
    while (live().some((uid) => world.task(uid).state === 'challenged')) pass(20_000);
    world.advance(3_600_000);
    world.observe();
  }
  return world;
};

test('T5, K9, H5: nothing is stuck, money is conserved, and the honest lose neither stake nor pay', () => {
  const verdicts = new Set<string | undefined>();
  for (let seed = 1; seed <= 16; seed++) {
    const world = walk(seed);
    const tasks = names(world, 'task').map((uid) => world.task(uid));
    const challenges = names(world, 'challenge').map((id) => world.state.must('challenge', id));
    for (const { history } of challenges) verdicts.add(history[2]?.reason);
    const faults = [
      ...tasks.filter(({ state }) => !isTerminal(state)).map(({ name, state }) => `task ${name} is ${state}`),
      ...challenges.filter(({ state }) => !hasClosed(state)).map(({ name, state }) => `challenge ${name} is ${state}`),
      ...names(world, 'escrow').filter((account) => world.state.must('escrow', account).locked !== 0n),
      ...names(world, 'odometer').filter((name) => world.state.must('odometer', name).reserved !== 0n),
      ...names(world, 'actor').filter((address) => world.state.must('actor', address).state === 'leaving'),
      ...names(world, 'model'),
      ...names(world, 'queue'),
    ];
    expect(faults, `seed ${seed}`).toEqual([]);

    const batches = names(world, 'batch').map((number) =>
      settlementSums(decodeBatch(world.state.map.get(batchKey(BigInt(number)))!)),
    );
    const owed = sum([
      ...tasks.map(({ charge }) => charge!),
      ...challenges.map(({ bond }) => (bond?.state === 'taken' ? bond.amount : 0n)),
    ]);
    const taken = sum(
      submitters.map((name) => parseSym('100') - world.state.must('escrow', world.address(name)).balance),
    );
    const paidOut = sum(batches.map(({ credits, dividends, treasury }) => credits + dividends + treasury));
    expect([taken, paidOut], `seed ${seed}`).toEqual([owed, owed]);

    const punished = [
      ...slashesOf(world).map(({ offender }) => offender),
      ...tasks.flatMap(forfeitedShares).map(({ account }) => account),
    ];
    expect(punished, `seed ${seed}`).not.toContain(world.address('alder'));
  }
  expect([...verdicts]).toEqual(
    expect.arrayContaining(['ReplayMatches', 'ReplayDiffers', 'InputsWithheld', 'ReviewMissed']),
  );
});
