/**
 * The privacy audit (rule B7). Each mechanism runs many times on two neighbouring inputs, and the
 * most distinguishing events give a lower bound on its epsilon (Clopper and Pearson, 99.9 %
 * overall). A correct mechanism stays below its promised epsilon, and a deliberately broken one
 * does not. The runs are seeded.
 */
import { expect, test } from 'vitest';
import { LONG_RUN } from '../testing/long-run.ts';
import { discreteLaplace, queryScale, sumScale } from './laplace.ts';
import type { PlanMeasure } from '../plan/plan.ts';
import { epsilonLowerBound } from '../testing/privacy/least-epsilon.ts';
import { epsilonOfRho } from './accounting.ts';
import { discreteGaussian, gaussianVariance } from './gaussian.ts';
import { noiseOutput } from '../plan/output-noise.ts';
import { aQueryPlan } from '../testing/plans.ts';

const RUNS = 6_000;
/** The two inputs use independent seeds. */
const SIDES = [new Uint8Array(32).fill(11), new Uint8Array(32).fill(12)] as const;
type Mechanism = (seed: Uint8Array, input: readonly number[]) => readonly number[];

const epsilonAtLeast = (
  mechanism: Mechanism,
  [one, other]: readonly [readonly number[], readonly number[]],
  delta = 0,
): number => epsilonLowerBound([mechanism(SIDES[0], one), mechanism(SIDES[1], other)], delta);

const every = (draw: (run: number) => number): number[] => Array.from({ length: RUNS }, (_, run) => draw(run));
const count =
  (scale: { numerator: bigint; denominator: bigint }): Mechanism =>
  (seed, input) =>
    every((run) => input.length + Number(discreteLaplace(seed, run, scale)));
const people = [1, 2, 3, 4, 5, 6, 7, 8, 9];
const one = [people, people.slice(1)] as const;

const MICRO = 1_000_000n;
test.each([500_000n, MICRO, 2n * MICRO])(
  'B7: a count at epsilon %i/10^6 loses no more, and the audit comes near it',
  (epsilon) => {
    const found = epsilonAtLeast(count(queryScale(1, epsilon)), one);
    expect(found).toBeLessThanOrEqual(Number(epsilon) / 1e6);
    expect(found).toBeGreaterThan((Number(epsilon) / 1e6) * 0.6);
  },
);

test.each([
  ['half the scale', count({ numerator: 1n, denominator: 2n })],
  [
    'the noise of one side, that forgets its sign',
    ((seed, input) =>
      every(
        (run) => input.length + Math.abs(Number(discreteLaplace(seed, run, queryScale(1, MICRO)))),
      )) satisfies Mechanism,
  ],
  [
    'cells only where the data has some',
    ((seed, input) =>
      every((run) =>
        input.includes(1) ? 1 + Number(discreteLaplace(seed, run, queryScale(1, MICRO))) : -1_000,
      )) satisfies Mechanism,
  ],
  [
    'a sum that is not clipped',
    ((seed, input) =>
      every(
        (run) => input.reduce((a, b) => a + b * 3, 0) + Number(discreteLaplace(seed, run, queryScale(1, MICRO))),
      )) satisfies Mechanism,
  ],
])('B7: broken, and caught: %s', (_, mechanism) => {
  expect(epsilonAtLeast(mechanism, one)).toBeGreaterThan(1.2);
});

test('B7: a clipped sum loses no more than its epsilon', () => {
  const sum: Mechanism = (seed, input) => {
    const clipped = input.reduce((total, v) => total + Math.min(v * 100, 50), 0);
    return every((run) => clipped + Number(discreteLaplace(seed, run, sumScale(50n, MICRO))));
  };
  const found = epsilonAtLeast(sum, one);
  expect(found).toBeLessThanOrEqual(1);
  expect(found).toBeGreaterThan(0.6);
});

if (LONG_RUN)
  test('B7: a Gaussian loses no more than its rho converts to; with a quarter of its scale the audit catches it', () => {
    const delta = { numerator: 1n, denominator: 1000n };
    const rho = 125_000n;
    const bound = 4n;
    const gaussian =
      (microRho: bigint): Mechanism =>
      (seed, input) =>
        discreteGaussian(seed, 0, RUNS, gaussianVariance(bound, microRho)).map(
          (noise) => input.length * Number(bound) + Number(noise),
        );
    const promised = Number(epsilonOfRho(rho, delta)) / 1e6;
    expect(epsilonAtLeast(gaussian(rho), one, 0.001)).toBeLessThanOrEqual(promised);
    expect(epsilonAtLeast(gaussian(16n * rho), one, 0.001)).toBeGreaterThan(promised);
  });

