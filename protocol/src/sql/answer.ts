/**
 * A report's output in the units of its columns, for clients. Nothing here is replayed, so it may
 * use floats. A client needs to know neither the layout nor the units of the output.
 */
import { rhoOfEpsilon } from '../core/amounts.ts';
import { noisedVectors, type NoisedPlan, type NoisedVector } from './mechanism.ts';

export interface Estimate {
  /**
   * Cell by cell in row-major order, and bin by bin within a cell. Null where it was suppressed.
   */
  readonly values: readonly (number | null)[];
  /** The standard deviation of the Gaussian noise on each value, from all Vaults together. */
  readonly deviation: number;
  /** Set if results were combined, and some values rest on fewer of them: each value's own deviation. */
  readonly deviations?: readonly number[] | undefined;
}

/** The deviation of the noise on one value. */
export const deviationAt = ({ deviation, deviations }: Estimate, index: number): number =>
  deviations?.[index] ?? deviation;

/**
 * The answer to one statement, with each list in the plan's order. A statement of sums has no
 * `histograms`, and a statement of norms has only those.
 */
export interface StatementAnswer {
  readonly sums: readonly Estimate[];
  /** Counts of the people whose contribution was clipped to a sum's bound. */
  readonly scaledDown: readonly Estimate[];
  readonly histograms: readonly Estimate[];
  /** The count of people who had more rows than a join keeps, if the statement asks for it. */
  readonly clipped?: Estimate;
  /** The amounts lost to clipping, if asked for. `SumsStatement` in plan.ts has their encoding. */
  readonly losses?: readonly Estimate[];
}

export interface SqlOutput {
  /** The task's `privacy.epsilon` in millionths. It spends rho = epsilon^2 / 2 in each Vault. */
  readonly epsilon: bigint;
  /** How many Vaults added their noise. */
  readonly vaults: number;
  /** Without numbers, the answer has only the deviations, which are known before the task runs. */
  readonly numbers?: readonly (bigint | null)[];
}

/** Reads one vector of the output, whose integers count in units of 2^-shift. */
const estimateOf = (
  { offset, size, shift, variance }: NoisedVector,
  { vaults, numbers = [] }: SqlOutput,
): Estimate => ({
  values: numbers.slice(offset, offset + size).map((value) => (value === null ? null : Number(value) / 2 ** shift)),
  deviation: Math.sqrt(vaults * Number(variance)) / 2 ** shift,
});

/** The people who had more records than the cap, if the plan has one. */
export const readCapped = (plan: NoisedPlan, output: SqlOutput): Estimate | undefined => {
  const vector = noisedVectors(plan, rhoOfEpsilon(output.epsilon)).find(({ kind }) => kind === 'capped');
  return vector && estimateOf(vector, output);
};

export const readAnswers = (plan: NoisedPlan, output: SqlOutput): readonly StatementAnswer[] => {
  const vectors = noisedVectors(plan, rhoOfEpsilon(output.epsilon));
  return plan.statements.map((_, index) => {
    const estimates = (wanted: string): Estimate[] =>
      vectors
        .filter(({ statement, kind }) => statement === index && kind === wanted)
        .map((vector) => estimateOf(vector, output));
    const [clipped] = estimates('clipped');
    const losses = estimates('loss');
    return {
      sums: estimates('sum'),
      scaledDown: estimates('scaledDown'),
      histograms: estimates('lengths'),
      ...(clipped && { clipped }),
      ...(losses.length > 0 && { losses }),
    };
  });
};
