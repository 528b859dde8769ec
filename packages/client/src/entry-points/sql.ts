/** Quotes and asks a planned report, and prints its answer. */
export { connectAs } from '../client.ts';
export { Session, type QuoteOptions } from '../session.ts';
export {
  histogramEdges,
  isNumberColumn,
  nearestPossible,
  plusOrMinus,
  statementResult,
  type DerivableAnswer,
  type PrintableStatement,
  type ResultColumn,
  type ResultValue,
  type StatementResult,
} from '@scs/statistics/answer';
export { formatNumber, formatRoughly, formatRounded, roundDown, roundUp } from '@scs/statistics/numbers';
export { ask, findBounds } from '../sql/asking/ask.ts';
export { trimmedAnswer, type PostProcessor } from '../sql/asking/post-processor.ts';
export { PLAN_CHANGED } from '../sql/asking/next-step.ts';
export { needsEarlierTasks } from '../sql/asking/preparation.ts';
export { DEFAULT_BUDGET_PERCENT, DEFAULT_ERROR, termsOf, vaultsOption } from '../sql/asking/budget-request.ts';
export { takesBound, type Setting } from '../sql/asking/bounds/sum-bound.ts';
export { releaseOf } from '../sql/asking/cluster-runner.ts';
export { lastingNotes, withObstacleNoted, withoutThreshold, type Quote } from '../sql/quote/quote.ts';
export { reportQuoteContext } from '../sql/asking/join-quote-context.ts';
export {
  costOf,
  domainObject,
  leftOutWarnings,
  percentOfEpoch,
  shareOfBudget,
  quoteContextOf,
  type PublishedOffers,
  type QuoteContext,
  withCellLosses,
} from '../sql/asking/quote-context.ts';
export { checkCost, checkVaults, generalNotes, quoteOf, type ReportQuote } from '../sql/asking/quote.ts';
export type { ReportAnswer } from '../sql/asking/report-answer.ts';
export type { ReleasedTask, TaskRequest, TaskRunner } from '../sql/asking/runner.ts';
export { withPlanForText } from '../sql/foreign-answer.ts';
export { answerCsv, tableCsv, textField } from '../sql/output/csv.ts';
export { explainLines, explanationOf, manifestLines } from '../sql/output/explain.ts';
export { liftText } from '../sql/output/lift.ts';
export { withLifts } from '../sql/asking/lift/forecast.ts';
export { expectationsIn } from '../expected-figures.ts';
export { briefNotes, briefNotesOf, briefText } from '../sql/output/brief-notes.ts';
export { answerIn, messageIn, notesIn, rethrowIn, textsIn, type Tool } from '../sql/output/tools.ts';
export { clippingIn, clippingOfFit } from '../sql/output/closing-line.ts';
export { answerJson } from '../sql/output/json.ts';
export { taskNotes } from '../sql/output/notes.ts';
export { describePlan } from '@scs/planner';
export { unsampledNote } from '../sql/output/sampling.ts';
export type { PrintableAnswer, PrintableTable, PrintableTrial } from '../sql/output/printable-answer.ts';
export {
  describeLines,
  granularityText,
  KEY_USE,
  shownTable,
  sqlTypeOf,
  tableJson,
  tablesLines,
  type ShownTable,
} from '../sql/output/tables.ts';
export { figuresOf, isMarked, mayBeBiased, plainText, typeName, type ShownRow } from '../sql/output/values.ts';
export { cohortStarter } from '../sql/cohort-starter.ts';
export { JOIN_QUESTIONS, JOIN_STARTERS, joinStarter, starterAndDoubts, type JoinStarter } from '../sql/starters.ts';
export { answerOfTask, foundBoundsOnly, presentationOfTask, withPrinted } from '../sql/task-answer.ts';
export { catalogueOf } from '../verify/bundle.ts';
export { sketchPlan } from '../sql/asking/keys/search.ts';
export { hasMarks, markConfusable, markQuoted, MARKS_EXPLAINED } from '@scs/planner/marks';
export { marksFact } from '../review/page-marks.ts';
export { SqlPrinter } from '../review/sql-printer.ts';
export { inOneLine } from '../one-line.ts';
export { parameterText } from '../permissions/own-rules.ts';
export { withOwnColumns } from '../permissions/ruled-table.ts';
export { findingOf, findingOfKeys, withFinding } from '../sql/asking/preliminary.ts';
export {
  approvalOf,
  plannedForApproval,
  reviewRequest,
  useOfRows,
  type ReviewedRequest,
} from '../permissions/whole-plan.ts';
export { boundLines, CLIPPED_COLUMN, withLeadingClipped } from '../sql/output/bounds.ts';
export { showsClipped } from '@scs/statistics/answer';
export { FORMATS, printAnswer } from '../printing/print-answer.ts';
export { maxStarterEpsilon } from '../submit/starter-epsilon.ts';
export { accuracyOf, askOptions, boundsOption, option, percentOption, todayOption, whole } from '../text-options.ts';
export { chargesOf, microRhoOf } from '../sql/asking/sites/charge.ts';
export { sitesIn } from '../sql/asking/sites/context.ts';
export { holdsPart } from '../sql/parts-answer.ts';
export { placedReport, placementOf } from '../sql/asking/placed-report.ts';
export { withoutFactor } from '@scs/planner/formats';
export { faultNotesOfProof, saysWrong } from '../sql/wrong-answers.ts';
export { renewalIn, renewalOf } from '../permissions/renewal.ts';
export { addsToOf } from '../task/adds-to.ts';
