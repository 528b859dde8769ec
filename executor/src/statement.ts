/**
 * Building blocks of SQL statements. Column names are quoted, and every value is a parameter (X3).
 */

/** Maps each column of the snapshot to its DuckDB type. */
export type Columns = ReadonlyMap<string, string>;
export type SqlParameter = string | readonly string[];
export interface SqlStatement {
  readonly sql: string;
  readonly parameters: readonly SqlParameter[];
}

/** Collects parameters and returns their placeholders. */
export class SqlParameters {
  readonly list: SqlParameter[] = [];
  add(parameter: SqlParameter): string {
    this.list.push(parameter);
    return `$${this.list.length}`;
  }
}
