import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { formatSym, parseSym } from '../../core/amounts.ts';
import { MAX_REPEATS } from '../../resources/train.ts';
import { chargeOfRounds, MAX_OUTAGE_MS } from '../../task/rounds.ts';
import { aGenesis, aPolicy, vaultNames } from '../../testing/genesis.ts';
import { aPilot } from '../../testing/pilot.ts';
import { aTrainTask, aWorldForTraining, FOR_TRAINING, roundCommand } from '../../testing/rounds.ts';
import { anOffer, registerCommand, removeCommand, returnCommand } from '../../testing/statements.ts';
import { isTerminal } from '../common/lifecycle.ts';
import { awaitedVaults, isSliceDue } from './interrupted-rounds.ts';
import { nextRound } from './training.ts';

const [alder, birch, cedar] = vaultNames as [string, string, string];
const { answerMs, maxTaskMs } = aPolicy().windows;
const DAY_MS = 86_400_000;
const steps = ['answer', 'ready', 'release'] as const;
type Step = (typeof steps)[number];

/** A training of four rounds that needs all three Vaults. */
const begun = (genesis = aPilot(), maxFee = '30') => {
  const world = aWorldForTraining(genesis);
  const uid = world.submit(
    aTrainTask()
      .named('tea')
      .epsilon('0.2')
      .quorum(3)
      .deadline(maxTaskMs / 1000)
      .maxFee(maxFee),
  );
  const parent = () => world.task(uid);
  const next = () => world.submit(roundCommand(world, uid));
  const run = () => world.runTo(next(), 'awaiting_settlement');
  const timeOut = (round: string) => {
    while (!isTerminal(world.task(round).state)) world.advance(answerMs);
    return world.task(round);
  };
  /** Runs a round to its end, while cedar is down from that step on. */
  const miss = (missed: Step) => {
    const round = next();
    for (const step of missed === 'answer' ? [missed] : steps)
      world[step](round, steps.indexOf(step) < steps.indexOf(missed) ? [...vaultNames] : [alder, birch]);
    return timeOut(round);
  };
  const comeBack = () => world.block(returnCommand(world, cedar));
  const spent = (vault: string) => world.state.must('odometer', `${vault}/training/retail.purchase`).spent;
  return { world, uid, parent, next, run, timeOut, miss, comeBack, spent };
};
const afterOneRound = (...given: Parameters<typeof begun>) => {
  const training = begun(...given);
  training.run();
  return training;
};

