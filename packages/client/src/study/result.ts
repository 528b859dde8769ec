/** A finished study, as the terminal and the report get it. */
import type { Cap } from '@scs/planner';
import type { Catalogue } from '@scs/protocol/catalogue';
import type { Note, Rho } from '@scs/protocol/core';
import type { BudgetPeriod } from '@scs/protocol/governance';
import type { PrivacyLoss } from '@scs/protocol/privacy';
import type { BaselineTable, Comparison, Estimate } from '@scs/statistics/cohort';
import type { Expectations } from '../cohort/expected.ts';
import type { FitAnswer } from '../fit/answer.ts';
import type { PrintableAnswer } from '../sql/output/printable-answer.ts';
import type { StudySpec } from './schema.ts';

export interface FlowStage {
  readonly label: string;
  readonly condition: string;
  /** The people who meet all earlier criteria, but not this one. Null if they are too few. */
  readonly excluded: Estimate | null;
  readonly remaining: Estimate | null;
}

/**
 * The flow chart of the cohort's selection. Its intervals allow for the noise, and for the people
 * in suppressed counts.
 */
export interface Flow {
  readonly kind: 'flow';
  /** The consenting people of the cohort's statement, before any criterion. */
  readonly assessed: Estimate | null;
  readonly stages: readonly FlowStage[];
  /** Null if they are too few. */
  readonly included: Estimate | null;
  /** A noised count below this is suppressed. */
  readonly threshold: number;
  readonly warnings: readonly Note[];
  readonly methods: readonly string[];
}

/**
 * `truth` is the answer without noise, which only a rehearsal on local files knows. The answers of
 * SQL and of fits carry their truth inside `answer`.
 */
export type StepAnswer =
  | { readonly kind: 'flow'; readonly answer: Flow; readonly truth?: Flow | undefined }
  /** For `sites`, each group is a Vault, and all standardised differences are null. */
  | { readonly kind: 'baseline' | 'sites'; readonly answer: BaselineTable; readonly truth?: BaselineTable | undefined }
  | { readonly kind: 'comparison'; readonly answer: Comparison; readonly truth?: Comparison | undefined }
  | { readonly kind: 'sql'; readonly answer: PrintableAnswer }
  | { readonly kind: 'fit'; readonly answer: FitAnswer };

export interface Spending {
  /** In each Vault. */
  readonly rho: Rho;
  /** The same in percent of the submitter's budget. */
  readonly percent: number;
  /** For a person who is in all of the study's Vaults. */
  readonly privacyLoss: PrivacyLoss;
}

/** An outcome whose values the cohort's statement cuts off. */
export interface CappedOutcome extends Cap {
  readonly column: string;
  /** The people at each limit, and all who have a value. Only a rehearsal knows them. */
  readonly peopleAt?: Readonly<Record<'low' | 'high' | 'all', number>>;
}

export type StepResult = StepAnswer & {
  /** It is safe as the name of a file. */
  readonly name: string;
  readonly title: string;
  /** The condition of its subgroup. */
  readonly where: string | undefined;
  readonly cap?: CappedOutcome | undefined;
  readonly sql: string;
  readonly spent: Spending;
  readonly tasks: readonly string[];
  /** All warnings about the step, including those of `answer`. */
  readonly warnings: readonly Note[];
};

/** One Task that the study has paid for. */
export interface PaidRun {
  readonly step: string;
  readonly task: string;
  readonly rho: Rho;
  /** A Task is `replaced` if it did not fail, but no current step uses it. */
  readonly outcome: 'used' | 'failed' | 'replaced';
}

/** The side of "no effect" on which a 95 % interval lies. */
export type Conclusion = 'higher' | 'lower' | 'inconclusive';

/** Says how often repeated rehearsals reach the same conclusion as the analysis without noise. */
export interface Repeats {
  readonly runs: number;
  readonly effects: readonly {
    readonly step: string;
    /** The name of the effect. */
    readonly of: string;
    readonly conclusion: Conclusion;
    /** The number of runs that reached `conclusion`, which is the conclusion without noise. */
    readonly kept: number;
    /** The runs without an interval, or with a fit that is not trusted. None counts as kept. */
    readonly failed: number;
  }[];
  /** The number of runs in which every effect kept its conclusion. */
  readonly allKept: number;
}

interface Rehearsed {
  readonly repeats?: Repeats | undefined;
  /** The files' rounded figures, for a study that has no `cohort.expect`. */
  readonly expect?: Expectations | undefined;
}

export interface StudyResult extends Pick<StudySpec, 'name' | 'title' | 'purpose' | 'usage' | 'cohort' | 'labels'> {
  /** The study's file, with its SHA-256 in hex. */
  readonly file: { readonly text: string; readonly digest: string };
  /** The cohort, its criteria and the steps of SQL, each printed from its parse tree. */
  readonly definitions: readonly (readonly [name: string, sql: string])[];
  readonly catalogue: Catalogue;
  /** The units of the cohort's columns, as far as they have one. */
  readonly units: ReadonlyMap<string, string | undefined>;
  /** Set if local files gave the answer, which is then not private. */
  readonly rehearsal?: Rehearsed | undefined;
  readonly vaults: readonly string[];
  /** These concern the whole study. */
  readonly warnings: readonly Note[];
  readonly steps: readonly StepResult[];
  /** The time for which the budget is meant. A study's record does not keep it. */
  readonly budgetPeriod?: BudgetPeriod | undefined;
  /** It includes failed and replaced runs. A rehearsal has no runs, and gives a group's cost. */
  readonly spent: Spending & { readonly runs: readonly PaidRun[] };
}
