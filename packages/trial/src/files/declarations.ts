/** The keys and types that a database declares for a table. They take precedence over guesses. */
import type { Client } from 'pg';
import type { FileColumn, MappingPreset } from '@scs/ingest';
import type { Mapping, PostgresSource } from '@scs/protocol/resources';

export interface ForeignKey {
  /** Columns go by their headings, and tables by their names in the trial. */
  readonly columns: readonly string[];
  readonly table: string;
  readonly to: readonly string[];
}
export interface TableCopy {
  /** The Parquet file with the rows. */
  readonly path: string;
  readonly columns: ReadonlyMap<string, Pick<FileColumn, 'declared' | 'problem'>>;
  /** Under these settings an import keeps the database's meaning. */
  readonly settings: MappingPreset;
}
/** A table by its name in the database, and by that in the trial. */
export interface RelationName {
  readonly schema: string;
  readonly relname: string;
  /** Whether the search path finds it by its name alone. */
  readonly isVisible: boolean;
  /** Whether it stands for a parent without its children, as after ONLY. */
  readonly isOnly?: boolean;
  /** The name in the trial. It is empty if the URL has not chosen the table. */
  readonly name: string;
  /** The columns that the role may read. */
  readonly columns: readonly string[];
}
export interface DatabaseSession {
  /** It includes the tables that are not read. */
  readonly relations: readonly RelationName[];
  readonly timeZone: string;
  /** Reads in the snapshot of the copies. */
  readonly read: <T>(reader: (client: Client) => Promise<T>) => Promise<T>;
}
export interface DatabaseTable {
  readonly relation: RelationName;
  readonly session: DatabaseSession;
  readonly primaryKey: readonly string[];
  readonly foreignKeys: readonly ForeignKey[];
  /** The keys to which other tables refer, the commonest first. */
  readonly referredKeys: readonly (readonly string[])[];
  /** The `table.column` at which each key column's chain of foreign keys ends. */
  readonly origins: ReadonlyMap<string, string>;
  /** A Vault reads the same rows by this source. */
  readonly source: PostgresSource;
  /** Copies the table's rows, or a query's, to a file. Throws ImportError and ScsError. */
  readonly copy: (query?: string) => Promise<TableCopy>;
}
/** How a stored table came from a database. */
export interface Origin {
  readonly database: DatabaseTable;
  /** The columns and the number of rows of its copy. */
  readonly columns: readonly FileColumn[];
  readonly rows: bigint | undefined;
  readonly mapping: Mapping;
  /** The part of the mapping that was not inferred. */
  readonly given: MappingPreset;
}
