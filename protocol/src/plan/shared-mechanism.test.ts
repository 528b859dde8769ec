import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { resolveTerms } from '../rules/classes/task-classes.ts';
import type { TaskResult } from '../task/evidence.ts';
import { commitTo } from '../task/masked-sums/curve.ts';
import { verifyResultOpening, withOpening } from '../task/masked-sums/result-opening.ts';
import { aCatalogueOfNumbers, aPolicy } from '../testing/genesis.ts';
import { aTask } from '../testing/task.ts';
import type { Plan } from './plan.ts';
import { MIN_SHARE_VARIANCE, noiseOfVault, roundedSums, sharedRuns } from './shared-mechanism.ts';

const SPEND_BOUND = 10_000;
const measures = [
  { kind: 'sum', attribute: 'spend' },
  { kind: 'quantile', attribute: 'spend', rank: '0.5' },
] as const;
const planOf = (task: ReturnType<typeof aTask>, overlapBound: number, sharedNoise: Plan['sharedNoise'] & {}): Plan => {
  const resolution = resolveTerms(task.spec(), aCatalogueOfNumbers(), aPolicy(), 0);
  if (!resolution.ok) throw new Error(resolution.rejection.code);
  return { ...resolution.value.plan, overlapBound, sharedNoise };
};

test('B9: the honest shares cost a person in m Vaults no more than their charges, and hardly less', async () => {
  const epsilons = fc.constantFrom('0.003', '0.1', '0.5', '1', '8');
  const whole = (max: number) => fc.integer({ min: 1, max });
  await fc.assert(
    fc.property(epsilons, whole(3), whole(10), whole(990), (epsilon, cellsPerSubject, m, more) => {
      const task = aTask().asking({ measures: [...measures], cellsPerSubject });
      const plan = planOf(task.epsilon(epsilon), m, { honest: m + more });
      const runs = sharedRuns(plan);
      const rho = runs.reduce((sum, { shift, share }, i) => {
        const squared = cellsPerSubject * (m * (i === 1 ? SPEND_BOUND : 1) * 2 ** Number(shift)) ** 2;
        return sum + squared / (2 * (m + more) * Number(share));
      }, 0);
      const ratio = (1e6 * rho) / (m * Number(plan.microRho));
      expect(ratio).toBeLessThanOrEqual(1 + 1e-12);
      expect(ratio).toBeGreaterThan(0.999);
      expect(runs.every(({ share }) => share > MIN_SHARE_VARIANCE)).toBe(true);
    }),
    { seed: 1, numRuns: 100 },
  );
});

/** The largest ratio, as a logarithm, between a sum of two discrete Gaussians and a single one. */
const departure = (variance: number): number => {
  const points = Array.from({ length: 201 }, (_, i) => i - 100);
  const mass = (x: number, of: number): number =>
    Math.exp(-(x * x) / (2 * of)) / points.reduce((sum, y) => sum + Math.exp(-(y * y) / (2 * of)), 0);
  const ofSum = (x: number): number => points.reduce((sum, y) => sum + mass(y, variance) * mass(x - y, variance), 0);
  return Math.max(...[0, 1].map((x) => Math.abs(Math.log(ofSum(x) / mass(x, 2 * variance)))));
};
test('B9: small shares add up to no Gaussian, and the bound of Kairouz, Liu and Steinke says how fast that fades', () => {
  expect(departure(0.05)).toBeGreaterThan(0.5);
  for (const variance of [0.25, 0.5, 1, 2])
    expect(departure(variance)).toBeLessThanOrEqual(5 * Math.exp(-(Math.PI ** 2) * variance));
});

const plan = planOf(aTask().asking(), 1, { honest: 100, whole: ['wary/vault'] });

test('B6, C5: a seed fixes the noise, and a Vault that does not share adds a hundred times the variance', () => {
  const noiseOf = (vault: string, seed: number) =>
    noiseOfVault(new Uint8Array(32).fill(seed), [0n, 0n, 0n], plan, vault);
  const energy = (vault: string): number =>
    Array.from({ length: 100 }, (_, seed) => noiseOf(vault, seed))
      .flat()
      .reduce((sum, noise) => sum + Number(noise) ** 2, 0);
  expect(noiseOf('any/vault', 1)).toEqual(noiseOf('any/vault', 1));
  expect(Math.abs(Math.log(energy('wary/vault') / energy('any/vault') / 100))).toBeLessThan(0.4);
});

test('M3, S5: a result proves its rounded numbers, and holds no bit of a suppressed one', () => {
  const unit = 1n << sharedRuns(plan)[0]!.shift;
  const sum = { numbers: [412n * unit - unit / 2n, 388n * unit + unit / 2n - 1n, -unit - 7n], blinding: 5n };
  expect(roundedSums(plan, sum.numbers)).toEqual([412n, 388n, -1n]);
  const resultOf = (...counts: bigint[]): TaskResult => ({
    envelope: '',
    cells: [...counts.map((count) => ({ label: '', count })), { label: '' }],
    vaults: 100,
    epsilon: plan.epsilon,
    cellsPerSubject: 1,
  });
  const commitment = commitTo(sum);
  const result = withOpening(resultOf(412n, 388n), plan, commitment, sum);
  const hex = (bits: bigint): string => bits.toString(16).padStart(4, '0');
  expect(result.roundedOff).toBe(hex(0n) + hex(unit - 1n) + hex(0n));
  const holds = (changed: Partial<TaskResult>): boolean =>
    verifyResultOpening({ ...result, ...changed }, plan, commitment);
  const { cells } = resultOf(411n, 388n);
  const carried = hex(unit) + result.roundedOff!.slice(4);
  expect([holds({}), holds({ cells }), holds({ cells, roundedOff: carried }), holds({ roundedOff: '0' })]).toEqual([
    true,
    false,
    false,
    false,
  ]);
});
