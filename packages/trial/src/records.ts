/**
 * The interface through which a trial gets its tables and Vaults. A trial answers questions on this
 * machine, from the user's files or from dummy data. Dummy data is made up to suit each report,
 * which is a planned text of SQL statements.
 */
import type { Message } from '@scs/protocol/core';
import type { Catalogue } from '@scs/protocol/catalogue';
import type { OutsideColumns } from '@scs/protocol/resources';
import type { Report } from '@scs/client/planner';
import type { LocalSnapshot } from '@scs/executor';
import type { Origin } from './files/declarations.ts';

export interface TrialVault {
  /** The enterprise and the name, such as north/main. */
  readonly vault: string;
  readonly tables: readonly string[];
  readonly people: number;
  readonly labels?: readonly string[] | undefined;
  /** The columns that its mappings clamp or drop, in the order of `tables`. */
  readonly outside?: readonly (OutsideColumns | undefined)[] | undefined;
}

export type TrialSnapshot = Pick<LocalSnapshot, 'run' | 'unboundedSums' | 'peopleByKey' | 'featureRows'>;
/** The snapshot of each Vault, by its name. */
export type Snapshots = ReadonlyMap<string, TrialSnapshot>;

/** A Vault's rows of one table, in a Parquet file with `subject` and the canonical attributes. */
export interface StoredTable extends Pick<TrialVault, 'vault' | 'labels'> {
  readonly table: string;
  readonly path: string;
  readonly origin?: Origin | undefined;
}

export interface TrialRecords extends Disposable {
  readonly catalogue: Catalogue;
  readonly isDummy: boolean;
  /** Whether the tables were inferred from the files, and so are named after them. */
  readonly isInferred?: boolean;
  /** The tables that a statement may call by any name. */
  readonly unnamed: readonly string[];
  /**
   * A statement can't give these names to an `unnamed` table. They mean data that is not loaded.
   */
  readonly reserved?: readonly string[];
  /** The names of all tables that each Vault was given, loaded or not. */
  readonly sites?: ReadonlyMap<string, readonly string[]>;
  /** The tables' files. Absent for dummy data, whose files exist only during `withSnapshots`. */
  readonly stored?: readonly StoredTable[];
  /** Sentences on what the files have and the catalogue lacks. */
  readonly beyondCatalogue?: readonly string[];
  /** Says how to name the identifier in the files that seem to have it under another heading. */
  readonly otherHeadings?: (statement: string) => readonly Message[];
  /** Dummy data has Vaults only for a report. */
  vaults(report?: Report): readonly TrialVault[];
  /** Runs `use` while each Vault's snapshot is open: its records, ready for running plans. */
  withSnapshots<T>(
    report: Report,
    use: (snapshots: Snapshots, stored: readonly StoredTable[]) => Promise<T>,
  ): Promise<T>;
}
