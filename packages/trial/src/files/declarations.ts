/** A database's own statements about a table. They come before any guess. */
import type { PostgresSource } from '@scs/protocol/resources';

export interface ForeignKey {
  /** Columns go by their headings, and tables by their names in the trial. */
  readonly columns: readonly string[];
  readonly table: string;
  readonly to: readonly string[];
}
export interface DatabaseTable {
  readonly primaryKey: readonly string[];
  readonly foreignKeys: readonly ForeignKey[];
  /** The keys to which other tables refer, the commonest first. */
  readonly referredKeys: readonly (readonly string[])[];
  /** The `table.column` at which each key column's chain of foreign keys ends. */
  readonly origins: ReadonlyMap<string, string>;
  /** A Vault reads the same rows by this source. */
  readonly source: PostgresSource;
  /** Returns the path of a Parquet file with the rows. Throws ImportError and ScsError. */
  readonly copy: (query?: string) => Promise<string>;
}
