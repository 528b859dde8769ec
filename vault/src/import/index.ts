/** The part of an import that needs no Vault: it reads a file and checks its cells. */
export { quoteIdentifier, quoteLiteral, sqlOn, type Sql } from '../store/database/database.ts';
export { withStatementCallback } from '../store/database/sql.ts';
export { sqlType } from '../store/database/schema.ts';
export { assertUniqueKey, withLinkedSql, withOwnersSql } from '../store/links/link-sql.ts';
export { secondRowIn } from './delivery/one-row.ts';
export { stage } from './staging.ts';
export {
  firstRows,
  openTable,
  withFormatErrors,
  type FileTable,
  type OpenTable,
  type TableColumn,
  type TableHost,
} from './table.ts';
