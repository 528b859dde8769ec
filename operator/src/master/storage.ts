/** Opens all that a master keeps: its SQLite file, and the three parts of its archive. */
import { join } from 'node:path';
import type { Committee } from '@scs/protocol/core';
import { ArchiveBatches } from './forgetting/archive-batches.ts';
import { Archive } from './log/archive/archive.ts';
import { folderStore, type ArchiveStore } from './log/archive/archive-store.ts';
import { BucketStore, type Bucket } from './log/archive/bucket-store.ts';
import { LogBackup } from './log/archive/log-backup.ts';
import type { Disk } from './log/storage/disk.ts';
import { openMasterFile } from './log/storage/sqlite-disk.ts';

export interface StorageOptions {
  readonly folder: string;
  /** The digest of the genesis, in hex. */
  readonly genesis: string;
  readonly committee: Committee;
  readonly master: number;
  /** Returns the objects under a prefix. Without it, the archive stays in the folder. */
  readonly bucketAt?: ((prefix: string) => Bucket) | undefined;
}
export interface MasterStorage {
  readonly disk: Disk;
  /** The old blocks (X1). */
  readonly archive: Archive;
  /** The forgotten records (T9). */
  readonly archiveBatches: ArchiveBatches;
  /** The sealed results of forgotten tasks whose Tasks are kept. */
  readonly results: ArchiveStore;
  /** Undefined without a bucket. */
  readonly backup?: LogBackup | undefined;
  /** The parts that send files to a bucket. */
  readonly buckets: readonly Pick<BucketStore, 'send' | 'run' | 'unsent'>[];
}

/** Throws DiskError. */
export const openStorage = ({ folder, genesis, committee, master, bucketAt }: StorageOptions): MasterStorage => {
  const { disk, file } = openMasterFile({ file: join(folder, 'log.db'), genesis, master });
  const storeOf = (part: string): ArchiveStore => {
    const local = folderStore(join(folder, part));
    return bucketAt ? new BucketStore(local, bucketAt(`${part}/`)) : local;
  };
  const blocks = storeOf('archive');
  const batches = storeOf('folds');
  const results = storeOf('results');
  const archive = new Archive({ file, disk, store: blocks, genesis, committee });
  const backup = bucketAt && new LogBackup({ archive, bucketAt, genesis, committee });
  return {
    disk,
    archive,
    backup,
    archiveBatches: new ArchiveBatches({ file, store: batches, genesis, committee }),
    results,
    buckets: [
      ...[blocks, batches, results].filter((store) => store instanceof BucketStore),
      ...(backup ? [backup] : []),
    ],
  };
};
