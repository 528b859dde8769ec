/** An analysis of a cohort: the SQL that it asks, and how it reads the answer. */
import type { Note } from '@scs/protocol/core';
import type { ReportAnswer } from '../sql/asking/report-answer.ts';

/** The budget of an analysis, and the guessed size of its cohort. */
export interface ExpectedSetting {
  readonly rho: number;
  /** The noise equals that of this many Vaults. */
  readonly draws: number;
  readonly people?: number | undefined;
}

/** It follows from the spec, the cohort and the catalogue alone, and never from the budget. */
export interface CohortAnalysis<Result> {
  /** An ordinary report, which one Task answers without any earlier one. */
  readonly sql: string;
  /** Its need for budget, where a comparison of risks has 1. */
  readonly weight: number;
  /** Only an effect has it: the factor on `weight` that follows from the file's expectations. */
  readonly need?: number;
  /** The proportions in which its sums share the budget. The default is equal parts. */
  readonly sumWeights?: readonly number[] | undefined;
  /** Says in plain words what is released. */
  readonly outputs: readonly string[];
  /** These are known before asking. The result repeats them. */
  readonly warnings?: readonly Note[];
  /** One line on the expected noise. */
  readonly precision: (setting: ExpectedSetting) => string;
  /** Reads the answer to `sql`. Without noise, a median is still interpolated. */
  readonly read: (answer: Pick<ReportAnswer, 'statements'>) => Result;
}
