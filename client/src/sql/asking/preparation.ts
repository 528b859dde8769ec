/** A report before any Task of it runs: the budget that the user gives, and all that is known. */
import type { NormHistogram } from '../answer/scaling/histogram.ts';
import type { PreliminaryQuestion, Report } from '../planner/model.ts';
import type { Aim, Aiming } from './aim.ts';
import type { AggregateBudget, KnownBounds, Setting } from './budget.ts';
import type { KeyFindings } from './keys/search.ts';
import type { Precedents } from './precedents.ts';
import type { ReleasedAnswer } from './reuse.ts';
import type { TaskRequest } from './runner.ts';

export interface BudgetRequest {
  /** The rho that the whole report may cost a person in each Vault. */
  readonly rho: number;
  /**
   * The half width that counts and sums should have. They then cost what that takes, up to
   * `maxRho`.
   */
  readonly within?: number | undefined;
  readonly maxRho: number;
  /** With an error in percent to aim at, `rho` is only a limit. It does not go with `within`. */
  readonly aim?: Aim | undefined;
  /** Leaves stored answers aside, and the histograms behind their bounds too. */
  readonly fresh: boolean;
  /** Lets a fresh answer use stored histograms, as a manifest does that is signed often. */
  readonly keepsBounds?: boolean;
  /** Bounds by hand, each by the name of a column or of a sum. */
  readonly bounds?: ReadonlyMap<string, number>;
}

export interface Preparation {
  readonly report: Report;
  readonly budgetRequest: BudgetRequest;
  readonly setting: Setting;
  readonly reused: ReadonlyMap<string, ReleasedAnswer>;
  readonly known: KnownBounds;
  readonly precedents: Precedents;
  /** Under a ration, the guessed histograms of sums that have no precedent, by their keys. */
  readonly guesses: ReadonlyMap<string, NormHistogram>;
  readonly aiming: Aiming | undefined;
  /**
   * One for each aggregate that must be asked. They are provisional while bounds are missing, and
   * only limits with `aiming`.
   */
  readonly budgets: readonly AggregateBudget[];
  /** The Task that must come first, if any bound is missing. */
  readonly bounds: TaskRequest | undefined;
  /**
   * Set while keys are missing. The report has stand-ins for them, and its budget lacks the
   * search's.
   */
  readonly search?: KeyFindings;
  /** Set while preliminary questions are open. All else is then prepared with placeholders. */
  readonly preliminary?: {
    readonly questions: readonly (PreliminaryQuestion & { readonly preparation: Preparation })[];
    /** The budget that the first of them leaves. */
    readonly left: BudgetRequest;
  };
}

/** Whether other Tasks must run before the one that answers. */
export const needsEarlierTasks = ({ bounds, search, preliminary }: Preparation): boolean =>
  (bounds ?? search ?? preliminary) !== undefined;
