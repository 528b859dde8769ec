/** The input and the output of each kind's statistics. */
import type { Note } from '@scs/protocol/core';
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

/** The part that the library's form of a fit shares with the one that has notes. */
export type FitNumbers = Omit<FitStatistics, 'problems' | 'cautions'>;

export interface FitFindings extends Partial<Omit<FitNumbers, 'trusted'>> {
  readonly people: Estimate;
  readonly incomplete: Estimate;
  readonly model?: FittedModel;
  /** Each is a reason not to trust the fit. */
  readonly problems: readonly Note[];
  readonly cautions?: readonly Note[];
  /** The terms that are inconclusive, probably because of the noise. */
  readonly hiddenByNoise?: readonly string[];
}
