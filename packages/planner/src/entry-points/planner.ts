/** Plans SQL against a catalogue: reports, audiences and fits. */
export { hasFewNumbers, lastOfEachFactor, measurableSums, withLossesOf } from '../assemble/cell-losses.ts';
export { minusText, WIDE_RANGE } from '../algebra/declared-ranges.ts';
export { assuming, valuesOf, type Facts } from '../algebra/facts.ts';
export { conjunctsOf } from '../algebra/product.ts';
export { hasOneRowPerSubject, scan, type PersonRelation, type RelationTree } from '../algebra/relation.ts';
export { relationsIn } from '../algebra/tables-read.ts';
export { endOfPeriod, pointsOf, startOfPeriod, toConstant, toPoint, type Point } from '../algebra/value-set.ts';
export { column, columnsIn, decimalText, isNumber, keyOf, operandsOf } from '../algebra/value.ts';
export {
  assemble,
  statementKey,
  statementPlan,
  sumKey,
  sumPlan,
  type DraftStatement,
  type Over,
} from '../assemble/assemble.ts';
export { checkAggregates, resolvedPlan, sentencesOf } from '../assemble/check-plan.ts';
export {
  searchesOf,
  searchKeyOf,
  foundKeysOf,
  searchStatement,
  withKeys,
  withKeysOf,
  type KeySearch,
} from '../assemble/key-searches.ts';
export { planMismatch, reportBehind } from '../assemble/plan-mismatch.ts';
export {
  distinctAggregates,
  hasKnownBound,
  isMeasured,
  overOf,
  sizedAs,
  sumsStatement,
  withCentredParts,
} from '../assemble/sums-statements.ts';
export { withDeclaredMeaning } from '../bind/declared/statement.ts';
export { withPlainIdentifier } from '../bind/identifier-spellings.ts';
export { identifierIn } from '../bind/join-identifier.ts';
export { choosePlan, formsOf } from '../choose-plan.ts';
export { findTable } from '../find-table.ts';
export { named } from '../fit/columns.ts';
export { columnsUsed } from '../fit/formula-columns.ts';
export { parseFormula } from '../fit/formula.ts';
export { withNewestMethod } from '../fit/method.ts';
export { checkDistinct, fitOfRows, fitSpecOf, modelColumns, planFit, type PlannedFit } from '../fit/plan-fit.ts';
export {
  isOfPlainSums,
  nextToAsk,
  preliminariesOf,
  type Measure,
  type OutputColumn,
  type PlannedStatement,
  type PreliminaryQuestion,
  type PrivateAggregate,
  type PrivateSum,
  type Report,
  type ReportJoin,
} from '../model.ts';
export { findingsIn, hasFindings, textWithFinding, withoutFindings, type Finding } from '../parse/findings.ts';
export { equivalentOf } from '../parse/other-dialects.ts';
export { isComment, parseStatements } from '../parse/parse.ts';
export { textWithPlacement, type Placement } from '../parse/placement.ts';
export { signedText } from '../parse/signed-text.ts';
export { todayOf } from '../parse/today.ts';
export { onlyNames, takeChoices, withChoices, type TableChoices } from '../parse/vault-choice.ts';
export { planAudience, type PlannedAudience } from '../plan-audience.ts';
export { asksEachSite, partBehind, pooledPart, sitePart } from '../report-parts.ts';
export { checkLimits } from '../check-limits.ts';
export { planReport } from '../plan-report.ts';
export { capOf, type Cap } from '../algebra/caps.ts';
export { collectingFaults, KNOWN_FAULTS, type KnownFault } from '../known-faults.ts';
export { limitsAdvice } from '../limits-advice.ts';
export { planRows, type MeasuredLimits, type PlannedRows, type RowColumn } from '../plan-rows.ts';
export { describePlan } from '../plan-text.ts';
export { Refusal, SqlError, withinLimit, type LookupRows, type RefusalCode, type SqlSource } from '../refusal.ts';
export { COARSE_BINS, coarseEdges } from '../split/percentile-grid.ts';
export { DEFAULT_EVENTS } from '../split/federated/partial-aggregate.ts';
export { withConditions, withTableNames } from '../table-conditions.ts';
export { OLDEST_PLANNER, PLANNER_VERSION, plannersFrom, plansWith } from '../version.ts';
export { textWithScores } from '../parse/score-text.ts';
export { fitsOnePlan } from '../assemble/check-plan.ts';
export { unrevisedFaults } from '../split/federated/unrevised-faults.ts';
export { isRowPart, withoutRowParts } from '../assemble/row-parts.ts';
