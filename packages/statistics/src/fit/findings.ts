/** The input and the output of each kind's statistics. */
import type { ModelState } from '@scs/protocol/plan';
import type { FitDesign, FittedModel } from '@scs/planner/formats';
import type { Estimate, FitStatistics } from '../estimates.ts';

export interface FitOutcome extends FitDesign {
  readonly state: ModelState;
  /** No number is shown about fewer people. */
  readonly threshold: number;
  /** The deviation of the noise that a count would have if it took the fit's whole budget. */
  readonly countNoise: number;
}

export interface FitFindings extends Partial<Omit<FitStatistics, 'trusted'>> {
  readonly people: Estimate;
  readonly incomplete: Estimate;
  readonly model?: FittedModel;
  /** Each is a reason not to trust the fit. */
  readonly problems: readonly string[];
}
