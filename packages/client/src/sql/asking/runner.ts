/**
 * The port through which reports become Tasks. The asking logic knows nothing else of a cluster.
 */
import type { InUnit, Note } from '@scs/protocol/core';
import type { NoiseShares } from '@scs/protocol/plan';
import type { ReportPlan } from '@scs/protocol/sql';
import type { Report } from '@scs/planner';
import type { Presentation } from '@scs/planner/formats';
import type { TaskFacts } from '../../result/facts.ts';
import type { PlanHistograms } from '../../task/sealed-histograms.ts';

export interface TaskRequest {
  readonly purpose: 'keys' | 'bounds' | 'subquery' | 'answer';
  /** The statements that the plan follows from. */
  readonly text: string;
  readonly plan: ReportPlan;
  readonly presentation: Presentation;
  readonly planner: number;
  /** Set if it asks only these of the question's Vaults. */
  readonly only?: readonly string[] | undefined;
  /** The histograms that the plan's bounds came from. The Task's result must bring them back. */
  readonly histograms?: PlanHistograms | undefined;
  /** The names of the earlier Tasks to which it buys only the difference. */
  readonly addsTo?: readonly string[] | undefined;
  /** The Task carries these for its answer. */
  readonly notes?: readonly Note[];
  /** In millionths. The Task costs a person epsilon^2 / 2 of rho in each Vault. */
  readonly epsilon: InUnit<bigint, 'Epsilon'>;
}

/** The opened result of a Task. */
export interface ReleasedTask
  extends TaskFacts, Pick<TaskRequest, 'plan' | 'histograms' | 'notes' | 'only' | 'addsTo'> {
  /**
   * Set for a Task that has just run ahead of the answering one. The plan alone does not show that
   * a Task answered a preliminary question.
   */
  readonly purpose?: TaskRequest['purpose'];
  /** The results that it adds to, and is combined with. Undefined if nobody has looked for them. */
  readonly earlier?: readonly ReleasedTask[] | undefined;
  /** Set if it has just run, and its data turned out to differ from those of the Tasks that it adds to. */
  readonly hasLostEarlier?: boolean;
  /** The names of a join's Vaults. */
  readonly joined?: readonly string[] | undefined;
  readonly noiseShares?: NoiseShares | undefined;
  /** Set on a stored result: the warning that asking again may cover more Vaults, columns or records. */
  readonly outdated?: Note | undefined;
  /** Say that a known fault has touched a stored result. */
  readonly faultNotes?: readonly Note[] | undefined;
  readonly numbers: readonly (bigint | null)[];
  /** With a cap, the last number counts the people above it. */
  readonly recordCap?: number | undefined;
  /** Cells with a noised count of people below this are suppressed. */
  readonly threshold: number;
}

export interface StoredTask extends Pick<TaskRequest, 'plan' | 'epsilon' | 'addsTo'> {
  readonly name?: string;
  readonly isRunning?: boolean;
  /** Set if it only lends its histograms and sizes, and must not answer. */
  readonly onlyLends?: boolean;
  /** Set if `lookUp` found it. The list then lacks the question's other periods, and its finer tables. */
  readonly isLookedUp?: boolean;
  /** Gives its presentation, if an earlier release has signed it. */
  readonly olderPresentation?: () => Presentation | undefined;
  /**
   * Waits if the Task is still running. Undefined if its result is invalid or wrong, of other Vaults,
   * or of fewer than the quorum. Throws ScsError if it is out of reach.
   */
  readonly open: () => Promise<ReleasedTask | undefined>;
}

export interface TaskRunner {
  /** True if `run` may be called again before it has returned. */
  readonly isConcurrent?: boolean | undefined;
  /**
   * The submitter's earlier Tasks under the same catalogue and minimum, newest first. It may leave
   * out those that can't help with the report. They have asked the same Vaults as the report does.
   */
  stored(report?: Report): Promise<readonly StoredTask[]>;
  /** Like `stored`, but only Tasks that answer the report's own aggregates. It is quick, and may miss some. */
  readonly lookUp?: (report: Report) => Promise<readonly StoredTask[]>;
  /** Submits the Task, waits for it and opens its result. Throws ScsError. */
  run(request: TaskRequest): Promise<ReleasedTask>;
}
