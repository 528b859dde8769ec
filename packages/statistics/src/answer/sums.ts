/**
 * An aggregate's sums as a Task released them, and as they are estimated.
 *
 * An aggregate is one GROUP BY across people, and each of its sums has a noised value for each
 * group, or cell. The Task clips a person who contributes more than a sum's bound. The client
 * estimates that loss from a histogram of people's contributions, and adds it back.
 */
import type { Estimate, Statement, SumsStatement } from '@scs/protocol/sql';
import type { CellWeights, PartCentring, ValueRange } from '@scs/planner/formats';
import type { PrintableAggregate, PrintableSum } from './printable.ts';
import type { NormHistogram } from './clipping/histogram.ts';
import type { Loss } from './clipping/loss.ts';
import type { TrueSum } from './clipping/restored-sum.ts';

/** The answer to one private aggregate. */
export interface AggregateAnswer {
  /** The noised sums as the Task released them, still multiplied by their `weights`. */
  readonly sums: readonly Estimate[];
  /** For each sum, the factors by which the plan enlarged small cells against the noise, if any. */
  readonly weights?: readonly (CellWeights | undefined)[] | undefined;
  /** The noised count of people who were clipped to a bound. Absent if nobody can be. */
  readonly scaledDown: Estimate | undefined;
  /**
   * Like `scaledDown`, but only for bounds from a histogram. Set only if another bound has none.
   */
  readonly scaledDownUnderFound?: Estimate | undefined;
  /** The noised count of people who lost rows to a join's limit. Absent if nobody can. */
  readonly clipped?: Estimate | undefined;
  /** For each sum, each cell's measured loss as 2 * lost - kept, if the Task paid for it. */
  readonly centredLosses?: readonly (Estimate | undefined)[] | undefined;
  /** Set if it combines measurements: the chance that noise gets an empty cell shown. */
  readonly passChance?: number | undefined;
  /** Set with it: for each cell, the count of people that it had to reach. */
  readonly leastCounts?: readonly number[] | undefined;
  /** Whether its Task clearly left out people above the record cap. */
  readonly hasCappedPeople?: boolean;
  /** The bound of each sum. Absent where the sums were added up without bounds. */
  readonly bounds?: readonly number[] | undefined;
  /** For each sum, the histogram that its bound was chosen from, if there was one. */
  readonly histograms?: readonly (NormHistogram | null)[] | undefined;
  /** Set to estimate the clipped sums themselves, so that nothing is added back. */
  readonly staysClipped?: boolean;
  /** The Task that gave the answer. */
  readonly release?: {
    readonly task: string;
    readonly threshold: number;
    /** Whether a cell may be shown for its sum. A result of protocol version 10 or earlier lacks it. */
    readonly showsClearSums?: boolean | undefined;
    readonly plan: { readonly statements: readonly Statement[] };
  };
  /** The statement of that Task's plan which the answer is to. */
  readonly planned?: SumsStatement;
}

/**
 * The reason why a sum's loss has no estimate. `guessed` means that its bound was a constant.
 * `outgrown` means that more people were clipped than the histogram allows for.
 */
export type NoEstimate = 'guessed' | 'noHistogram' | 'outgrown';

/** How far the truth lies from an estimate, because clipping fell unevenly on the cells. */
export interface Bias {
  /** The truth minus the estimate, if the whole table lost as much as was added back. */
  readonly likely: number;
  /** The same if the table lost the most that its interval allows for. */
  readonly most: number;
  /** The sides on which it has no limit, each as an infinite shift. */
  readonly openSides: readonly number[];
}

export interface EstimatedSum extends TrueSum {
  readonly noised: Estimate;
  /** A cell's noise is the deviation of `noised` over its weight. */
  readonly weights?: CellWeights;
  /** The same sum without centring. `losses` refers to that form. */
  readonly plain?: PlainSum | undefined;
  /** Set if the plan centred it as a part of another sum. */
  readonly part?: PartCentring & { readonly centred: TrueSum };
  /** One plausible loss for each simulated run. Set if people were clipped, or may have been. */
  readonly losses?: readonly Loss[];
  /** Whether a declaration backs the interval's allowance for people whom noise may hide. */
  readonly allowance?: 'checked' | 'unchecked';
  /** Whether the interval is notably wider for outliers, by a model of them. */
  readonly mayHideOutliers?: boolean;
  /** Gives the bias of a cell that is not suppressed. Set if some cells lost clearly more. */
  readonly bias?: ((cell: number) => Bias) | undefined;
  /** Set if clipping took much, and nothing shows from which cells. Any of them may then be biased. */
  readonly isUnmeasured?: boolean;
  /** Set if the sum may be biased. */
  readonly noEstimate?: NoEstimate;
}

/** A sum without centring: the sum of x, where the plan added up x - 50 to lower the noise. */
export interface PlainSum {
  readonly sum: PrintableSum;
  readonly released: Estimate;
  readonly bound: number;
  /** Set if the plan centred it, and clipped its values to this part of their declared range. */
  readonly range?: ValueRange;
}

export interface EstimatedAggregate {
  readonly aggregate: PrintableAggregate;
  readonly answer: AggregateAnswer;
  readonly sums: readonly EstimatedSum[];
  /** The most people that its suppressed cells are likely to hold, on average. */
  readonly hiddenPeople: number;
  /** Whether some of them reached the minimum, but perhaps by noise alone. */
  readonly hasFaintCells?: boolean | undefined;
  /** Set if such cells are shown: for each cell, whether it is one. */
  readonly isFaint?: readonly boolean[] | undefined;
}

/** Whether two sums are the same, or share a clipping factor. */
export const isScaledWith = (factors: readonly (number | undefined)[], index: number, other: number): boolean =>
  other === index || (factors[index] !== undefined && factors[other] === factors[index]);
