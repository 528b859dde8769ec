/**
 * The contract between `importOnce` and the loaders of records and consents. A request says how to
 * stage a file and how to load it. The loader gets an `ImportStep`, and returns what it `Loaded`.
 */
import type { ImportNote } from '@scs/ingest';
import type { FileTable, ImportFile, StagedFile, StagingRules } from '@scs/ingest/staging';
import type { Sql } from '../../store/database/database.ts';
import type { Supersedes } from '../../store/imports/lost-imports.ts';
import type { ImportShape } from '../../store/imports/shapes.ts';
import type { SeenFile } from '../../store/subjects/erasures.ts';
import type { Days } from '../report.ts';
import type { Delivery, ImportResult, Origin, Progress } from './delivery.ts';

export interface ImportStep {
  readonly sql: Sql;
  /** The ID of this import's report. */
  readonly id: bigint;
  /** The last account before this import. */
  readonly lastAccount: bigint;
  /** The table and the digest by which the Vault recognizes this file. */
  readonly seen: SeenFile;
  readonly staged: StagedFile;
  /** The Vault's secret key for hashing subjects' names and records' keys. */
  readonly subjectKey: string;
  readonly progress: Progress;
}
export interface Loaded extends Omit<ImportResult, 'fresh' | 'notes'> {
  readonly notes: readonly ImportNote[];
  /** Returns the notes that need the twins of the file's people, which are found after the journal has their accounts. */
  readonly laterNotes?: () => Promise<readonly ImportNote[]>;
  /** The contents of the journal entries, in order. There is at least one. */
  readonly journaled: readonly object[] | AsyncIterable<object>;
  /** The name of the source that the records count for, if it is not the request's. */
  readonly source?: string | undefined;
  /** The span of days whose records the file replaced. */
  readonly days?: Days | undefined;
}
export interface ImportRequest extends Pick<Delivery, 'commit' | 'alongside' | 'notes'> {
  readonly kind: 'records' | 'consents';
  readonly domain: string;
  readonly file: ImportFile;
  readonly name: string;
  readonly origin?: Origin | undefined;
  /** The source whose records a command replaces (`--as-source`). */
  readonly asSource?: string | undefined;
  readonly rules: StagingRules;
  /** Options that affect the file's meaning. With other options, it is a different import. */
  readonly readAs?: string | undefined;
  /** The digest of a mapping of records. Unlike `readAs`, it is not part of the file's identity. */
  readonly reading?: string;
  /** The file replaces or deletes records, so it matters what was imported after it. */
  readonly corrects?: boolean;
  /** The earlier imports that a restored Vault need not await once it has this one. */
  readonly supersedes?: Supersedes | undefined;
  /** Receives the lines that quote values of the file. */
  readonly tellOwner?: Progress | undefined;
  /** Goes as far as the gate, and then rolls back. */
  readonly isRehearsal?: boolean | undefined;
  readonly stage: (sql: Sql, table: FileTable) => Promise<StagedFile>;
  readonly shapeOf?: (staged: StagedFile) => ImportShape;
  readonly load: (step: ImportStep) => Promise<Loaded>;
  /** Stores the part of a refused file that must not wait for a corrected one. */
  readonly loadRefused?: (step: ImportStep) => Promise<Loaded>;
}
