/** The port through which a trial gets its tables and Vaults: from files, or as dummy data. */
import type { Catalogue } from '@scs/protocol/catalogue';
import type { Report } from '@scs/client/planner';
import type { LocalSnapshot } from '@scs/executor';
import type { Origin } from './files/declarations.ts';

export interface TrialVault {
  /** The enterprise and the name, such as north/main. */
  readonly vault: string;
  readonly tables: readonly string[];
  readonly people: number;
  readonly labels?: readonly string[] | undefined;
}

export type TrialSnapshot = Pick<LocalSnapshot, 'run' | 'unboundedSums' | 'peopleByKey'>;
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
  /** The tables that a statement may call by any name. */
  readonly unnamed: readonly string[];
  /** No table takes one of these names, because each means something that was not loaded. */
  readonly reserved?: readonly string[];
  /** The names of all tables that each Vault was given, loaded or not. */
  readonly sites?: ReadonlyMap<string, readonly string[]>;
  /** Dummy data has none until it is asked. */
  readonly stored?: readonly StoredTable[];
  /** Sentences on what the files have and the catalogue lacks. */
  readonly beyondCatalogue?: readonly string[];
  /** Dummy data has Vaults only for a report. */
  vaults(report?: Report): readonly TrialVault[];
  withSnapshots<T>(
    report: Report,
    use: (snapshots: Snapshots, stored: readonly StoredTable[]) => Promise<T>,
  ): Promise<T>;
}
