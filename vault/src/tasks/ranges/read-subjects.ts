/**
 * Gives a slice the records that its snapshot holds of subjects who have revoked, so that it can
 * subtract their part (rule C2). The slice has not kept them, and to read their ranges again would
 * take it longer than the next revocation takes to come.
 */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { quoteLiteral } from '@scs/protocol/core';
import { MAX_SUBJECTS_READ } from '@scs/protocol/task';
import type { StoredRange } from '../../store/snapshots/segment-rows.ts';
import type { VaultStore } from '../../store/vault-store.ts';
import { journalOpening } from '../checks/reservation-check.ts';
import { admitEnclave, refusedSlice, type OpenedSlice } from '../open-slice.ts';
import { refusal } from '../../refusal.ts';
import type { ReleaseContext } from '../release.ts';
import { inOwnDatabase, openRange, scratchFolder } from './opened-ranges.ts';
import { rangesOfTask, SNAPSHOT_REPLACED, type SnapshotOfTask } from './read-range.ts';
import { sealInput } from './sealed-stream.ts';

/** Compression would let kept features, which a submitter's program chose, decide the size (B4). */
const PLAIN_PARQUET = 'FORMAT parquet, COMPRESSION uncompressed, DICTIONARY_SIZE_LIMIT 0, WRITE_BLOOM_FILTER false';

/** Returns a Parquet file. One range is open at a time. `subjects` must not be empty. */
export const recordsOfSubjects = async (
  store: VaultStore,
  ranges: readonly StoredRange[],
  subjects: readonly number[],
): Promise<Uint8Array> => {
  await using result = await scratchFolder(store);
  const path = join(result.path, 'records.parquet');
  await inOwnDatabase(async (run) => {
    let storeRowsSql = 'CREATE TABLE found AS';
    for (const range of ranges) {
      const within = subjects.filter((id) => id >= range.from && id < range.below);
      if (within.length === 0) continue;
      await using folder = await scratchFolder(store);
      await run(
        `${storeRowsSql} FROM (${await openRange(store, range, folder)}) WHERE subject IN (${within.join(', ')})`,
      );
      storeRowsSql = 'INSERT INTO found BY NAME';
    }
    await run(`COPY found TO ${quoteLiteral(path)} (${PLAIN_PARQUET})`);
  });
  return readFile(path);
};

/**
 * Returns the subjects' records, sealed to the enclave. Throws MastersUnavailable and StoreError.
 */
export const readSubjects = async (
  request: SnapshotOfTask & { readonly sealKey: string; readonly subjects: readonly number[] },
  context: ReleaseContext,
): Promise<OpenedSlice> => {
  const { store } = context;
  const { task, sealKey, subjects } = request;
  if (subjects.length === 0 || subjects.length > MAX_SUBJECTS_READ)
    return refusedSlice(refusal('RequestInvalid', `a call reads from 1 to ${MAX_SUBJECTS_READ} subjects`));
  const admitted = await admitEnclave(task, sealKey, context);
  if ('code' in admitted) return refusedSlice(admitted);
  const ranges = admitted.stored ? undefined : await rangesOfTask(store, request);
  if (!ranges) return refusedSlice(SNAPSHOT_REPLACED);
  const refused = await journalOpening(admitted.record, { what: 'slice', run: sealKey, isRecount: true }, context);
  if (refused) return refusedSlice(refused);
  const file = await recordsOfSubjects(store, ranges, subjects);
  const header = { envelope: admitted.record.envelope!, vault: store.vault, fileBytes: file.length };
  return { ok: true, parts: sealInput(sealKey, { kind: 'records', ...header }, file) };
};
