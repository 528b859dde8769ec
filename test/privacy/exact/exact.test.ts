/** One person's exact difference against the bound, and the bound against the charge (B7). */
import { afterAll, beforeAll, expect, test } from 'vitest';
import {
  computeOf,
  trainingOf,
  trainingStep,
  vectorOf,
  type FitSpec,
  type ModelState,
  type Plan,
} from '@scs/protocol/plan';
import { nextRound, resolveTerms } from '@scs/protocol/rules';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import { soak } from '@scs/protocol/testing/long-run.ts';
import { aWorldForTraining, roundCommand } from '@scs/protocol/testing/rounds.ts';
import type { TaskBuilder } from '@scs/protocol/testing/task.ts';
import type { TestSnapshot } from '@scs/executor/internal/sql/testing/run-on-rows.ts';
import { differenceOf, exactLoss, leaksIn, rhoOf, type Observation } from './exact-loss.ts';
import { exactNumbers, moduleOf, snapshotOfPurchases, type ProgramInputs } from './exact-runs.ts';
import { fits } from '../fits.ts';
import { ANNS, crowd } from '@scs/executor/testing/people.ts';
import { aCatalogueWithShelves, copyOf, kindsOfReports, reports, titled, written } from '../questions.ts';

const genesis = aGenesis({ catalogue: aCatalogueWithShelves() });
const ending = new DisposableStack();
let without: TestSnapshot;
const withAnn: TestSnapshot[] = [];
beforeAll(async () => {
  without = ending.use(await snapshotOfPurchases(crowd));
  for (const hers of Object.values(ANNS)) withAnn.push(ending.use(await snapshotOfPurchases([...hers, ...crowd])));
});
afterAll(() => ending.dispose());

const certified = (task: TaskBuilder): Plan => {
  const resolved = resolveTerms(copyOf(task).signed(genesis).spec, genesis.catalogue, genesis.policy, 0);
  if (!resolved.ok) throw new Error(`the question is refused: ${JSON.stringify(resolved.rejection)}`);
  return resolved.value.plan;
};

/** Gives the numbers without Ann, and an observation for each of `ANNS`. */
const observed = async (plan: Plan, given: ProgramInputs = {}) => {
  const exact = await exactNumbers(without, plan, given);
  const observations: Observation[] = [];
  for (const snapshot of withAnn) {
    const difference = differenceOf(await exactNumbers(snapshot, plan, given), exact);
    observations.push({ plan, vaults: ['alder/shoppers'], difference, steps: 1, chargedRho: rhoOf(plan.microRho) });
  }
  return { exact, observations };
};
/** Missing clipping would hide if no Ann came near the bounds. */
const expectWithinCharge = (observations: readonly Observation[], reached: number): void => {
  const losses = observations.map(exactLoss);
  expect(leaksIn(losses)).toEqual([]);
  expect(Math.max(...losses.map(Number))).toBeGreaterThan(reached);
};

/** These need a Vault's kept features or a slice's threshold, so neighbours.test.ts asks them. */
const OF_WHOLE_TASKS = new Set(['the best part', 'a vector over kept features']);
const trainings = written.filter(({ task }) => task.spec().train);
const others = written.filter((one) => !trainings.includes(one) && !OF_WHOLE_TASKS.has(one.title));

test.each(others)('B7: $title costs Ann no more than its charge', async ({ task }) =>
  expectWithinCharge((await observed(certified(task), moduleOf(task))).observations, 0.8),
);

test.each(kindsOfReports)('B7: SQL for $title costs Ann no more than its charge', async ({ task }) =>
  expectWithinCharge((await observed(certified(task))).observations, 0.5),
);

test.each(titled('a report'))('B4, B7: above the cap, $title costs Ann exactly its charge', async ({ task }) => {
  const { observations } = await observed({ ...certified(task), recordCap: 2 });
  expectWithinCharge(
    observations.filter(({ difference }) => difference.at(-1)),
    0.999,
  );
});

test('B7: generated SQL reports cost Ann no more than their charge', async () => {
  for (const { task } of reports(soak({ short: 4, long: 100 })))
    expect(leaksIn((await observed(certified(task))).observations.map(exactLoss))).toEqual([]);
});

/**
 * The crowd stands for so many times its people, or the first round would end the training. Among many people, a
 * regression would widen its bound beyond Ann's reach.
 */
const crowdsFor = (fit: FitSpec | undefined): bigint => (fit?.method ? 4n : 1000n);
test.each([...trainings, ...fits])(
  'B7, I2: no round of $title costs more than its charge, nor do all',
  async ({ task }) => {
    const world = aWorldForTraining(genesis);
    const uid = world.submit(copyOf(task).maxFee('100'));
    let model: ModelState | undefined;
    let charged = 0n;
    while (nextRound(world.task(uid))) {
      const plan = world.runTo(world.submit(roundCommand(world, uid)), 'completed').plan!;
      const { exact, observations } = await observed(plan, { parameters: model?.parameters ?? [] });
      // A residual reaches its bound only where the model is sure of Ann, and wrong.
      const hasResiduals = model && task.spec().fit;
      expectWithinCharge(observations, hasResiduals ? 0.2 : 0.6);
      const sums = exact.map((sum) => crowdsFor(task.spec().fit) * sum);
      model = trainingStep(trainingOf(computeOf(plan))!, model, {
        sums,
        vaults: 1,
        microRho: vectorOf(plan)!.microRho,
      });
      charged += plan.microRho;
    }
    expect(model?.rounds).toBe(world.task(uid).training!.quotes.length);
    expect(charged).toBeLessThanOrEqual(certified(task).microRho);
  },
);

test.each(titled('a sum', 'a quantile', 'a report'))(
  'a thousandth too much in $title is found out',
  async ({ task }) => {
    const [seen] = (await observed(certified(task))).observations as [Observation];
    const further = seen.difference.map((change) => change + change / 1000n + BigInt(change > 0n));
    expect(exactLoss({ ...seen, difference: further })).toContain('more than their bound');
    expect(exactLoss({ ...seen, chargedRho: 0.999 * seen.chargedRho })).toContain('rho is up to');
  },
);
