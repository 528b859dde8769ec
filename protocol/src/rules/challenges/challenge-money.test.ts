/**
 * Challenges give nobody free results, and outages take no honest enterprise's stake
 * (docs/design/lifecycle.md, "Unanswered challenges").
 */
import { describe, expect, test } from 'vitest';
import { parseSym } from '../../core/amounts.ts';
import { runningReview, unansweredWarning } from '../../task/challenge.ts';
import { batchKey, decodeBatch } from '../../economy/settlement-layout.ts';
import { mergeTransfers } from '../../economy/settlement.ts';
import { challenge, replay, replayedCommand, reviewerCommand, slashesOf } from '../../testing/challenges.ts';
import { computing, offerCompute } from '../../testing/compute.ts';
import { aGenesis, aPolicy, vaultNames } from '../../testing/genesis.ts';
import { LONG_RUN } from '../../testing/long-run.ts';
import { aTrainTask, aWorldForTraining, roundCommand } from '../../testing/rounds.ts';
import { aTask } from '../../testing/task.ts';
import { approveVersion } from '../../testing/governance/version-change.ts';
import { World } from '../../testing/world.ts';
import { closeEpoch } from '../../testing/governance/proposals.ts';
import { feeSplitOf } from '../settlement/fee-split.ts';
import { REPAIR_TIME_MS } from './verdicts.ts';
import { chainOf } from '../../governance/chain.ts';

const [ALDER, BIRCH] = vaultNames as [string, string];
const SLICE = { target: 'slice', vault: ALDER } as const;
const PERIOD = aPolicy().windows.executionMs;
const PRICE = parseSym('3.65');

/** The escrow delay is the demo's hour. */
const aWorld = (protocolVersion = aGenesis().protocolVersion): World => {
  const world = World.ready(
    aGenesis({ protocolVersion, chain: { ...chainOf(aGenesis()), escrowDelaySeconds: 3600n } }),
  );
  for (const actor of ['roastery', 'stranger']) world.fund(actor, '900');
  world.observe();
  return world;
};
const verified = (world: World, name: string, task = aTask()): string => {
  world.observe();
  const expiry = new Date(world.time + 3_600_000).toISOString();
  return world.runTo(world.submit(task.named(name).epsilon('0.1').expiring(expiry)), 'awaiting_settlement').uid;
};
const verdict = (world: World, id: string) => world.state.must('challenge', id).history[2]?.reason;
const escrow = (world: World) => world.state.must('escrow', world.address('roastery'));
/** All that the batches so far have moved. */
const payments = (world: World) => {
  const count = Number(world.state.must('meta').nextBatch) - 1;
  const batches = Array.from({ length: count }, (_, i) => decodeBatch(world.state.map.get(batchKey(BigInt(i + 1)))!));
  return {
    credits: mergeTransfers(batches.flatMap(({ credits }) => credits)),
    dividends: batches.reduce((sum, { dividends }) => sum + dividends, 0n),
    treasury: batches.reduce((sum, { treasury }) => sum + treasury, 0n),
  };
};

