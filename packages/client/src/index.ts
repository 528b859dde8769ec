/** The library that programs import as `kubectl-symphony` (docs/guides/library.md). */
export type { Answer, AnsweringTask, CodedNote, Key, PlainAnswer, PrivacyLoss, Row, Statement } from './api/answer.ts';
export type {
  AdjustedRisks,
  Coefficient,
  Estimate,
  FitStatistics,
  JointTest,
  Lookalike,
  SurvivalCurve,
  TrialFacts,
  Weighting,
} from '@scs/statistics/estimates';
export type { Client, CodedError, ProofCheck, TaskReference, Verification } from './api/client.ts';
export type { ExpectedError, Explanation, FitExplanation, LiftForecast } from './api/explanation.ts';
export type { Fit, PlainFit } from './api/fit.ts';
export type { AskOptions, ConnectOptions, FitOptions, Progress, Spending, WaitOptions } from './api/options.ts';
export type { Table } from './api/table.ts';
export { connect } from './client.ts';
export { ScsError } from './errors.ts';
