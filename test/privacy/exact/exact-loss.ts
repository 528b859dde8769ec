/**
 * Computes what a release costs one person, in rho, without sampling (B7;
 * docs/design/noise.md, "Auditing the privacy loss").
 */
import { hash } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { hasThreshold, reportOf, thresholdEpsilon, type Plan } from '@scs/protocol/plan';
import { noisedOutput } from '@scs/enclave-sidecar/internal/slice/output.ts';
import { runsOf, statedOutput, type NoisedRun } from '../stated-noise.ts';

/** A sum of outputs, as somebody sees it who wants to know whether Ann is in it. */
export interface Observation {
  readonly plan: Plan;
  /** The Vaults whose noise the observer can't subtract. */
  readonly vaults: readonly string[];
  /** The exact numbers with Ann, less those without her. */
  readonly difference: readonly bigint[];
  /** So many persons' worth of records come or go: one for each Vault that she leaves. */
  readonly steps: number;
  readonly chargedRho: number;
}

/** Rounding in doubles. The smallest charge and the smallest weight are far above it. */
const ROUNDING = 1e-9;
/** A sum of discrete Gaussians of less variance is too far from being one (docs/design/noise.md, "Shared noise"). */
const MIN_SHARE_VARIANCE = 4096;

export const rhoOf = (microRho: bigint): number => Number(microRho) / 1e6;
export const differenceOf = (one: readonly bigint[], other: readonly bigint[]): bigint[] =>
  one.map((number, i) => number - other[i]!);
const total = (numbers: readonly number[]): number => numbers.reduce((sum, number) => sum + number, 0);
const scaleOf = ({ scale }: NoisedRun): number => Number(scale.numerator) / Number(scale.denominator);

/** Laplace noise hides an L1 norm, and Gaussian noise the square of an L2 norm. */
const sizeOf = ({ sampler }: NoisedRun, change: bigint): bigint =>
  sampler === 'laplace' ? (change < 0n ? -change : change) : change * change;

/** `runs` has the same run of each Vault. Pure epsilon costs epsilon^2 / 2. */
const lossOf = (runs: readonly NoisedRun[], size: bigint): number => {
  const first = runs[0]!;
  if (runs.length > 1 && runs.some((run) => run.sampler === 'laplace' || scaleOf(run) < MIN_SHARE_VARIANCE))
    throw new Error('the noises of these Vaults do not add up to a Gaussian');
  if (first.sampler === 'laplace') return (Number(size) / scaleOf(first)) ** 2 / 2;
  return Number(size << (2n * first.shift)) / (2 * total(runs.map(scaleOf)));
};

const drawn = new WeakMap<Plan, Map<string, boolean>>();
const isNoiseAsStated = (plan: Plan, vault: string, exact: readonly bigint[]): boolean => {
  const known = drawn.get(plan) ?? drawn.set(plan, new Map()).get(plan)!;
  const input = { plan, vault, noiseSeed: hash('sha256', vault) };
  if (!known.has(vault))
    known.set(vault, isDeepStrictEqual(noisedOutput(input, exact).cells, statedOutput(input, exact)));
  return known.get(vault)!;
};

/** A tied run, with what Ann has lost by it, and what it costs to move it by one bound. */
interface TiedRun {
  readonly run: NoisedRun;
  readonly lost: number;
  readonly ofBound: number;
}

/** The worst replacement moves a person to another cell or sum, or turns all their limited sums around. */
const mostOfFamily = (family: readonly TiedRun[]): number => {
  const count = family.find(({ run }) => run.tie!.role === 'count');
  const ofBounds = family.map(({ ofBound }) => ofBound);
  if (!count) return 2 * Math.max(...ofBounds);
  return Math.max(Number(count.run.bound.numbers) * total(ofBounds), 4 * (total(ofBounds) - count.ofBound));
};

/**
 * Returns Ann's loss divided by her charge, or a description of a leak. It demands that:
 * 1. the sidecar draws its noise at the stated scales;
 * 2. Ann moves no run of numbers, and no family of tied runs, by more than its bound;
 * 3. somebody who reached every bound would lose no more than the charge;
 * 4. Ann moves the count of capped people or the other numbers, and never both.
 */
export const exactLoss = ({ plan, vaults, difference, steps, chargedRho }: Observation): number | string => {
  const odd = vaults.find((vault) => !isNoiseAsStated(plan, vault, difference));
  if (odd !== undefined) return `${odd} adds other noise than its plan states`;
  const ofVaults = vaults.map((vault) => runsOf(plan, vault));
  const ofThreshold = hasThreshold(plan) ? ((steps * Number(thresholdEpsilon(plan))) / 1e6) ** 2 / 2 : 0;
  let lost = ofThreshold;
  let most = ofThreshold;
  let ifCapped = 0;
  const tied: TiedRun[] = [];
  for (const [i, run] of ofVaults[0]!.entries()) {
    const changes = difference.slice(run.offset, run.offset + run.length);
    const size = changes.reduce((sum, change) => sum + sizeOf(run, change), 0n);
    const limit = run.bound.numbers * sizeOf(run, BigInt(steps) * run.bound.most);
    if (size > limit) return `one person moves the numbers from ${run.offset} on by more than their bound`;
    const runs = ofVaults.map((all) => all[i]!);
    lost += lossOf(runs, size);
    if (run.tie) {
      tied.push({ run, lost: lossOf(runs, size), ofBound: lossOf(runs, limit / run.bound.numbers) });
      continue;
    }
    const countsCapped = plan.recordCap && reportOf(plan) && run === ofVaults[0]!.at(-1);
    if (countsCapped && size === limit && difference.slice(0, -1).some(Boolean)) return 'a capped person moves a sum';
    if (countsCapped) ifCapped = lossOf(runs, limit);
    else most += lossOf(runs, limit);
  }
  for (const family of Map.groupBy(tied, ({ run }) => run.tie!.family).values()) {
    const limit = mostOfFamily(family);
    if (total(family.map((one) => one.lost)) > limit * (1 + ROUNDING)) return 'one person moves tied numbers too far';
    most += limit;
  }
  most = Math.max(most, ifCapped);
  return most > chargedRho * (1 + ROUNDING)
    ? `rho is up to ${most.toPrecision(6)}, and ${chargedRho} was charged`
    : lost / chargedRho;
};

/** The descriptions of leaks among these. */
export const leaksIn = (losses: Iterable<number | string>): string[] =>
  [...losses].filter((loss) => typeof loss === 'string');
