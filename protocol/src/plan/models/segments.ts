/**
 * A model trains in rounds. In each, every subject contributes a vector of one or more segments, and the model is
 * updated from their noised sums.
 */
import type { PlanFeature, PlanTraining, FeatureRow } from './plan.ts';
import type { ModelState, ModelQuality } from './state.ts';
import type { Scratch } from '../person-guard.ts';

/** A segment of a round's vector. */
export interface VectorSegment {
  readonly length: number;
  /** A subject's numbers are clipped to this L2 norm (B7). */
  readonly bound: number;
  /** Writes one subject's integers into a zeroed array. Its other arrays come from `scratch`. */
  readonly writer: (parameters: readonly number[], scratch: Scratch) => (row: FeatureRow, into: Float64Array) => void;
}
/** A segment's sums over all Vaults, and the standard deviation of the noise in each sum. */
export interface NoisedSums {
  readonly sums: readonly bigint[];
  readonly deviation: bigint;
}
/**
 * Whether a round after the first may start from these parameters. Without enclave hardware (in a
 * pilot), the aggregator can forge them. The check must accept all parameters that an honest round
 * gives, and none under which a row fails or takes longer.
 */
export type ModelCheck = (training: PlanTraining, round: number, parameters: readonly number[]) => boolean;

export type Scorer = (
  features: readonly PlanFeature[],
  parameters: readonly number[],
  scratch: Scratch,
) => (row: FeatureRow) => number;
export interface ScoringKind {
  readonly scorer: Scorer;
  /** Explains why these parameters are invalid for this many features, or returns undefined. */
  readonly problem: (features: number, parameters: readonly number[]) => string | undefined;
}
export interface QualityMeasurement {
  readonly part: (training: PlanTraining, bound: number) => VectorSegment;
  readonly quality: (noised: NoisedSums, bound: number, state: ModelState) => ModelQuality;
}

/**
 * Returns 1 for yes, 0 for no, and undefined for a subject without a label. A row holds the
 * features, then the label, and then the optional column `known`, which is 0 if the label is
 * missing.
 */
export const labelOf = ({ features, label, known }: PlanTraining, row: FeatureRow): 0 | 1 | undefined => {
  if (!label || (known && row[features.length + 1] === 0)) return undefined;
  return row[features.length]! > 0 ? 1 : 0;
};
