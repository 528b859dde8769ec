/**
 * Measures what a release costs one person, in rho, by sampling its noise
 * (docs/design/noise.md, "Auditing the privacy loss"). The long run does so as a second opinion: nothing here reads a
 * scale, a bound or an epsilon from the code under test. Seeds are fixed, so every run gives the same estimates.
 */
import { hash } from 'node:crypto';
import { outputParts } from '@scs/protocol/plan';
import { noisedOutput } from '@scs/enclave-sidecar/internal/slice/output.ts';
import { differenceOf, type Observation } from './exact/exact-loss.ts';

/** An estimate of rho, and the variance of that estimate. */
interface LossEstimate {
  readonly rho: number;
  readonly variance: number;
}
/** Draws more samples at each call. Returns the estimate from all samples, or describes a flaw. */
export type LossMeter = () => LossEstimate | string;

const seedOf = (run: number): string => hash('sha256', `run ${run}`, 'hex');
const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0);
const mean = (values: readonly number[]): number => sum(values) / values.length;
const meanAbsolute = (values: readonly number[]): number => mean(values.map(Math.abs));
const dot = (one: readonly number[], other: readonly number[]): number =>
  one.reduce((total, value, i) => total + value * other[i]!, 0);

/** The mean absolute value over the deviation is 0.71 for Laplace noise and 0.80 for Gaussian. */
const LAPLACE_BELOW = 0.755;
/**
 * Laplace noise is held to its pure epsilon over the L1 difference, and Gaussian noise to the L2
 * difference. `noise` has the samples of all numbers of one part.
 */
const lossOfPart = (noise: readonly number[], difference: readonly number[]): LossEstimate => {
  const absolute = meanAbsolute(noise);
  const square = dot(noise, noise) / noise.length;
  const isLaplace = absolute / Math.sqrt(square) < LAPLACE_BELOW;
  const rho = isLaplace
    ? (sum(difference.map(Math.abs)) * Math.asinh(1 / absolute)) ** 2 / 2
    : dot(difference, difference) / (2 * square);
  return { rho, variance: (rho ** 2 * (isLaplace ? 4 : 2)) / noise.length };
};

/**
 * A difference of this many standard deviations is not chance, even among thousands of comparisons.
 */
const FLAW_DEVIATIONS = 6.5;
/**
 * Each column has the noise of one number in all runs. Columns of a part are pooled, so they must
 * be alike.
 */
const weakColumn = (columns: readonly (readonly number[])[]): number => {
  const least = meanAbsolute(columns.flat()) * Math.exp(-FLAW_DEVIATIONS / Math.sqrt(columns[0]!.length));
  return columns.findIndex((column) => meanAbsolute(column) <= least);
};
/** Two numbers with related noise give their exact difference away. */
const relatedColumns = (columns: readonly (readonly number[])[]): string | undefined => {
  const lengths = columns.map((column) => Math.sqrt(dot(column, column)));
  const limit = FLAW_DEVIATIONS / Math.sqrt(columns[0]!.length);
  for (let i = 0; i < columns.length; i++)
    for (let j = 0; j < i; j++)
      if (Math.abs(dot(columns[i]!, columns[j]!)) > limit * lengths[i]! * lengths[j]!)
        return `numbers ${j} and ${i} have related noise`;
  return undefined;
};

/** A stretch of an output whose numbers have noise of one kind and size. */
interface Part {
  readonly offset: number;
  readonly length: number;
}
const MIN_RUNS = 80;
const MAX_RUNS = 400;
const NUMBERS_PER_BATCH = 2_400;

/**
 * For noise that is added to numbers. `difference` is what the person changes of the exact ones.
 */
const additiveMeter = (
  noiseOf: (seed: string) => readonly number[],
  difference: readonly number[],
  parts: readonly Part[],
): LossMeter => {
  const columns = difference.map((): number[] => []);
  const batch = Math.min(MAX_RUNS, Math.max(MIN_RUNS, Math.ceil(NUMBERS_PER_BATCH / difference.length)));
  let runs = 0;
  return () => {
    for (const end = runs + batch; runs < end; runs++)
      noiseOf(seedOf(runs)).forEach((noise, i) => columns[i]!.push(noise));
    const losses: LossEstimate[] = [];
    for (const { offset, length } of parts) {
      const own = columns.slice(offset, offset + length);
      const weak = weakColumn(own);
      if (weak >= 0) return `number ${offset + weak} has too little noise`;
      losses.push(lossOfPart(own.flat(), difference.slice(offset, offset + length)));
    }
    return relatedColumns(columns) ?? combined(losses);
  };
};

