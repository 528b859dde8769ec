/** The masters' odometer against the Vault's ledger when the owner changes `replenishEvery` (B2, C5). */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { odometerOf, replenishments } from '@scs/protocol/rules';
import { aGenesis, aPolicy } from '@scs/protocol/testing/genesis.ts';
import { soak } from '@scs/protocol/testing/long-run.ts';
import { aPolicyWith } from '@scs/protocol/testing/privacy/shared-noise.ts';
import { anOffer, registerCommand } from '@scs/protocol/testing/statements.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import { World } from '@scs/protocol/testing/world.ts';
import { silent } from '@scs/runtime/testing/loggers.ts';
import { ownCharges } from '../store/budget/odometers.ts';
import { aGroup, manifestOf, OURS } from '../testing/a-group.ts';
import { bought, DOMAIN, granted } from '../testing/a-store.ts';
import { aFilledStore } from '../testing/store-for-test.ts';
import { TaskFollower } from './follower.ts';

const LIMIT = 500_000n;
const usage = 'marketing';
const TERMS = { submitter: 'x', domain: DOMAIN, usage, limit: LIMIT } as const;
const policy = aPolicyWith({ replenishEpochs: 1 });
const aStore = async () => (await aFilledStore([bought('ann')], [granted('ann')], OURS)).store;

/**
 * A number sets `replenishEvery`. The Vault pays for a task that `spends`, refuses one that is
 * `tooLarge` at its ledger, and refuses an `unapproved` one before it looks at its ledger.
 */
type Step = number | 'renewal' | 'spends' | 'tooLarge' | 'unapproved';

/** Runs the steps on the masters' rules and on a store, and compares their budgets. Returns the spent amount. */
const compare = async (steps: readonly Step[]): Promise<bigint> => {
  const world = World.ready(aGenesis({ policy }));
  const store = await aStore();
  let every = 1;
  const follow = () => store.replenish(usage, replenishments(world.state, usage), every);
  const take = async (step: Step): Promise<void> => {
    if (typeof step === 'number') {
      every = step;
      const revision = world.state.must('vault', OURS).revision + 1;
      const journal = world.state.must('journal', OURS);
      const charges = await store.database.read((sql) => ownCharges(sql, () => every));
      const limits = [{ usage, replenishEvery: every } as const];
      world.block(registerCommand(world, anOffer(OURS, { revision, journal, limits, charges })));
    } else if (step === 'renewal') {
      world.advance(aPolicy().epoch.lengthMs);
      world.observe();
    } else {
      const task = world.submit(aTask());
      if (!world.task(task).parts.some(({ vault }) => vault === OURS) || world.task(task).state !== 'resolving') return;
      if (step !== 'unapproved') await follow();
      if (step !== 'spends') return world.refuse(task, OURS);
      const { microRho } = world.runTo(task, 'verifying').plan!;
      expect(await store.reserve({ ...TERMS, task, nonce: task, ask: microRho })).toMatchObject({ ok: true });
      await store.commit(task, microRho, 1n);
    }
  };

  for (const step of steps) await take(step);
  await follow();
  const outcome = await store.reserve({ ...TERMS, task: 'probe', nonce: 'probe', ask: LIMIT + 1n });
  const { spent, reserved } = odometerOf(world.state, { vault: OURS, usage, domain: DOMAIN }, LIMIT, policy);
  expect(outcome).toMatchObject({ left: LIMIT - spent - reserved });
  return spent;
};

test.each<[string, readonly Step[], bigint]>([
  ['unchanged', [2, 'spends', 'renewal', 'tooLarge', 'renewal'], 0n],
  ['raised', [1, 'spends', 'renewal', 3], 125_000n],
  ['raised, at its next renewal', [1, 'spends', 'renewal', 3, 'renewal', 'renewal'], 0n],
  ['lowered', [3, 'spends', 'renewal', 1], 0n],
  ['lowered after a task since the renewal', [3, 'spends', 'renewal', 'tooLarge', 1], 125_000n],
  ['the same, with more spent and another offer', [3, 'spends', 'renewal', 'tooLarge', 1, 'spends', 1], 250_000n],
  ['the same, at its next renewal', [3, 'spends', 'renewal', 'tooLarge', 1, 'renewal'], 0n],
  ['raised after a task that did not reach the ledger', [1, 'spends', 'renewal', 'unapproved', 3], 125_000n],
  ['raised and lowered again', [1, 'spends', 'renewal', 'unapproved', 3, 1], 0n],
])('C5: a Domain shows the budget that its Vault has: %s', async (_, steps, spent) =>
  expect(await compare(steps)).toBe(spent),
);

test('C5: a Domain shows the budget that its Vault has after any history', async () => {
  const step = fc.constantFrom<Step>(1, 2, 3, 'renewal', 'renewal', 'spends', 'tooLarge', 'unapproved');
  const history = fc.array(step, { minLength: 5, maxLength: 10 });
  await fc.assert(
    fc.property(history, async (steps) => void (await compare(steps))),
    { seed: 1, numRuns: soak({ short: 5, long: 60 }) },
  );
});

test.each([
  { every: 1, replenished: 0, ending: '' },
  { every: 1, replenished: 4, ending: '' },
  { every: 3, replenished: 0, ending: '. This Vault follows one in 3 renewals, and skips the next 2' },
  { every: 3, replenished: 4, ending: '. This Vault follows one in 3 renewals, and skips the next 1' },
  { every: 3, replenished: 5, ending: '' },
])('C5: following one in $every, its refusal after $replenished renewals says how long to wait', async (row) => {
  const { every, replenished, ending } = row;
  const store = await aStore();
  const manifest = manifestOf({ limits: [{ usage, replenishEvery: every }] });
  const { masters, context } = aGroup(store, undefined, manifest);
  await store.replenish(usage, replenished, every);
  await store.reserve({ ...TERMS, task: 'other', nonce: 'other', ask: 400_000n });
  await store.commit('other', 400_000n, 1n);

  const { world } = masters;
  const uid = world.submit(aTask());
  const follower = new TaskFollower({ ...context, log: silent });
  await follower.reconcile({ ...world.task(uid), ...(replenished > 0 && { replenished }) });
  expect(world.task(uid).parts.find(({ vault }) => vault === OURS)!.refusal).toEqual({
    code: 'BudgetExhausted',
    message: `the task takes 25 % of this Vault's budget for marketing, and 20 % is left: ask for a smaller epsilon, or wait: budgets come back only when two masters approve it${ending}`,
  });
});