describe('I2: a training that an outage interrupts', () => {
  test.each<[Step, bigint, bigint]>([
    ['answer', 0n, 0n],
    ['ready', 1n, 0n],
    ['release', 1n, 1n],
  ])('before the step %s goes on days later, and has lost at most one round', (step, lostByOthers, lostByCedar) => {
    const { world, parent, run, miss, comeBack, spent } = afterOneRound();
    const lost = miss(step);
    world.advance(2 * DAY_MS);
    expect([awaitedVaults(parent()), nextRound(parent())]).toEqual([[cedar], undefined]);
    comeBack();
    const repeat = run();
    expect(repeat).toMatchObject({ name: 'tea-round-02-000001', spec: { round: { ...lost.spec.round, repeat: 1 } } });
    expect(run().spec.round).not.toHaveProperty('repeat');
    run();
    world.settle();
    expect(parent()).toMatchObject({
      state: 'completed',
      training: { stoppedBy: 'Rounds', interrupted: [{ number: 2, spentBudget: lostByOthers > 0n }] },
    });
    const planned = parent().training!.rounds.reduce((sum, { uid }) => sum + world.task(uid).plan!.microRho, 0n);
    const round = repeat.plan!.microRho;
    expect([spent(alder), spent(cedar)]).toEqual([planned + lostByOthers * round, planned + lostByCedar * round]);
  });

  test('costs the others nothing more while a site answers and starts no pods', () => {
    const { world, parent, next, timeOut, miss, comeBack } = afterOneRound();
    const due = (round: string) => vaultNames.filter((vault) => isSliceDue(world.task(round), vault));
    const repeat = () => {
      comeBack();
      return world.runTo(next(), 'dispatched').uid;
    };
    miss('ready');
    timeOut(repeat());
    expect(parent().training?.interrupted).toMatchObject([{ spentBudget: true }, { spentBudget: false }]);
    const round = repeat();
    expect(due(round)).toEqual([cedar]);
    world.ready(round, [cedar]);
    expect(due(round)).toEqual(vaultNames);
  });

  test.each(['between rounds', 'in a round'])('outlasts masters that halt %s', (when) => {
    const { world, parent, next, run } = afterOneRound();
    if (when === 'in a round') next();
    world.time += DAY_MS;
    world.followUp();
    world.propose(...vaultNames.map((vault) => returnCommand(world, vault)));
    while (nextRound(parent())) run();
    expect(parent().training?.stoppedBy).toBe('Rounds');
  });

  test('goes on when the Vault comes back with a new offer', () => {
    const { world, parent, miss } = afterOneRound();
    miss('answer');
    const journal = world.state.must('journal', cedar);
    world.block(registerCommand(world, anOffer(cedar, { domains: FOR_TRAINING, revision: 2, journal })));
    world.propose(returnCommand(world, cedar));
    expect(nextRound(parent())).toBeDefined();
  });

  test.each([
    ['a pilot', aPilot(), MAX_OUTAGE_MS],
    ['a group with fees', aGenesis(), maxTaskMs],
  ])('ends with the model so far when %s has waited its time', (_, genesis, waitMs) => {
    const { world, parent, miss } = afterOneRound(genesis);
    miss('answer');
    world.advance(waitMs - 2 * answerMs);
    expect(parent().state).toBe('dispatched');
    world.advance(2 * answerMs);
    expect(parent()).toMatchObject({ locked: 0n, training: { stoppedBy: 'Deadline' } });
  });

  test('T4: can be deleted while it waits', () => {
    const { world, uid, parent, miss, comeBack } = afterOneRound();
    miss('answer');
    world.block({ type: 'task.cancel', uid });
    comeBack();
    expect(parent().rejection).toEqual({ code: 'Cancelled' });
  });
});

describe('I2: a round is not repeated', () => {
  test.each<[string, (training: ReturnType<typeof begun>) => void]>([
    ['after a refusal', ({ world, next }) => world.refuse(next(), cedar)],
    [
      'once the awaited Vault is removed',
      ({ world, miss, next }) => {
        miss('answer');
        world.block(removeCommand(world, cedar));
        next();
      },
    ],
    [
      'after it has spent budget twice',
      ({ miss, comeBack }) => {
        miss('release');
        comeBack();
        miss('release');
      },
    ],
    [
      'without end',
      ({ miss, comeBack }) => {
        for (let repeats = 0; repeats <= MAX_REPEATS; repeats++) {
          miss('answer');
          comeBack();
        }
      },
    ],
  ])('%s', (_, happen) => {
    const training = afterOneRound();
    happen(training);
    expect(training.parent().rejection).toMatchObject({ code: 'RoundFailed', round: 2, kept: 'tea-round-01' });
  });

  test.each([
    ['if it is the first', () => begun()],
    ['beyond maxFee', () => afterOneRound(aGenesis(), formatSym(begun(aGenesis()).parent().quote!))],
  ])('%s', (_, begin) => {
    const { parent, miss } = begin();
    miss('release');
    expect(parent().rejection?.code).toBe('RoundFailed');
  });
});

test('K2, I2: through any outages, the submitter pays what the parent shows, and nothing stays locked', async () => {
  const moves = fc.array(fc.constantFrom('run', 'answer', 'release'), { minLength: 2, maxLength: 6 });
  const holds = (chosen: readonly (Step | 'run')[]): void => {
    const { world, parent, run, miss, comeBack } = afterOneRound(aGenesis());
    for (const move of chosen) {
      if (awaitedVaults(parent()).length > 0) comeBack();
      if (!nextRound(parent())) break;
      if (move === 'run') run();
      else miss(move);
    }
    world.advance(maxTaskMs);
    world.settle();
    const charged = chargeOfRounds(parent().training!);
    expect(isTerminal(parent().state)).toBe(true);
    expect(charged).toBeLessThanOrEqual(parent().maxFee);
    expect(world.state.must('escrow', world.address('roastery'))).toMatchObject({
      locked: 0n,
      balance: parseSym('100') - charged,
    });
  };
  await fc.assert(fc.property(moves, holds), { numRuns: 10 });
});
