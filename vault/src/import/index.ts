/** The part of an import that needs no Vault: it reads a file and checks its cells. */
export { quoteIdentifier, quoteLiteral } from '../store/database/quoting.ts';
export { sqlOn, type Sql } from '../store/database/sql.ts';
export { sqlType } from '../store/database/column-types.ts';
export { assertMatchLimits, assertUniqueKey, mostMatchesSql, withOwnersSql } from '../store/links/link-sql.ts';
export { declaredSteps, distinctSteps, ROW, withRowNumbersSql, writeLinkedFile } from '../store/links/row-numbers.ts';
export { unstage } from '../store/staged.ts';
export { asText } from './columns.ts';
export { secondRowIn } from './delivery/second-row.ts';
export { stagedRowsSql } from './delivery/staged-rows.ts';
export { repeatedKeys } from './delivery/repeated-keys.ts';
export { dryRunConsents, dryRunRecords, recordsSql, type DryRun, type RecordCheck } from './preview/dry-run.ts';
export { proposeMapping } from './preview/proposal.ts';
export { Sample, withSettings, type Profiled, type SourceColumn, type SourceFile } from './preview/sample.ts';
export { isLeftover, loggedTableIn, sortedFiles } from './readers/folder.ts';
export { listFilesRecursively } from './readers/list-files.ts';
export { changeLogNotes } from './cells/change-log.ts';
export { deletedSql, keptRows } from './cells/inputs.ts';
export { stage, type StagedFile, type StagingRules } from './staging.ts';
export {
  firstRows,
  openTable,
  withFormatErrors,
  type FileTable,
  type OpenTable,
  type TableHost,
  type TableRequest,
} from './table.ts';
export { rowLimitNotes } from './delivery/row-limit.ts';
export { NOT_COMPUTED, withComputed } from './computed/columns.ts';
export { inputsOfComputed } from './computed/syntax.ts';
