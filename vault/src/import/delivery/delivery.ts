/** The description of one file that is delivered, and of what its import did. */
import type { Source } from '@scs/protocol/resources';
import type { Finding, ImportNote, Progress } from '@scs/ingest';
import type { UnmatchedCount } from '@scs/ingest/staging';
import type { Sql } from '../../store/database/database.ts';

export type { Progress };

export interface Delivery {
  /** The file's display name, including its folders. */
  readonly name?: string | undefined;
  /**
   * Equal content with another `version` is a new import, as when a table reverts to an old state.
   */
  readonly version?: string | undefined;
  /** Changes whenever a source's file is written. */
  readonly etag?: string | undefined;
  /** The file is all that its source holds, and replaces what the source delivered before. */
  readonly whole?: boolean | undefined;
  /** The order of the rows means nothing, as in a table of a lake or a database. */
  readonly isUnordered?: boolean | undefined;
  /** The rows are new in their table, so none of them was read before. */
  readonly isAppended?: boolean | undefined;
  /** The file has all rows of a table, whether or not it replaces anything. */
  readonly isComplete?: boolean | undefined;
  /** Another read has just brought the source's new rows, so these have probably come before. */
  readonly isRepeated?: boolean | undefined;
  /** The operator has confirmed that the read may remove most of the source's records. */
  readonly isConfirmed?: boolean | undefined;
  /** A reason to distrust the read. It may then remove no more records than it brings. */
  readonly doubt?: string | undefined;
  /** The reader's notes, for the import's report. */
  readonly notes?: readonly ImportNote[] | undefined;
  /** The names of all files of the source. Those in this file's folder may be its other parts. */
  readonly alongside?: readonly string[] | undefined;
  /** Runs in the import's transaction, even if the file is known. */
  readonly commit?: ((sql: Sql) => Promise<void>) | undefined;
}
/** The source of a file that the manifest names. A file that a command brings has none. */
export interface Origin {
  readonly name: string;
  readonly path?: string | undefined;
}
export const sourceNameOf = ({ name, path }: Partial<Pick<Source, 'name' | 'path'>>): string => name ?? path ?? '';

/**
 * Names one read of a table, as in "sales at version 7". Keep this form: reports store these names,
 * and nothing else distinguishes a table's read from a file.
 */
export const tableReadName = (source: string, at: number | Date): string =>
  `${source} at ${at instanceof Date ? `${at.toISOString().slice(0, 19)}Z` : `version ${at}`}`;
export const isTableReadName = (name: string, source: string): boolean =>
  name.startsWith(source) && /^ at (version \d+|[\dT:-]+Z)$/.test(name.slice(source.length));

export interface ImportResult {
  /** False if this content was already imported, so nothing changed. */
  readonly fresh: boolean;
  /** The file was passed over, because its import with this mapping was taken back. */
  readonly takenBack?: true;
  /** The number of stored rows. */
  readonly rows: bigint;
  /** The number of rows skipped as duplicates. */
  readonly duplicates: bigint;
  /** The number of records that gave way to a correction, or to their period's delivery. */
  readonly replaced: bigint;
  /** The number of records that rows of the file deleted. */
  readonly deleted: bigint;
  readonly unmatched: readonly UnmatchedCount[];
  /** The texts of the import's notes, as its report keeps them. */
  readonly notes: readonly string[];
  /** Says, without counts, that a later file may be refused. */
  readonly warning?: string;
  /** They quote the file, so only its owner may see them. */
  readonly findings?: readonly Finding[];
}

export const NOTHING: ImportResult = {
  fresh: false,
  rows: 0n,
  duplicates: 0n,
  replaced: 0n,
  deleted: 0n,
  unmatched: [],
  notes: [],
};
