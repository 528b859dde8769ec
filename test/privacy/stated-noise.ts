/**
 * The scale and the bound that the code states for each run of an output's numbers
 * (docs/design/noise.md, "Auditing the privacy loss"). Neither is believed. A sampler is keyed by its scale, so only
 * the true scale gives the noise that was released. And one person's real difference is held against the bound.
 */
import { fromHex, rhoOfEpsilon } from '@scs/protocol/core';
import {
  cellsPerSubjectOf,
  countEpsilon,
  histogramVariance,
  measureBound,
  measureScale,
  outputParts,
  reportLayoutOf,
  sharedRuns,
  vectorVariance,
  type OutputPart,
  type Plan,
} from '@scs/protocol/plan';
import { discreteGaussian, discreteLaplace, fastGaussian, queryScale } from '@scs/protocol/privacy';
import { noisedVectors, replacementFactor, type OutputVector } from '@scs/protocol/sql';

interface Mechanism {
  readonly sampler: keyof typeof SAMPLERS;
  /** The scale of Laplace noise, or the variance of Gaussian noise. */
  readonly scale: { readonly numerator: bigint; readonly denominator: bigint };
  /** One person moves at most `numbers` numbers by `most` each, or a vector by as long a one. */
  readonly bound: { readonly numbers: bigint; readonly most: bigint };
  /** Set in a join, for runs that a person can't all move that far at once. Those of one `family` are judged together. */
  readonly tie?: { readonly family: string; readonly role: 'count' | 'limited' | 'shared' } | undefined;
}
export interface NoisedRun extends Mechanism {
  readonly offset: number;
  readonly length: number;
  /** The exact numbers are multiplied by 2^shift before the noise is added. */
  readonly shift: bigint;
}

const SAMPLERS = {
  laplace: (seed, index, length, scale) => Array.from({ length }, (_, i) => discreteLaplace(seed, index + i, scale)),
  gaussian: discreteGaussian,
  fastGaussian,
} satisfies Record<string, typeof fastGaussian>;

const mechanismOf = (plan: Plan, { measure, vector }: OutputPart): Mechanism => {
  if (vector)
    return {
      sampler: 'fastGaussian',
      scale: vectorVariance(vector),
      bound: { numbers: 1n, most: BigInt(vector.bound) },
    };
  const bound = { numbers: BigInt(cellsPerSubjectOf(plan)), most: 1n };
  if (!measure || plan.kind !== 'query')
    return { sampler: 'laplace', scale: queryScale(cellsPerSubjectOf(plan), countEpsilon(plan)), bound };
  if (measure.kind === 'quantile') return { sampler: 'gaussian', scale: histogramVariance(plan), bound };
  return { sampler: 'laplace', scale: measureScale(measure, plan), bound: { ...bound, most: measureBound(measure) } };
};

const tieOf = (vector: OutputVector, all: readonly OutputVector[]): Mechanism['tie'] => {
  const { statement, kind, index, limitedBy, sharedBound } = vector;
  if (sharedBound !== undefined) return { family: `${statement} bound ${sharedBound}`, role: 'shared' };
  if (limitedBy !== undefined) return { family: `${statement} count ${limitedBy}`, role: 'limited' };
  const limits = kind === 'sum' && all.some((one) => one.statement === statement && one.limitedBy === index);
  return limits ? { family: `${statement} count ${index}`, role: 'count' } : undefined;
};

const mechanismsOf = (plan: Plan): readonly Mechanism[] => {
  const sql = reportLayoutOf(plan);
  if (!sql) return outputParts(plan).map((part) => mechanismOf(plan, part));
  return noisedVectors(sql, rhoOfEpsilon(plan.epsilon)).map((vector, _, all) => ({
    sampler: 'fastGaussian',
    scale: { numerator: vector.variance, denominator: 1n },
    bound: { numbers: BigInt('sides' in sql ? replacementFactor(vector) : 1), most: vector.bound },
    tie: tieOf(vector, all),
  }));
};

/** The offsets are counted here, so no two runs can have the same key. */
export const runsOf = (plan: Plan, vault: string): readonly NoisedRun[] => {
  const parts = outputParts(plan);
  const shares = sharedRuns(plan);
  let end = 0;
  return mechanismsOf(plan).map((mechanism, i) => {
    const { length } = parts[i]!;
    const shared = shares[i];
    const run = { ...mechanism, offset: end, length, shift: 0n };
    end += length;
    if (!shared) return run;
    const numerator = plan.sharedNoise?.whole?.includes(vault) ? shared.whole : shared.share;
    return { ...run, sampler: 'fastGaussian', scale: { numerator, denominator: 1n }, shift: shared.shift };
  });
};

/** The numbers that a Vault releases if its noise is as stated. */
export const statedOutput = (
  { plan, vault, noiseSeed }: { readonly plan: Plan; readonly vault: string; readonly noiseSeed: string },
  exact: readonly bigint[],
): bigint[] =>
  runsOf(plan, vault).flatMap(({ sampler, offset, length, scale, shift }) =>
    SAMPLERS[sampler](fromHex(noiseSeed), offset, length, scale).map(
      (noise, i) => (exact[offset + i]! << shift) + noise,
    ),
  );
