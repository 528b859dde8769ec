/**
 * The noise of a slice's output (rules B6, B7, S8; docs/design/noise.md, "The mechanism for spec.query"). Epsilon is
 * shared equally among the counts and the measures. A subject enters at most k cells.
 *
 * - Counts have L1 sensitivity k, and get discrete Laplace noise of scale k / share.
 * - Sums and means have L1 sensitivity s = k max(|low|, |high|), and get discrete Laplace noise of
 *   scale s / share.
 * - A quantile's histogram has L2 sensitivity sqrt(k). It gets discrete Gaussian noise of variance
 *   k / (2 rho), at least 1, where rho = share^2 / 2.
 * - A vector's L2 sensitivity is its bound. It gets discrete Gaussian noise of variance bound^2 /
 *   (2 rho), at least 1, with the plan's rho.
 */
import { addSqlNoise } from '../sql/mechanism.ts';
import { rhoOfEpsilon, type MicroEpsilon, type MicroRho } from '../core/amounts.ts';
import { discreteLaplace, queryScale, sumScale, type Scale } from '../privacy/laplace.ts';
import { cellsPerSubjectOf, outputParts, reportLayoutOf, vectorOf, type OutputPart } from './output-layout.ts';
import type { PlanVector } from './compute-plan.ts';
import { hasThreshold, type Plan, type PlanMeasure, type QueryPlan } from './plan.ts';
import { gaussianVariance, integerSqrt, noiseVector, type Variance } from '../privacy/gaussian.ts';
import { fastGaussian } from '../privacy/fast-gaussian.ts';

type QueryBudget = Pick<QueryPlan, 'epsilon' | 'measures'>;
type QueryNoise = QueryBudget & Pick<QueryPlan, 'cellsPerSubject'>;

interface EpsilonSplit extends QueryBudget {
  /** Present if the output has a vector. */
  readonly vector?: object | undefined;
  /** Whether the plan selects an audience by a noised threshold. */
  readonly threshold?: boolean;
}

/**
 * Epsilon of the counts and of each measure or vector, in millionths: equal shares, rounded down.
 * Beside a noised threshold the count has half, rounded up.
 */
export const epsilonShare = ({ epsilon, measures = [], vector, threshold }: EpsilonSplit): MicroEpsilon => {
  if (threshold) return ((epsilon + 1n) / 2n) as MicroEpsilon;
  const partCount = 1 + measures.length + (vector ? 1 : 0);
  return (epsilon / BigInt(partCount)) as MicroEpsilon;
};

/** Epsilon of a plan's counts, in millionths. */
export const countEpsilon = (plan: Plan): MicroEpsilon =>
  epsilonShare({ ...plan, vector: vectorOf(plan), threshold: hasThreshold(plan) });

/**
 * Epsilon of an audience's threshold, in millionths. An epsilon costs rho = epsilon^2 / 2. So the
 * count, at half the epsilon, costs a quarter of the plan's rho, and the threshold takes the rest.
 */
export const thresholdEpsilon = (plan: Plan): bigint => integerSqrt(plan.epsilon ** 2n - countEpsilon(plan) ** 2n);

/** Returns the cost of all parts together. A histogram is charged as if it were pure epsilon-DP. */
export const rhoOfParts = (plan: QueryBudget): MicroRho => {
  const partCount = 1 + (plan.measures?.length ?? 0);
  return (BigInt(partCount) * rhoOfEpsilon(epsilonShare(plan))) as MicroRho;
};

const magnitude = (n: number): bigint => BigInt(n < 0 ? -n : n);
type Additive = Extract<PlanMeasure, { kind: 'sum' | 'mean' }>;
export const measureBound = ({ low, high }: Additive): bigint =>
  magnitude(low) > magnitude(high) ? magnitude(low) : magnitude(high);

/** Scale of a sum's noise. */
export const measureScale = (measure: Additive, plan: QueryNoise): Scale =>
  sumScale(measureBound(measure) * BigInt(plan.cellsPerSubject), epsilonShare(plan));

/** Variance of Gaussian noise where a subject adds at most `bound` to each of its cells. */
export const cellsVariance = (bound: bigint, cellsPerSubject: number, epsilon: MicroEpsilon): Variance => {
  const oneCell = gaussianVariance(bound, rhoOfEpsilon(epsilon));
  return { ...oneCell, numerator: oneCell.numerator * BigInt(cellsPerSubject) };
};

/** The sampler needs a variance of at least 1. Rounding up only adds noise. */
const atLeastOne = (variance: Variance): Variance =>
  variance.numerator < variance.denominator ? { numerator: 1n, denominator: 1n } : variance;

/** Variance of the noise on each number of a vector. */
export const vectorVariance = ({ bound, microRho }: Pick<PlanVector, 'bound' | 'microRho'>): Variance =>
  atLeastOne(gaussianVariance(BigInt(bound), microRho));

/** Variance of each bin's noise. */
export const histogramVariance = (plan: QueryNoise): Variance =>
  atLeastOne(cellsVariance(1n, plan.cellsPerSubject, epsilonShare(plan)));

const addLaplaceNoise = (seed: Uint8Array, values: readonly bigint[], offset: number, scale: Scale): bigint[] =>
  values.map((value, i) => value + discreteLaplace(seed, offset + i, scale));

const noisePart = (
  seed: Uint8Array,
  values: readonly bigint[],
  { measure, vector, offset }: OutputPart,
  plan: Plan,
): bigint[] => {
  if (vector)
    return fastGaussian(seed, offset, values.length, vectorVariance(vector)).map((noise, i) => values[i]! + noise);
  if (!measure || plan.kind !== 'query')
    return addLaplaceNoise(seed, values, offset, queryScale(cellsPerSubjectOf(plan), countEpsilon(plan)));
  if (measure.kind === 'quantile') return noiseVector(seed, offset, values, histogramVariance(plan));
  return addLaplaceNoise(seed, values, offset, measureScale(measure, plan));
};

/**
 * Adds noise to an output. Each draw is keyed by its index, so a replay gives the same noise (B6).
 * Throws RangeError if the length does not match the plan or the sampler does not support a scale.
 * `resolveQuery` never produces such a scale.
 */
export const noiseOutput = (seed: Uint8Array, exact: readonly bigint[], plan: Plan): bigint[] => {
  const parts = outputParts(plan);
  const last = parts.at(-1)!;
  if (exact.length !== last.offset + last.length) throw new RangeError('not the numbers of the plan');
  const report = reportLayoutOf(plan);
  if (report) return addSqlNoise(seed, exact, report, rhoOfEpsilon(plan.epsilon));
  return parts.flatMap((part) => noisePart(seed, exact.slice(part.offset, part.offset + part.length), part, plan));
};