describe('H5: a Vault that does not answer a challenge', () => {
  test.each([
    ['withholds its inputs', [ALDER], 'InputsWithheld'],
    ['stays silent', [ALDER], undefined],
    ['withholds with a second one', [ALDER, BIRCH], 'InputsWithheld'],
    ['stays silent with all others', vaultNames, undefined],
  ] as const)('%s: the submitter saves its share, and all others get what they would have', (_, offenders, finding) => {
    const honest = aWorld();
    const world = aWorld();
    for (const name of ['one', 'two', 'three']) {
      verified(honest, name);
      const uid = verified(world, name);
      for (const vault of offenders) {
        challenge(world, uid, { target: 'slice', vault });
        if (finding) replay(world, uid, vault, finding);
      }
      world.advance(2 * PERIOD);
      expect(unansweredWarning(world.task(uid).reviews)).toContain(`${offenders.join(', ')} did not answer`);
    }
    for (const one of [honest, world]) one.settle();
    const due = payments(honest);
    const isOffender = ({ account }: { account: string }) =>
      offenders.some((vault) => world.address(vault.split('/')[0]!) === account);
    const saved = due.credits.filter(isOffender).reduce((sum, { amount }) => sum + amount, 0n);
    expect(payments(world)).toEqual({ ...due, credits: due.credits.filter((credit) => !isOffender(credit)) });
    expect(escrow(world)).toMatchObject({ balance: escrow(honest).balance + saved, locked: 0n });
  });

  test('makes no result free, however many one penalty covers', () => {
    const world = aWorld();
    const before = escrow(world).balance;
    const uids = Array.from({ length: 10 }, (_, i) => verified(world, `free-${i}`));
    for (const uid of uids) challenge(world, uid, SLICE);
    for (const uid of uids) replay(world, uid, ALDER, 'InputsWithheld');
    world.settle();
    expect(uids.map((uid) => world.task(uid).state)).toEqual(uids.map(() => 'completed'));
    expect(before - escrow(world).balance).toBeGreaterThan(7n * PRICE);
    expect(slashesOf(world)).toHaveLength(1);
    expect([
      world.state.get('credit', world.address('alder')),
      world.state.get('work', `0/${world.address('alder')}`),
    ]).toEqual([undefined, { done: 0 }]);
  });

  test('does not keep a later proof of a wrong result from refunding all', () => {
    const world = aWorld();
    const uid = verified(world, 'wrong');
    challenge(world, uid, SLICE);
    replay(world, uid, ALDER, 'InputsWithheld');
    challenge(world, uid, { target: 'slice', vault: BIRCH });
    replay(world, uid, BIRCH, 'ReplayDiffers');
    expect(world.task(uid)).toMatchObject({ state: 'rejected', charge: 0n });
    expect([escrow(world).locked, world.state.get('work', `0/${world.address('alder')}`)]).toEqual([0n, { done: 0 }]);
  });

  test("N3: gets nothing of a fee that the submitter's credits meet in part", () => {
    const world = aWorld();
    const uid = verified(world, 'credited');
    challenge(world, uid, SLICE);
    replay(world, uid, ALDER, 'InputsWithheld');
    const task = { ...world.task(uid), creditUsed: 123_456_789n };
    const { credits, dividends, treasury } = feeSplitOf(task, aPolicy().fees.shares, world.genesis);
    expect(credits.reduce((sum, { amount }) => sum + amount, dividends + treasury)).toBe(
      task.charge! - task.creditUsed,
    );
    expect(credits.map(({ account }) => account)).not.toContain(world.address('alder'));
  });

  test('of a round lets the training complete, at the lower charge', () => {
    const world = aWorldForTraining();
    const parent = world.submit(aTrainTask());
    const rounds = [1, 2, 3, 4].map(
      () => world.runTo(world.submit(roundCommand(world, parent)), 'awaiting_settlement').uid,
    );
    challenge(world, parent, { ...SLICE, round: 2 });
    replay(world, rounds[1]!, ALDER, 'InputsWithheld');
    world.settle();
    const { state, quote, training } = world.task(parent);
    const charged = training!.rounds.reduce((sum, { charge }) => sum + charge!, 0n);
    expect([state, charged < quote!]).toEqual(['completed', true]);
    expect(escrow(world)).toMatchObject({ balance: parseSym('100') - charged, locked: 0n });
  });
});

