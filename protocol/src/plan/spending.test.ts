import { expect, test } from 'vitest';
import { resolveTerms } from '../rules/classes/task-classes.ts';
import { LONG_RUN } from '../testing/long-run.ts';
import { noiseOutput } from './output-noise.ts';
import { roundSums } from './models/training.ts';
import { trainingOf } from './compute-plan.ts';
import { explainPolicy } from '../governance/explain-policy.ts';
import { lossText, privacyLoss } from '../privacy/privacy-loss.ts';
import { spendingOf } from './spending.ts';
import { firstPolicy } from '../governance/proposal.ts';
import { computing } from '../testing/compute.ts';
import { aCatalogueOfNumbers, aGenesis, aPolicy } from '../testing/genesis.ts';
import { epsilonLowerBound } from '../testing/privacy/least-epsilon.ts';
import {
  aCatalogueOfItems,
  aRecommendationTask,
  aTrainTask,
  aWorldForTraining,
  roundCommand,
} from '../testing/rounds.ts';
import { aTask, type TaskBuilder } from '../testing/task.ts';
import { computeOf } from './plan.ts';

const features = [{ name: 'visits', kind: 'count' as const, most: 5 }];
test.each<[string, TaskBuilder, number, string]>([
  ['a count', aTask().asking(), 1, 'epsilon 1 at delta 0'],
  ['a count', aTask().asking(), 3, 'epsilon 3 at delta 0'],
  ['a count', aTask().asking(), 100, 'epsilon 100 at delta 0'],
  [
    'a quantile',
    aTask().asking({ measures: [{ kind: 'quantile', attribute: 'spend', rank: '0.5' }] }),
    3,
    'epsilon 6.58 at delta 10^-6',
  ],
  ['a vector', computing({ features, output: { vector: {} } }), 1, 'epsilon 3.55 at delta 10^-6'],
  ['a training', aTrainTask(), 1, 'epsilon 5.23 at delta 10^-6'],
  ['a training', aTrainTask(), 3, 'epsilon 9.85 at delta 10^-6'],
])('B7: %s at epsilon 1, case %#', (_name, task, vaults, text) => {
  const resolution = resolveTerms(task.epsilon('1').spec(), aCatalogueOfNumbers(), aPolicy(), 0, () => undefined);
  expect(
    resolution.ok && lossText(privacyLoss(spendingOf({ ...resolution.value.plan, overlapBound: vaults }, vaults))),
  ).toBe(text);
});

if (LONG_RUN)
  test("B7: an audit of a training finds more than the Task's epsilon, and no more than the loss that is shown", () => {
    const world = aWorldForTraining(aGenesis({ catalogue: aCatalogueOfItems() }));
    const parent = world.submit(aRecommendationTask({ rounds: 1 }).epsilon('1'));
    const plan = world.task(world.submit(roundCommand(world, parent))).plan!;
    const sums = roundSums(trainingOf(computeOf(plan))!, 0, []);
    sums.add([1, 1, 1]);
    const ann = sums.total();
    const along = (exact: readonly bigint[], side: number): number[] =>
      Array.from({ length: 6000 }, (_, run) => {
        const seed = new Uint8Array(32).fill(side);
        new DataView(seed.buffer).setUint32(0, run);
        return noiseOutput(seed, exact, plan).reduce((dot, n, i) => dot + Number(n * ann[i]!), 0);
      });
    const { epsilon, delta } = privacyLoss(spendingOf(plan, 1));
    const nobody = ann.map(() => 0n);
    const audited = epsilonLowerBound([along(ann, 1), along(nobody, 2)], delta);
    expect(audited).toBeGreaterThan(1);
    expect(audited).toBeLessThanOrEqual(Number(epsilon));
  });

test('B7: subjects are told what their budgets and one task can lose', () => {
  const genesis = aGenesis();
  const words = explainPolicy(firstPolicy(genesis), genesis)[0]!.sentences.join('\n');
  expect(words).toMatch(/Over all companies and all tasks, .* epsilon 9\.85 at delta 10\^-6 for marketing/);
  expect(words).toContain('In a year, all tasks together may cost a person at most epsilon 23.1 at delta 10^-6.');
  expect(words).toContain('One task may cost at most epsilon 5.23 at delta 10^-6 at each company');
});
