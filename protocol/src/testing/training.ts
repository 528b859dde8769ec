/**
 * Training without a cluster: the sums, the noise and the step of each round, as slices and
 * aggregator take them.
 */
import { createHash } from 'node:crypto';
import { gaussianVariance } from '../privacy/gaussian.ts';
import { fastGaussian } from '../privacy/fast-gaussian.ts';
import type { PlanFeature, LearnerTraining, FeatureRow, PlanTraining } from '../plan/models/plan.ts';
import type { ModelState } from '../plan/models/state.ts';
import * as today from '../plan/models/training.ts';
import { load } from '../rules/legacy/gen/release-10-rules.js';

/** Trains without noise if `microRho` is undefined. Release 10's code trains a removed kind, as a saved model was. */
export const trainOn = (
  training: PlanTraining,
  vaults: readonly (readonly FeatureRow[])[],
  microRho?: bigint,
  seed = 0,
): ModelState => {
  const { roundOf, roundRho, roundSums, trainingStep } = today.isTrainable(training) ? today : load();
  let state: ModelState | undefined;
  for (let round = 0; round < training.rounds && !state?.stop; round++) {
    const share = roundRho(training, round, microRho ?? 10n ** 20n);
    const variance = gaussianVariance(BigInt(roundOf(training, round).bound), share);
    const parameters = state?.parameters ?? [];
    const outputs = vaults.map((rows, vault) => {
      const sums = roundSums(training, round, parameters);
      for (const row of rows) sums.add(row);
      const key = createHash('sha256').update(`${seed}/${round}/${vault}`).digest();
      const exact = sums.total();
      return microRho === undefined
        ? exact
        : fastGaussian(key, 0, exact.length, variance).map((noise, i) => exact[i]! + noise);
    });
    const sums = outputs.reduce((all, output) => all.map((sum, i) => sum + output[i]!));
    state = trainingStep(training, state, { sums, vaults: vaults.length, microRho: share });
  }
  return state!;
};

export const aFeature = (name: string, most = 100, scale: PlanFeature['scale'] = 'linear'): PlanFeature => ({
  name,
  kind: 'count',
  where: [],
  most,
  scale,
});
/** Four features, the last two on the log scale; kind items has twelve items. */
export const aTraining = (kind: LearnerTraining['kind'], change: Partial<LearnerTraining> = {}): LearnerTraining =>
  kind === 'items'
    ? { kind, features: Array.from({ length: 12 }, (_, i) => aFeature(`item_${i}`, 1)), rounds: 2, ...change }
    : {
        kind,
        features: [aFeature('a'), aFeature('b'), aFeature('c', 100, 'log'), aFeature('d', 100_000, 'log')],
        label: aFeature('label', 1),
        rounds: kind === 'trees' ? 6 : 3,
        ...change,
      };

const uniform = (seed: number): (() => number) => {
  let state = 7919 * (seed + 1);
  return () => (state = (state * 48_271) % 2_147_483_647) / 2_147_483_647;
};
/**
 * Generates rows for `aTraining`. The label has the given log-odds of the first two features, each
 * scaled from 0 to 1.
 */
export const labelledRows = (
  length: number,
  seed = 0,
  logOdds = (a: number, b: number) => 5 * a - 3 * b - 2,
): number[][] => {
  const next = uniform(seed);
  return Array.from({ length }, () => {
    const values = [100, 100, 100, 100_000].map((most) => Math.round(next() * most));
    return [...values, Number(next() < 1 / (1 + Math.exp(-logOdds(values[0]! / 100, values[1]! / 100))))];
  });
};
/**
 * Generates rows for `aTraining('items')`. Each subject likes the items of one residue modulo 4.
 */
export const itemRows = (length: number, seed = 0): number[][] => {
  const next = uniform(seed);
  return Array.from({ length }, (_, subject) =>
    Array.from({ length: 12 }, (__, i) => Number(next() < (i % 4 === subject % 4 ? 0.7 : 0.05))),
  );
};