if (LONG_RUN)
  test.each([
    [9, 'ReplayDiffers', 'confirmed_challenge'],
    [20, 'ReplayDiffers', 'confirmed_challenge'],
    [20, 'ReviewMissed', 'liveness'],
  ] as const)(
    'H3: behind %i decoys that are answered at the last second, a review ends in %s',
    (count, finding, offence) => {
      const world = aWorld();
      const doubted = verified(world, 'false-result');
      const decoys = Array.from({ length: count }, (_, i) => verified(world, `decoy-${i}`));
      for (const uid of decoys) challenge(world, uid, SLICE, 'stranger');
      const honest = challenge(world, doubted, SLICE);
      const isLastStep = (uid: string) => runningReview(world.task(uid), ALDER)?.remainingMs === 0;
      while (world.task(doubted).state === 'challenged') {
        for (const uid of decoys.filter(isLastStep)) replay(world, uid, ALDER, 'ReplayMatches');
        if (finding === 'ReplayDiffers' && isLastStep(doubted)) replay(world, doubted, ALDER, finding);
        world.advance(20_000);
      }
      world.settle();
      expect(verdict(world, honest)).toBe(finding);
      expect(slashesOf(world)).toMatchObject([{ offender: world.address('alder'), offence }]);
      // K2: all is decided before the submitter could have emptied its escrow.
      expect(world.time - world.genesis.time).toBeLessThan(3_600_000);
    },
  );

describe('H5: a standstill of the masters slashes nobody', () => {
  test.each([
    [10_000, PERIOD],
    [PERIOD + 5000, PERIOD],
    [PERIOD + 5000, PERIOD - 6000],
    [PERIOD + 5000, 100 * PERIOD],
    [2 * PERIOD - 1000, PERIOD],
  ])('if it begins after %i ms and lasts %i ms', (beginsMs, lastsMs) => {
    const world = aWorld();
    const uid = verified(world, 'long-program');
    const id = challenge(world, uid);
    for (const vault of vaultNames) world.block(reviewerCommand(world, uid, vault));
    world.advance(beginsMs);
    world.time += lastsMs;
    world.advance(20_000);
    world.block(...vaultNames.map((vault) => replayedCommand(world, { task: uid, vault, finding: 'ReplayMatches' })));
    expect([verdict(world, id), slashesOf(world), world.task(uid).charge]).toEqual(['ReplayMatches', [], PRICE]);
  });

  test('and leaves the reviewer its program', () => {
    const world = offerCompute(aWorld());
    const program = { code: Uint8Array.of(1, 2, 3), inputs: ['product_group'], fuel: 6000 };
    const uid = verified(world, 'program', computing({ program, output: { vector: { length: 3, bound: 10 } } }));
    challenge(world, uid, SLICE);
    world.time += 100 * PERIOD;
    world.advance(PERIOD);
    expect(world.state.get('module', world.task(uid).spec.compute!.program!.digest)).toBeDefined();
  });

  test('X4: in a review that began under version 3', () => {
    const world = aWorld(3);
    approveVersion(world, 11);
    const uid = verified(world, 'under-way', aTask().asking());
    const id = challenge(world, uid, SLICE);
    world.advance(PERIOD + 5000);
    closeEpoch(world);
    world.time += 2 * PERIOD;
    world.followUp();
    replay(world, uid, ALDER, 'ReplayMatches');
    expect([verdict(world, id), slashesOf(world)]).toEqual(['ReplayMatches', []]);
  });
});

test('G3: without review pods an enterprise pays the lowest penalty once, and the next only a week later', () => {
  const world = aWorld();
  const missAfter = (ms: number, name: string): number => {
    world.time += ms;
    world.followUp();
    const id = challenge(world, verified(world, name), SLICE);
    world.advance(2 * PERIOD + 1000);
    expect(verdict(world, id)).toBe('ReviewMissed');
    return slashesOf(world).length;
  };
  expect([0, 0, 0, 0, 0, REPAIR_TIME_MS - 3_600_000, 3_600_000].map((ms, i) => missAfter(ms, `outage-${i}`))).toEqual([
    1, 1, 1, 1, 1, 1, 2,
  ]);
  expect(world.state.must('actor', world.address('alder')).state).toBe('active');
});
