/** The interface behind which sources of all kinds stand. */
import { createHash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { BucketPlace, Source } from '@scs/protocol/resources';
import { ImportError } from '@scs/ingest';
import { errorCode } from '@scs/runtime';
import type { Bucket } from '@scs/runtime/cloud';
import type { ImportFile } from '@scs/ingest/staging';
import type { VaultStore } from '../../store/vault-store.ts';
import type { Delivery, ImportResult, Progress } from '../import.ts';

export interface SourceLocations {
  /** The import volume's folder. */
  readonly folder: string | undefined;
  readonly bucket: (place: BucketPlace) => Bucket;
  /** The folder of DuckDB's extensions. Databases and tables need it. */
  readonly extensions?: string | undefined;
  /** The folder with the entries of the sources' Secrets, named as `SECRET.password`. */
  readonly secrets?: string | undefined;
  /** The memory that a copy from a database or table may use. */
  readonly copyMemoryBytes?: number | undefined;
}

/** One read of one source. */
export interface Reading {
  readonly store: VaultStore;
  readonly source: Source;
  readonly places: SourceLocations;
  /** The manifest's other sources, which may read other files of the same folder. */
  readonly others: readonly Source[];
  readonly signal: AbortSignal;
  readonly now: () => number;
  /**
   * The records' domain, or a name for the way in which consents are read. Marks hold within it.
   */
  readonly scope: string;
  /** The read takes all rows of a database or table, wherever the last one ended. */
  readonly isComparing: boolean;
  /** The operator has confirmed that the read may remove most of the source's records. */
  readonly isConfirmed: boolean;
  /** A read of the source, as the manifest has it now, has succeeded before. */
  readonly wasRead: boolean;
  /** This is the daily read of consents that have no schedule. */
  readonly isDaily?: boolean;
  /** Runs `work` with a name before its progress lines and errors. */
  readonly named: <T>(name: string, work: (say: Progress) => Promise<T>) => Promise<T | undefined>;
  /** Imports a file in one transaction. */
  readonly deliver: (file: ImportFile, say: Progress, delivery: Delivery) => Promise<ImportResult>;
}

export class ReplicaBehind extends ImportError {
  /** The replica has everything that its primary had committed by this time, if that is known. */
  readonly completeUntil: number | undefined;

  constructor(message: string, completeUntil?: number) {
    super('SourceUnavailable', message);
    this.completeUntil = completeUntil;
  }
}
export interface ReadOutcome {
  /** The read did not compare all rows with the records, and one that `isComparing` could. */
  readonly isPartial: boolean;
  /** A difference between source and records that the read found, and did not repair. */
  readonly differs?: string | undefined;
  /** For consents: the read has delivered what it found, but its server may lack newer rows. */
  readonly behind?: ReplicaBehind | undefined;
}
/**
 * Finds what is new in a source and delivers it as files. Throws ImportError and CloudError. After
 * any failure, the next read goes on where the last delivery ended.
 */
export type SourceReader = (reading: Reading) => Promise<ReadOutcome | undefined>;

export const secretPath = ({ secrets = '/' }: SourceLocations, secret: string, entry: string): string =>
  join(secrets, `${secret}.${entry}`);
/** Returns an entry of a source's Secret without its last line break, if it is there. */
export const secretEntry = (places: SourceLocations, secret: string, entry: string): Promise<string | undefined> =>
  readFile(secretPath(places, secret, entry), 'utf8').then(
    (text) => text.replace(/\r?\n$/, ''),
    (error: unknown) => {
      const code = errorCode(error);
      if (code === 'ENOENT') return undefined;
      throw new ImportError('SourceUnavailable', `entry ${entry} of Secret ${secret} can't be read (${code})`);
    },
  );

export const digestOf = (value: unknown): string => createHash('sha256').update(JSON.stringify(value)).digest('hex');
