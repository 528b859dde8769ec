/** The part of an import that needs no store: it reads a file with DuckDB and checks its cells. */
export { changeLogNotes } from './cells/change-log.ts';
export { FILTERED_ROWS, formerColumn, originalColumn } from './cells/checked.ts';
export { deletedSql, keptRows } from './cells/inputs.ts';
export { asText } from './columns.ts';
export { NOT_COMPUTED, withComputed } from './computed/columns.ts';
export { inputsOfComputed, normalForm, parseExpression } from './computed/syntax.ts';
export { legibleDecisions, ROWS_PER_TURN, unlessRefused, type LegibleDecision } from './consents/legible-decisions.ts';
export { consentStaging, type ConsentReading } from './consents/consent-staging.ts';
export { localOffsets } from './consents/local-time.ts';
export { SQL_TYPES, sqlType, type RecordColumn } from './database/column-types.ts';
export type { SqlCell } from './database/columns.ts';
export { sqlOn, type Row, type Sql, type Values } from './database/sql.ts';
export { storageFullError, StoreError } from './database/store-error.ts';
export { findingOf } from './findings.ts';
export {
  dataFiles,
  isLeftover,
  loggedTableIn,
  hasEndingOf,
  isMarker,
  mayBeData,
  mayBeTable,
  sortedFiles,
} from './folders/folder.ts';
export { listFilesRecursively } from './folders/list-files.ts';
export { MAX_LOG_BYTES, parseLog, unpackedText } from './folders/log-text.ts';
export { KEY_SEPARATOR, keyTextSql } from './links/key-text.ts';
export {
  assertMatchLimits,
  assertUniqueKey,
  fieldsSql,
  linksToSql,
  mostMatchesSql,
  withLinkedSql,
  withOwnersSql,
} from './links/link-sql.ts';
export {
  declaredSteps,
  distinctSteps,
  ROW,
  withRowNumbersSql,
  writeLinkedFile,
  type NumberedRows,
} from './links/row-numbers.ts';
export { MAX_REPORTED_ATTRIBUTES, type LocalCount } from './local-counts.ts';
export { isPlainPhoneSql, needsNormalizingSql, normalizeNameSql } from './name-sql.ts';
export { distinctCells, type DistinctCells } from './preview/distinct-cells.ts';
export { dryRunConsents, dryRunRecords, recordsSql, type DryRun, type RecordCheck } from './preview/dry-run.ts';
export { proposeMapping } from './preview/proposal.ts';
export { Sample, withSettings, type Profiled } from './preview/sample.ts';
export type { SourceColumn, SourceFile } from './preview/sample-sql.ts';
export { findRepeats, repeatedKeys, type ChangeRule } from './rows/repeated-keys.ts';
export { exportNotes, withExportNotes } from './rows/export-notes.ts';
export { partialKeyNotes } from './rows/merged-people.ts';
export { MIN_PAIRS, nameFormNotes } from './rows/name-forms.ts';
export { COMPARED_NAMES, mayHaveCrowd, stagedCrowdNotes } from './rows/placeholders.ts';
export { heaviestNotes, roundHeaviest, weighedIn, weightsIn, type Weighed, type Weight } from './rows/heaviest.ts';
export { isTooLongSql } from './rows/long-texts.ts';
export { rowLimitNotes } from './rows/row-limit.ts';
export { secondRowIn } from './rows/second-row.ts';
export { attributesOf, columnOf, keyPartsOf, namesPeople, stagedRowsSql, wholeKeySql } from './rows/staged-rows.ts';
export { stage, type StagedFile, type StagingRules, type UnmatchedCount } from './stage.ts';
export {
  damaged,
  firstRows,
  openTable,
  withFormatErrors,
  withTable,
  type FileTable,
  type ImportFile,
  type OpenTable,
  type FileCopy,
  type TableHost,
  type TableRequest,
} from './table.ts';
export { strptimeSql } from './times.ts';
export { unstage } from './unstage.ts';