const THRESHOLD_BATCH = 2_000;
/**
 * For a selection by threshold. `othersSelected` gives how many of the other subjects a seed
 * selects on each side. The logarithm of the odds ratio of "at most m are selected" bounds the
 * range of the privacy loss from below, and a range r costs r^2 / 8.
 */
export const thresholdMeter = (othersSelected: (seed: string, side: 0 | 1) => number): LossMeter => {
  const sides: readonly [number[], number[]] = [[], []];
  return () => {
    for (let i = 0; i < THRESHOLD_BATCH; i++)
      for (const side of [0, 1] as const) sides[side].push(othersSelected(seedOf(2 * sides[side].length + side), side));
    const runs = sides[0].length;
    const losses = [...new Set(sides.flat())].flatMap((most): LossEstimate[] => {
      const [one, other] = sides.map((sizes) => sizes.filter((size) => size <= most).length) as [number, number];
      // The tails have too few samples to say anything.
      if (Math.min(one + other, 2 * runs - one - other) < 0.3 * runs) return [];
      const table = [one, runs - one, other, runs - other].map((count) => count + 0.5);
      const range = Math.log((table[0]! * table[3]!) / (table[1]! * table[2]!));
      return [{ rho: range ** 2 / 8, variance: (range / 4) ** 2 * sum(table.map((count) => 1 / count)) }];
    });
    return losses.toSorted((a, b) => b.rho - a.rho)[0] ?? 'the threshold has no noise';
  };
};

const combined = (losses: readonly LossEstimate[]): LossEstimate => ({
  rho: sum(losses.map(({ rho }) => rho)),
  variance: sum(losses.map(({ variance }) => variance)),
});

/** A loss of this many times the charge is found. Noise that is 8 % too small gives that. */
const TOLERANCE = 1.18;
const MAX_BATCHES = 30;
/** With fewer samples, the Gaussian noise of a short part can look like Laplace noise. */
const MIN_BATCHES_OF_A_LEAK = 4;
/**
 * Samples until the loss is clearly below `TOLERANCE` times the charge, or clearly above the
 * charge. Returns a description of a leak, if there is one.
 */
const leakOf = (meters: readonly LossMeter[], chargedRho: number): string | undefined => {
  for (let batch = 1; ; batch++) {
    const readings = meters.map((meter) => meter());
    const flaw = readings.find((reading) => typeof reading === 'string');
    if (flaw !== undefined) return flaw;
    const { rho, variance } = combined(readings.filter((reading) => typeof reading !== 'string'));
    const ratio = rho / chargedRho;
    const deviation = Math.sqrt(variance) / chargedRho;
    if (ratio + 3 * deviation < TOLERANCE) return undefined;
    if ((ratio - 4.5 * deviation > 1 && batch >= MIN_BATCHES_OF_A_LEAK) || batch === MAX_BATCHES)
      return `rho is ${rho.toPrecision(3)}, and ${chargedRho} was charged`;
  }
};

/** `more` measures what the release tells beside its numbers. */
export const sampledLeak = (
  { plan, vaults, difference, chargedRho }: Observation,
  ...more: readonly LossMeter[]
): string | undefined => {
  const zeros = difference.map(() => 0n);
  const outputOf = (exact: readonly bigint[], vault: string, seed: string): readonly bigint[] =>
    noisedOutput({ plan, vault, noiseSeed: hash('sha256', seed + vault) }, exact).cells;
  // Shared noise counts in finer units.
  const moved = differenceOf(outputOf(difference, vaults[0]!, ''), outputOf(zeros, vaults[0]!, ''));
  const noiseOf = (seed: string): number[] => {
    const outputs = vaults.map((vault) => outputOf(zeros, vault, seed));
    return zeros.map((_, i) => sum(outputs.map((cells) => Number(cells[i]))));
  };
  return leakOf([additiveMeter(noiseOf, moved.map(Number), outputParts(plan)), ...more], chargedRho);
};
