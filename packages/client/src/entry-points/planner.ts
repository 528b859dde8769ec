/** Plans SQL against a catalogue. It needs no cluster. */
export { findTable } from '../sql/find-table.ts';
export { lookupOfTexts, lookupsOfObjects } from '../sql/lookup-rows.ts';
export { withConditions } from '../sql/table-conditions.ts';
export { overOf, sumsStatement } from '../sql/planner/assemble/sums-statements.ts';
export { assemble } from '../sql/planner/assemble/assemble.ts';
export { planMismatch } from '../sql/planner/assemble/plan-mismatch.ts';
export {
  nextToAsk,
  preliminariesOf,
  type PlannedStatement,
  type PrivateAggregate,
  type Report,
} from '../sql/planner/model.ts';
export { equivalentOf } from '../sql/planner/parse/other-dialects.ts';
export { todayOf } from '../sql/planner/parse/today.ts';
export { takeChoices, withChoices, type TableChoices } from '../sql/planner/parse/vault-choice.ts';
export { planAudience, type PlannedAudience } from '../sql/planner/plan-audience.ts';
export { planReport } from '../sql/planner/plan-report.ts';
export { Refusal, SqlError, type LookupRows, type RefusalCode, type SqlSource } from '../sql/planner/refusal.ts';
export { OTHER_KEY } from '../sql/found-keys.ts';
export { searchesOf, withKeys, withKeysOf } from '../sql/planner/assemble/key-searches.ts';
export { findingsIn, withoutFindings } from '../sql/planner/parse/findings.ts';
export { planRows } from '../sql/planner/plan-rows.ts';
