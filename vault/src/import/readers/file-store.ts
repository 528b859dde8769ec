/** The port to where a source's files lie: the import volume or a bucket. */
import type { Source } from '@scs/protocol/resources';
import type { FilePlace } from '@scs/ingest';
import type { Progress } from '../delivery/delivery.ts';

export interface FileVersion {
  readonly bytes: number;
  /** A text that changes whenever the file does. */
  readonly etag: string;
  /** The time of the last write, where a file can be seen before it is whole. */
  readonly writtenAt?: number;
}
/** Names are relative to the volume or the bucket's prefix. Throws ImportError and CloudError. */
export interface FileStore {
  /** Identifies the volume, or the bucket and prefix. */
  readonly place: string;
  /** Lists the names below a folder, relative to it. Returns undefined if `path` names a file. */
  readonly list: (path: string) => Promise<readonly string[] | undefined>;
  readonly stat: (name: string) => Promise<FileVersion>;
  readonly readText: (name: string) => Promise<string>;
  /** Calls `use` with that version of the file on this machine. */
  readonly withFile: <T>(
    name: string,
    version: FileVersion,
    say: Progress,
    use: (path: FilePlace) => Promise<T>,
  ) => Promise<T>;
  /** Returns DuckDB's name for a folder, and the statements that let it read there. */
  readonly forEngine: (folder: string) => Promise<EngineAccess>;
}
interface EngineAccess {
  readonly url: string;
  readonly setup: readonly string[];
  /** The time at which the role's credentials in `setup` expire. */
  readonly sessionEnd?: Date | undefined;
}

export const folderOf = ({ path = '' }: Pick<Source, 'path'>): string => path.replace(/\/?$/, '/');
