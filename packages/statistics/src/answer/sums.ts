/** An aggregate's sums as a Task released them, and as they are estimated. */
import type { Estimate, Statement, SumsStatement } from '@scs/protocol/sql';
import type { CellWeights, ValueRange } from '@scs/planner/formats';
import type { PrintableAggregate, PrintableSum } from './printable.ts';
import type { NormHistogram } from './clipping/histogram.ts';
import type { Loss } from './clipping/loss.ts';
import type { TrueSum } from './clipping/restored-sum.ts';

/** The answer to one private aggregate. */
export interface AggregateAnswer {
  /** As the Task gave them, so with their `weights`. */
  readonly sums: readonly Estimate[];
  /** For each sum, the weights of its cells, if it has any. */
  readonly weights?: readonly (CellWeights | undefined)[] | undefined;
  /** How many people were clipped. Absent if nobody can be. */
  readonly scaledDown: Estimate | undefined;
  /** The same among the sums that have histograms. Set only beside a bound that has none. */
  readonly scaledDownUnderFound?: Estimate | undefined;
  /** How many people had more events than a join's row carries. Absent if nobody can. */
  readonly clipped?: Estimate | undefined;
  /** For each sum, its entry of the plan's `losses`, if the Task bought one. */
  readonly centredLosses?: readonly (Estimate | undefined)[] | undefined;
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
    readonly plan: { readonly statements: readonly Statement[] };
  };
  /** The statement of that Task's plan which the answer is to. */
  readonly planned?: SumsStatement;
}

/** `outgrown` means that more people were clipped than the histogram allows for. */
export type NoEstimate = 'guessed' | 'noHistogram' | 'outgrown';

/** How far the truth lies from an estimate, because clipping fell unevenly on the cells. */
export interface Bias {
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
  /** The losses are those of this sum. */
  readonly plain?: PlainSum | undefined;
  /** Set if people were clipped, or may have been. */
  readonly losses?: readonly Loss[];
  /** Whether the interval is notably wider for people whom noise may hide. */
  readonly mayHideOutliers?: boolean;
  /** Set if some cells lost clearly more than others. It takes a cell that is shown. */
  readonly bias?: ((cell: number) => Bias) | undefined;
  /** Set if the sum may be biased. */
  readonly noEstimate?: NoEstimate;
}

/** A sum as it would be without centring. */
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
}

/** Whether two sums are the same, or share a clipping factor. */
export const isScaledWith = (factors: readonly (number | undefined)[], index: number, other: number): boolean =>
  other === index || (factors[index] !== undefined && factors[other] === factors[index]);
