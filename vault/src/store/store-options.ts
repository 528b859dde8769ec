/** The options for opening a Vault's store, and the folders that follow from them. */
import { mkdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { Catalogue, OwnAttribute } from '@scs/protocol/catalogue';
import type { KeyChange, SubjectNaming } from '@scs/protocol/resources';
import type { JournalCopy } from '../journal/copy.ts';
import type { FolderCopy } from '../journal/folder-copy.ts';
import type { DatabaseOptions } from './database/database.ts';
import type { VaultIdentity } from './identity.ts';
import type { Predecessor } from './inheritance.ts';
import type { VaultKeys } from './keys.ts';
import type { RangeLimits, SnapshotFolders } from './snapshots/segment-writer.ts';
import type { DiskSpace } from './database/disk-space.ts';

export interface SizeBand {
  /** The manifest's `spec.sizeBand`. */
  readonly band: number;
  /** The most people in each of the group's bands. */
  readonly sizes: readonly number[];
}

export interface StoreOptions extends Pick<
  DatabaseOptions,
  'key' | 'file' | 'httpfs' | 'memoryLimitBytes' | 'threads' | 'onRead'
> {
  /** The Vault's `namespace/name`. */
  readonly vault: string;
  /** The account that produced the records whose file names no producer. */
  readonly enterprise?: string | undefined;
  readonly keyChanges?: readonly KeyChange[] | undefined;
  /** Identifies the Vault's group. Tests of the store alone omit it. */
  readonly genesisDigest?: string;
  /** The store's folder on the volume. */
  readonly folder: string;
  /** A memory-backed folder that holds a segment's plaintext while it is cut or merged. */
  readonly scratch: string;
  /** A folder that imports may read, besides `incoming` on the volume. */
  readonly importFolder?: string;
  /** The genesis catalogue. A Vault that has saved a later one starts with that instead. */
  readonly catalogue: Catalogue;
  readonly domains: readonly string[];
  /** The domains that the manifest declares to have no people. */
  readonly disclosed?: readonly string[];
  /** The manifest's local attributes whose values are stored (S3). */
  readonly attributes?: readonly Pick<OwnAttribute, 'domain' | 'local' | 'type'>[];
  /** The kind of the subjects' names. Without it they are codes. */
  readonly subjects?: SubjectNaming | undefined;
  /** Without it, imports take any number of people. */
  readonly sizeBand?: SizeBand;
  /** Opens the journal's copy outside the volume (B8). Without it, the journal is only local. */
  readonly journalCopy?: (keys: VaultKeys) => JournalCopy;
  /** Makes a new database that of a Vault which has lost its own (B8). */
  readonly identity?: VaultIdentity | undefined;
  /** The deleted Vault whose journal a new database takes over (B8). */
  readonly predecessor?: Predecessor | undefined;
  /** The operator declares the copy lost (B8). */
  readonly journalLost?: boolean;
  /**
   * The operator confirms that the volume is the latest, provided its journal ends at this entry
   * (B8).
   */
  readonly journalRebuildAt?: number | undefined;
  /** The copy's previous location. Its entries move to `journalCopy`. */
  readonly formerJournalCopy?: ((keys: VaultKeys) => FolderCopy) | undefined;
  /** Returns Unix time in milliseconds. */
  readonly now?: () => number;
  /** Measures the volume's free space. Tests override it. */
  readonly room?: () => Promise<DiskSpace>;
  readonly rangeLimits?: RangeLimits;
  /** Tests lower this, so that a few subjects take a reservation several steps. */
  readonly wordsPerStep?: number;
  /** Called with each step's name and duration. */
  readonly onDuration?: (step: string, ms: number) => void;
  /** Called when the database cannot be written until it is reopened. */
  readonly onBroken?: () => void;
  /** Called before and after each durable step. Crash tests kill the process there. */
  readonly onStep?: (step: string) => void;
}

export type StoreFolders = SnapshotFolders & { readonly incoming: string; readonly documents: string };

/** Creates the store's folders, and empties its scratch folder. */
export const prepareFolders = async (options: StoreOptions): Promise<StoreFolders> => {
  const folders = {
    scratch: join(options.scratch, 'scs-vault'),
    sealed: join(options.folder, 'snapshots'),
    incoming: join(options.folder, 'incoming'),
    documents: join(options.folder, 'documents'),
  };
  await rm(folders.scratch, { recursive: true, force: true });
  for (const folder of Object.values(folders)) await mkdir(folder, { recursive: true, mode: 0o700 });
  return folders;
};
