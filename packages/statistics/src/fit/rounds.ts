/** The rounds of a fit in one process, for forecasts, trials and tests. */
import {
  noiseDraws,
  roundRho,
  roundSums,
  trainingStep,
  type FeatureRow,
  type ModelState,
  type NoisedSum,
  type PlanTraining,
} from '@scs/protocol/plan';
import type { FitDesign } from '@scs/planner/formats';
import { statisticsOf, type ModelStatistics } from './statistics.ts';

export interface FitNoise extends NoisedSum {
  /** The cost of all rounds in each Vault. */
  readonly microRho: bigint;
  /** No number is shown about fewer people. */
  readonly threshold: number;
}

/** At this budget, the noise is below the rounding of the sums. */
export const withoutNoise = (noise: FitNoise): FitNoise => ({ ...noise, microRho: 10n ** 24n });

export const statisticsUnder = (design: FitDesign, noise: FitNoise, state: ModelState | undefined): ModelStatistics => {
  // The Gaussian mechanism has the variance 1 / (2 rho), and rho is in millionths.
  const countNoise = Math.sqrt((noiseDraws(noise) * 500_000) / Number(noise.microRho));
  return statisticsOf({ ...design, threshold: noise.threshold, countNoise }, state);
};

/** Gives a round's total over all Vaults. */
export type RoundTotals = (round: number, parameters: readonly number[]) => Promise<readonly bigint[]> | bigint[];

export const fitInProcess = async (
  design: FitDesign,
  noise: FitNoise,
  totals: RoundTotals,
): Promise<ModelStatistics> => {
  const { training } = design;
  let state: ModelState | undefined;
  for (let round = 0; round < training.rounds && !state?.stop; round++) {
    const sums = await totals(round, state?.parameters ?? []);
    state = trainingStep(training, state, { ...noise, sums, microRho: roundRho(training, round, noise.microRho) });
    if (state.subjects.all < noise.threshold) return statisticsUnder(design, noise, undefined);
  }
  return statisticsUnder(design, noise, state);
};

/** The exact totals of these rows, if each stands for `weight` people. */
export const totalsOfRows =
  (training: PlanTraining, rows: readonly FeatureRow[], weight = 1) =>
  (round: number, parameters: readonly number[]): bigint[] => {
    const { add, total } = roundSums(training, round, parameters);
    for (const row of rows) add(row);
    return total().map((sum) => BigInt(Math.round(Number(sum) * weight)));
  };
