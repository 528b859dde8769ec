/** The design of a fit, which the planner chooses and the statistics read. */
import type { FitColumn, PlanTraining } from '@scs/protocol/plan';

export interface FitDesign {
  readonly columns: readonly FitColumn[];
  readonly training: PlanTraining;
  /** Curves of protocol versions up to 6 keep the figures that their release printed. */
  readonly hasLegacyCurves?: boolean;
}
