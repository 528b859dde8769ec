/**
 * Queries the segments of a snapshot inside the Vault. Their plaintext lies in a folder of
 * memory-backed scratch until that is disposed of (rule A2).
 */
import { createReadStream } from 'node:fs';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { DuckDBInstance } from '@duckdb/node-api';
import { quoteLiteral } from '@scs/protocol/core';
import { SLICE_CHUNK_BYTES } from '@scs/protocol/task';
import { openSegment, rangeRowsSql } from '@scs/proto';
import type { StoredRange, StoredSegment } from '../../store/snapshots/segment-rows.ts';
import type { VaultStore } from '../../store/vault-store.ts';

export const sealedBytes = (store: VaultStore, segment: StoredSegment): AsyncIterable<Uint8Array> =>
  createReadStream(store.segmentPath(segment), { highWaterMark: SLICE_CHUNK_BYTES });

export interface ScratchFolder extends AsyncDisposable {
  readonly path: string;
}
export const scratchFolder = async ({ folders }: VaultStore): Promise<ScratchFolder> => {
  const path = await mkdtemp(join(folders.scratch, 'range-'));
  return { path, [Symbol.asyncDispose]: () => rm(path, { recursive: true, force: true }) };
};

/** Decrypts a range's segments into `folder`, and returns a query of its rows. */
export const openRange = async (store: VaultStore, range: StoredRange, folder: ScratchFolder): Promise<string> => {
  const files = range.segments.map((segment, i) => ({ ...segment, path: join(folder.path, `${range.from}-${i}`) }));
  for (const file of files) await writeFile(file.path, openSegment(sealedBytes(store, file), file));
  return rangeRowsSql(files, quoteLiteral);
};

/**
 * Runs `work` in a database of its own, which never waits for the store. With one thread, the same
 * statements write the same bytes.
 */
export const inOwnDatabase = async (work: (run: (sql: string) => Promise<unknown>) => Promise<void>): Promise<void> => {
  const instance = await DuckDBInstance.create(':memory:', {
    threads: '1',
    temp_directory: '',
    autoinstall_known_extensions: 'false',
    // In DuckDB 1.5.5 this optimizer gives wrong rows when the arms of a UNION ALL share a join.
    disabled_optimizers: 'common_subplan',
  });
  try {
    const connection = await instance.connect();
    await work((sql) => connection.run(sql)).finally(() => connection.closeSync());
  } finally {
    instance.closeSync();
  }
};
