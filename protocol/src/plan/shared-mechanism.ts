/**
 * The mechanism of shared noise (rules B6, B7, B9; docs/design/noise.md, "Shared noise"). A Vault adds only a share of
 * the variance that it would add alone, and relies on the other Vaults of the sum for the rest. Laplace noise has no
 * shares that the sampler can draw, so every number gets discrete Gaussian noise at the rho that its part costs.
 *
 * A sum of discrete Gaussians is not one. Kairouz, Liu and Steinke (2021, theorem 1) show that n
 * shares of variance s on d numbers of sensitivity D are e^2 / 2-zCDP, with
 *
 *   e = D / sqrt(n s) + t sqrt(d),    t = 10 * sum over k < n of exp(-2 pi^2 s k / (k + 1)).
 *
 * Outputs therefore count in units so fine that s is at least 2^12, where t is below 10^-17,000.
 * Each share gets 1 more than it needs, which lowers the first term by far more than that.
 */
import { rhoOfEpsilon } from '../core/amounts.ts';
import { fastGaussian } from '../privacy/fast-gaussian.ts';
import { gaussianVariance, type Variance } from '../privacy/gaussian.ts';
import { ceilDivide } from '../privacy/interval-arithmetic.ts';
import { noisedVectors } from '../sql/mechanism.ts';
import { cellsPerSubjectOf, outputLength, outputParts, reportLayoutOf } from './output-layout.ts';
import { cellsVariance, countEpsilon, epsilonShare, measureBound, noiseOutput } from './output-noise.ts';
import type { Plan } from './plan.ts';

export const MIN_SHARE_VARIANCE = 1n << 12n;
/** A result holds the bits that rounding dropped in two bytes a number. */
const MAX_SHIFT = 16n;

/** Consecutive numbers of an output whose noise has the same variance. */
interface Run {
  readonly offset: number;
  readonly length: number;
}
export interface SharedRun extends Run {
  /** The output counts in units of 2^-shift. */
  readonly shift: bigint;
  /** The variances of a whole noise and of a share, in these units. */
  readonly whole: bigint;
  readonly share: bigint;
}

/** The runs of an output, each with the variance that a Vault adds if it shares no noise. */
const wholeVariances = (plan: Plan): readonly (Run & { readonly variance: Variance })[] => {
  const report = reportLayoutOf(plan);
  if (report)
    return noisedVectors(report, rhoOfEpsilon(plan.epsilon)).map(({ offset, size, variance }) => ({
      offset,
      length: size,
      variance: { numerator: variance, denominator: 1n },
    }));
  return outputParts(plan).map(({ offset, length, measure, vector }) => {
    if (vector) return { offset, length, variance: gaussianVariance(BigInt(vector.bound), vector.microRho) };
    const bound = !measure || measure.kind === 'quantile' ? 1n : measureBound(measure);
    const epsilon = measure ? epsilonShare(plan) : countEpsilon(plan);
    return { offset, length, variance: cellsVariance(bound, cellsPerSubjectOf(plan), epsilon) };
  });
};

/** Returns the variance of numbers that count in units of 2^-shift, rounded up. */
const inFineUnits = ({ numerator, denominator }: Variance, shift: bigint): bigint =>
  ceilDivide(numerator << (2n * shift), denominator);

/** Returns the least shift, up to `MAX_SHIFT`, at which a share reaches `MIN_SHARE_VARIANCE`. */
const shiftFor = (share: Variance): bigint => {
  let shift = 0n;
  while (shift < MAX_SHIFT && inFineUnits(share, shift) < MIN_SHARE_VARIANCE) shift++;
  return shift;
};

/** Applies the minimum and the margin of 1 that the bound at the top of this file needs. */
const varianceToDraw = (variance: Variance, shift: bigint): bigint => {
  const needed = inFineUnits(variance, shift);
  return (needed < MIN_SHARE_VARIANCE ? MIN_SHARE_VARIANCE : needed) + 1n;
};

/** Returns the runs of an output in order, or none if the plan shares no noise. */
export const sharedRuns = (plan: Plan): readonly SharedRun[] => {
  if (!plan.sharedNoise) return [];
  const overlap = BigInt(plan.overlapBound);
  const honest = BigInt(plan.sharedNoise.honest);
  return wholeVariances(plan).map(({ offset, length, variance: whole }) => {
    const share = { numerator: whole.numerator * overlap, denominator: whole.denominator * honest };
    const shift = shiftFor(share);
    return { offset, length, shift, whole: varianceToDraw(whole, shift), share: varianceToDraw(share, shift) };
  });
};

/**
 * Adds the noise that `vault` owes to its exact numbers, keyed as in `noiseOutput`. Throws
 * RangeError if the length does not match the plan.
 */
export const noiseOfVault = (seed: Uint8Array, exact: readonly bigint[], plan: Plan, vault: string): bigint[] => {
  if (!plan.sharedNoise) return noiseOutput(seed, exact, plan);
  if (exact.length !== outputLength(plan)) throw new RangeError('not the numbers of the plan');
  const addsWhole = plan.sharedNoise.whole?.includes(vault) ?? false;
  return sharedRuns(plan).flatMap(({ offset, length, shift, whole, share }) => {
    const variance = { numerator: addsWhole ? whole : share, denominator: 1n };
    const draws = fastGaussian(seed, offset, length, variance);
    return draws.map((noise, i) => (exact[offset + i]! << shift) + noise);
  });
};

/** Returns the shift of each number, or undefined if the output counts in whole units. */
export const shiftsOf = (plan: Plan): readonly bigint[] | undefined => {
  const runs = sharedRuns(plan);
  return runs.some(({ shift }) => shift > 0n)
    ? runs.flatMap(({ length, shift }) => Array.from({ length }, () => shift))
    : undefined;
};

/** Half a unit, so that dropping `shift` bits rounds to the nearest. */
export const halfUnit = (shift: bigint): bigint => (1n << shift) >> 1n;

/** Rounds a sum of outputs to the units that a plan without shared noise has. */
export const roundedSums = (plan: Plan, sums: readonly bigint[]): readonly bigint[] =>
  shiftsOf(plan)?.map((shift, i) => (sums[i]! + halfUnit(shift)) >> shift) ?? sums;
