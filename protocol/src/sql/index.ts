/**
 * The typed plan of a SQL report: its schema, its checks, and the layout and noise of its output.
 */
export { readAnswers, readCapped, type Estimate, type StatementAnswer } from './answer.ts';
export { checkBudget, checkPlan, checkRowsPlan } from './check.ts';
export * from './constants.ts';
export { costProblem, priceFactorOf } from './cost/expensive-plans.ts';
export * from './encoding.ts';
export * from './join/check.ts';
export { circuitOf, type Circuit } from './join/circuit.ts';
export type { Gate } from './join/gates.ts';
export * from './join/plan.ts';
export { rowLayout, sidePlan, type RowField } from './join/row.ts';
export * from './layout.ts';
export * from './key-search.ts';
export { noisedVectors, replacementFactor, suppressCells, unitsOf } from './mechanism.ts';
export * from './free-text.ts';
export * from './plan-expressions.ts';
export * from './plan.ts';
export { scannedColumns, TABLE_COLUMN, tablesIn } from './plan-tables.ts';
export { PlanError, type PlanPath, type PlanProblemCode } from './problem.ts';
export { givesRows, MAX_ROW_COLUMNS, RowsPlan } from './rows-plan.ts';
export { ColumnSource, ResolvedSql, withSources } from './sources.ts';
export { linkedColumn, linkedField, linkedName, withLinkedColumns } from './linked-columns.ts';
export { LinkPath, tableOf, tablesOf, type Table, type TableColumn, type TableLink } from './tables.ts';
export { caseParts, commonType, isTime, resultType } from './types.ts';