test('B7: counts and sums of one output together lose no more than the epsilon that they share', () => {
  const sum = { kind: 'sum', column: 'c', low: 0, high: 9 } as const;
  const plan = aQueryPlan({ measures: [sum], epsilon: 2n * MICRO });
  // Combines count and clipped total into the statistic that best detects the last subject.
  const together =
    (of: typeof plan): Mechanism =>
    (seed, input) =>
      every((run) => {
        const key = Uint8Array.from(seed);
        new DataView(key.buffer).setUint32(0, run);
        const exact = [BigInt(input.length), input.reduce((all, v) => all + BigInt(Math.min(v, 9)), 0n)];
        const [count_, total] = noiseOutput(key, exact, of);
        return Math.round((9 * Number(count_) + Number(total)) / 3);
      });
  const neighbours = [people, people.slice(0, -1)] as const;
  expect(epsilonAtLeast(together(plan), neighbours)).toBeLessThanOrEqual(2);
  expect(epsilonAtLeast(together({ ...plan, epsilon: 8n * MICRO }), neighbours)).toBeGreaterThan(2);
});

/**
 * Returns the exact epsilon at `delta` of a Gaussian that one subject moves by `shift`, which the
 * audit would approach in endless runs. The epsilon converted from rho is too loose: noise for one
 * cell would pass it even where a subject is in two.
 */
const epsilonOfShift = (shift: number, variance: number, delta: number): number => {
  const places = Array.from({ length: 101 }, (_, i) => i - 50);
  const weights = places.map((x) => Math.exp(-(x * x) / (2 * variance)));
  const sum = (of: readonly number[]): number => of.reduce((a, b) => a + b, 0);
  const atLeast = (x: number): number => sum(weights.filter((_, i) => places[i]! >= x)) / sum(weights);
  return Math.max(...places.map((x) => Math.log(Math.max(atLeast(x - shift) - delta, 0) / atLeast(x))));
};

if (LONG_RUN)
  test('B7: the histogram of a quantile loses no more than its share; with noise for one cell of two the audit catches it', () => {
    const median: PlanMeasure = { kind: 'quantile', column: 'c', rank: { numerator: 1, denominator: 2 }, grid: [0, 5] };
    // One long output: two cells a run, and each subject of the run is in both.
    const cells = Array.from({ length: RUNS }, () => ({ label: 'one of two' }));
    const upperBins =
      (cellsPerSubject: number): Mechanism =>
      (seed, input) => {
        const bins = [input.filter((v) => v < 5), input.filter((v) => v >= 5)].map(({ length }) => BigInt(length));
        const exact = [...cells.map(() => BigInt(input.length)), ...cells.flatMap(() => bins)];
        const noised = noiseOutput(
          seed,
          exact,
          aQueryPlan({
            group: { cells },
            measures: [median],
            cellsPerSubject,
            epsilon: 2n * MICRO,
          }),
        );
        const histograms = noised.slice(cells.length);
        return Array.from({ length: RUNS / 2 }, (_, run) =>
          Number(histograms[4 * run + 1]! + histograms[4 * run + 3]!),
        );
      };
    const neighbours = [people, people.slice(0, -1)] as const;
    // The share is 1, so rho is 1/2 and each bin's variance 2 / (2 rho) = 2; of two bins the sum
    // has 4, and a subject moves it by 2.
    const owed = epsilonOfShift(2, 4, 0.1);
    expect(owed).toBeLessThanOrEqual(Number(epsilonOfRho(500_000n, { numerator: 1n, denominator: 10n })) / 1e6);
    const found = epsilonAtLeast(upperBins(2), neighbours, 0.1);
    expect(found).toBeLessThanOrEqual(owed);
    expect(found).toBeGreaterThan(owed * 0.5);
    expect(epsilonAtLeast(upperBins(1), neighbours, 0.1)).toBeGreaterThan(owed);
  });
