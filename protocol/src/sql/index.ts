/**
 * The typed plan of a SQL report: its schema, its checks, and the layout and noise of its output.
 */
export { deviationAt, readAnswers, readCapped, type Estimate, type StatementAnswer } from './answer.ts';
export { checkBudget, checkPlan, checkRowsPlan } from './check/plan.ts';
export {
  compareTexts,
  constantNumber,
  DAY_MICROS,
  DECIMAL_DIGITS,
  DECIMAL_ONE,
  formatDay,
  formatTimestamp,
  MAX_DAY,
  MAX_MAGNITUDE,
  MAX_TIMESTAMP,
  MIN_DAY,
  MIN_TIMESTAMP,
  monthsBetween,
  parseDay,
  parseDecimal,
  parseTimestamp,
} from './constants.ts';
export { costProblem, priceFactorOf } from './cost/expensive-plans.ts';
export {
  decodeReportPlan,
  decodeSignedPlan,
  decodeSqlPlan,
  encodeSqlPlan,
  type ReportPlan,
  type SignedPlan,
} from './encoding.ts';
export { resolveJoin } from './join/check.ts';
export { checkCircuitSize, circuitOf, type Circuit } from './join/circuit.ts';
export type { Gate } from './join/gates.ts';
export {
  isJoin,
  JoinerRelation,
  JoinPlan,
  MAX_CARRIED_GROUPS,
  MAX_JOINED_VAULTS,
  ResolvedJoin,
  SidePlan,
  type JoinMember,
} from './join/plan.ts';
export { rowLayout, sidePlan, UNREVISED_LIMITS, type RowField } from './join/row.ts';
export {
  binCount,
  cellCount,
  clippedCounts,
  isSigned,
  MAX_SQL_OUTPUT_VALUES,
  outputSize,
  outputVectors,
  type OutputVector,
} from './layout.ts';
export {
  FINGERPRINT_BYTES,
  fingerprintOf,
  isKeyBits,
  lengthInFingerprint,
  runsOf,
  searchesKeys,
  type KeyBits,
} from './key-search.ts';
export { CLEAR_SUM_DEVIATIONS, noisedVectors, suppressCells, unitsOf } from './mechanism.ts';
export { isTied, noiseFactor, replacementFactor } from './join/sensitivity.ts';
export {
  givesFreeText,
  isRealFunction,
  isTextFunction,
  resultType,
  type FunctionName,
  type RealFunction,
  type TextFunction,
} from './functions.ts';
export {
  canSeek,
  floatingPlaces,
  MAX_FLOATING_PLACES,
  MAX_SOUGHT_CHARACTERS,
  MAX_TEXT_CHARACTERS,
  patternParts,
  prefixOf,
  UNNAMED_TEXT,
  type PatternPart,
} from './free-text.ts';
export {
  Constant,
  dateParts,
  Expression,
  MAX_LIST_LENGTH,
  MIRRORED,
  periods,
  type DatePart,
  type Period,
} from './plan-expressions.ts';
export {
  Aggregate,
  Contribution,
  Dimension,
  MAX_DIMENSIONS,
  MAX_EDGES,
  MAX_EXPRESSION_DEPTH,
  MAX_EXPRESSION_NODES,
  MAX_RELATION_DEPTH,
  MAX_SQL_TEXT_LENGTH,
  MAX_STATEMENTS,
  MAX_PRODUCT_LIMIT,
  MAX_SUBJECT_PAIRS,
  MAX_SUMS,
  MAX_TABLES,
  MAX_WEIGHT,
  MAX_WINDOW_OFFSET,
  NormsStatement,
  Relation,
  SqlPlan,
  Statement,
  Sum,
  SumsStatement,
  WindowFunction,
} from './plan.ts';
export { digestField, scannedColumns, TABLE_COLUMN, tablesIn } from './plan-tables.ts';
export { PlanError, type PlanPath, type PlanProblemCode } from './problem.ts';
export { givesRows, MAX_ROW_COLUMNS, RowsPlan } from './rows-plan.ts';
export { ColumnSource, ResolvedSql, withSources } from './sources.ts';
export { linkedColumn, linkedField, linkedName, waysFrom, withLinkedColumns, type Step } from './linked-columns.ts';
export { LinkPath, LinkStep, tableOf, tablesOf, type Table, type TableColumn, type TableLink } from './tables.ts';
export { caseParts, commonType, isNumber, isTime, type ColumnType, type ValueType } from './types.ts';
export {
  hopFiles,
  linkedFiles,
  ROW_FIELD,
  rowField,
  valueFile,
  type LinkedFile,
  type LinkedSize,
} from './links/row-numbers.ts';
