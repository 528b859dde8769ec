/** A removed kind of training is refused for free, and one that is open at the step up ends in order (X4). */
import { describe, expect, test } from 'vitest';
import { parseSym } from '../../core/amounts.ts';
import { explain } from '../../core/rejection.ts';
import type { FitSpec } from '../../plan/fits/spec.ts';
import { challenge, replay, slashesOf } from '../../testing/challenges.ts';
import { aGenesis, vaultNames } from '../../testing/genesis.ts';
import { stepUp } from '../../testing/governance/version-change.ts';
import { digestOf } from '../../testing/keys.ts';
import {
  aTrainTask,
  aRemovedTrainTask,
  aRecommendationTask,
  aWorldForTraining,
  roundCommand,
} from '../../testing/rounds.ts';
import type { TaskBuilder } from '../../testing/task.ts';
import type { World } from '../../testing/world.ts';
import { encodeSqlPlan } from '../../sql/encoding.ts';
import { column, DOMAIN, integer, scan } from '../../testing/sql/sql.ts';

const [alder] = vaultNames as [string];
const escrowOf = (world: World) => world.state.must('escrow', world.address('roastery'));

/** The row of a regression has a third number, which says that no value is NULL. */
const sqlPlan = encodeSqlPlan({
  domain: DOMAIN,
  relations: [
    scan('product_group'),
    { op: 'aggregate', input: 0, keys: [], aggregates: [{ name: 'one', fn: 'max', value: integer(1) }] },
  ],
  rows: { input: 1, columns: [column('one'), column('one'), integer(1)] },
});
const aRemovedFit = (kind: FitSpec['kind']): TaskBuilder =>
  aTrainTask({ kind, columns: ['coffee', 'tea'].map((name) => ({ name, values: ['false', 'true'] })) }).with({
    sqlPlan,
  });

const withProgram = (task: TaskBuilder): TaskBuilder =>
  task.with({ train: { ...task.spec().train, program: { digest: digestOf('code'), inputs: ['product_group'] } } });

test.each([
  ['spec.train of kind logistic is removed; use fit predictor', aRemovedTrainTask('logistic')],
  ['spec.train of kind trees is removed; use fit predictor', aRemovedTrainTask('trees')],
  ['spec.train.program is removed; use fit predictor', withProgram(aRecommendationTask())],
  ['fit trees is removed; use fit predictor', aRemovedFit('trees')],
  ['the unweighted regression is removed; leave out spec.fit.columns', aRemovedFit('logistic')],
])('T6: a new Task costs nothing, and hears: %s', (said, task) => {
  const world = aWorldForTraining();
  const { state, rejection, charge } = world.task(world.submit(task));
  expect([state, rejection?.code, charge, escrowOf(world).locked]).toEqual(['rejected', 'SpecInvalid', 0n, 0n]);
  expect(explain(rejection!)).toContain(said);
});

const begun = (protocolVersion: number, task: TaskBuilder) => {
  const world = aWorldForTraining(aGenesis({ protocolVersion }));
  const parent = world.submit(task.named('tea'));
  const next = (): string => world.submit(roundCommand(world, parent));
  return { world, parent, next };
};

/** Only the `verified` rounds are paid, once each, and no money or budget stays held. */
const expectSettled = (world: World, verified: readonly string[]): void => {
  world.settle();
  const rounds = verified.map((uid) => world.task(uid));
  expect(rounds.filter(({ state, charge }) => state !== 'completed' || !charge)).toEqual([]);
  const charged = rounds.reduce((sum, { charge }) => sum + charge!, 0n);
  expect(escrowOf(world)).toMatchObject({ locked: 0n, balance: parseSym('100') - charged });
  for (const vault of vaultNames)
    expect(world.state.get('odometer', `${vault}/training/retail.purchase`)?.reserved ?? 0n).toBe(0n);
};

describe.each<[number, string, () => TaskBuilder]>([
  ...[3, 4, 5, 6, 7, 8, 9, 10].map((version): [number, string, () => TaskBuilder] => [
    version,
    'spec.train',
    aRemovedTrainTask,
  ]),
  [10, 'fit trees', () => aRemovedFit('trees')],
  [10, 'an unweighted regression', () => aRemovedFit('logistic')],
])('X4: at the step up from version %i, %s', (version, _, task) => {
  test('finishes its running round, and then fails with the replacement and the kept model', () => {
    const { world, parent, next } = begun(version, task());
    const first = world.runTo(next(), 'awaiting_settlement').uid;
    const second = world.runTo(next(), 'dispatched').uid;
    stepUp(world);
    world.runTo(second, 'awaiting_settlement');
    expect(world.task(next())).toMatchObject({ state: 'rejected', charge: 0n });
    expect(explain(world.task(parent).rejection!)).toMatch(/^Round 3 failed\. .* is removed; .*task\/tea-round-02/);
    expectSettled(world, [first, second]);
  });
});

describe('X4: at the step up, a removed training', () => {
  test('that has not begun costs nothing', () => {
    const { world, parent, next } = begun(10, aRemovedTrainTask());
    stepUp(world);
    next();
    expect(world.task(parent)).toMatchObject({ state: 'rejected', rejection: { code: 'RoundFailed', round: 1 } });
    expectSettled(world, []);
  });

  test('whose round no Vault takes pays nothing for it', () => {
    const { world, parent, next } = begun(10, aRemovedTrainTask());
    const first = world.runTo(next(), 'awaiting_settlement').uid;
    const second = next();
    stepUp(world);
    for (const vault of vaultNames.slice(0, 2)) world.refuse(second, vault, 'PlanMismatch');
    expect(world.task(parent)).toMatchObject({ state: 'rejected', rejection: { code: 'RoundFailed', round: 2 } });
    expectSettled(world, [first]);
  });

  test('that is in its last round completes', () => {
    const { world, parent, next } = begun(10, aRemovedTrainTask());
    const rounds = (['awaiting_settlement', 'awaiting_settlement', 'dispatched'] as const).map(
      (state) => world.runTo(next(), state).uid,
    );
    stepUp(world);
    world.runTo(rounds[2]!, 'awaiting_settlement');
    expectSettled(world, rounds);
    expect(world.task(parent).state).toBe('completed');
  });
});

describe('H5: no enclave can replay a removed training, so no enterprise is penalized', () => {
  const verifiedRound = () => {
    const { world, next } = begun(10, aRemovedTrainTask());
    return { world, round: world.runTo(next(), 'awaiting_settlement').uid };
  };

  test('a new challenge is refused', () => {
    const { world, round } = verifiedRound();
    stepUp(world);
    const id = challenge(world, round);
    const { history } = world.state.must('challenge', id);
    expect(history.at(-1)).toMatchObject({ state: 'refused', reason: 'NotReplayable' });
  });

  test.each(['silence', 'InputsWithheld'] as const)('an open one lapses after %s', (answer) => {
    const { world, round } = verifiedRound();
    const id = challenge(world, round, { target: 'slice', vault: alder });
    stepUp(world);
    if (answer === 'silence') while (world.task(round).state === 'challenged') world.advance(10_000);
    else replay(world, round, alder, answer);
    expect(world.task(round).reviews).toMatchObject([{ finding: 'ReviewLapsed' }]);
    expect([world.state.must('challenge', id).bond?.state, slashesOf(world)]).toEqual(['returned', []]);
  });
});
