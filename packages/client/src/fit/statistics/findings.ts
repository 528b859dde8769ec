/** The input and the output of each kind's statistics. */
import type { FitColumn, ModelState, PlanTraining } from '@scs/protocol/plan';
import type { Estimate } from '../../api/answer.ts';
import type { FitStatistics } from '../../api/fit.ts';
import type { FittedModel } from '../model-file.ts';

export interface FitOutcome {
  readonly columns: readonly FitColumn[];
  readonly training: PlanTraining;
  readonly state: ModelState;
  /** No number is shown about fewer people. */
  readonly threshold: number;
  /** The deviation of the noise that a count would have if it took the fit's whole budget. */
  readonly countNoise: number;
  /** Curves of protocol versions up to 6 keep the figures that their release printed. */
  readonly hasLegacyCurves?: boolean;
}

export interface FitFindings extends Partial<Omit<FitStatistics, 'trusted'>> {
  readonly people: Estimate;
  readonly incomplete: Estimate;
  readonly model?: FittedModel;
  /** Each is a reason not to trust the fit. */
  readonly problems: readonly string[];
}
