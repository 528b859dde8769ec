/**
 * Streams one range of a task's snapshot as it lies on the volume (rule A2). Only an attested
 * enclave has the keys, so the caller needs no attestation here.
 */
import { SEGMENT_TAG_BYTES } from '@scs/protocol/task';
import type { Contents, StoredRange, StoredSegment } from '../../store/snapshots/segment-rows.ts';
import type { VaultStore } from '../../store/vault-store.ts';
import { refusal, type Refusal } from '../../refusal.ts';
import { sealedBytes } from './opened-ranges.ts';
import { paddedChunks } from './sealed-stream.ts';

/** A task, and the commitment of the snapshot that its slice has opened. */
export interface SnapshotOfTask {
  readonly task: string;
  readonly snapshot: string;
}
export const SNAPSHOT_REPLACED = refusal('SnapshotReplaced', 'the task has no such snapshot; open the slice again');

/** Returns undefined unless the task still has that snapshot. */
const contentsOfTask = async (store: VaultStore, { task, snapshot }: SnapshotOfTask): Promise<Contents | undefined> => {
  const reservation = await store.reservation(task);
  if (!reservation || reservation.ended || reservation.snapshot === 0n) return undefined;
  const stored = await store.snapshotOf(reservation);
  return stored.commitment === snapshot ? stored : undefined;
};

export const rangesOfTask = async (
  store: VaultStore,
  request: SnapshotOfTask,
): Promise<readonly StoredRange[] | undefined> => (await contentsOfTask(store, request))?.ranges;

/** Each linked file is read like one more range. */
const segmentsAt = ({ ranges, linked }: Contents, index: number): readonly StoredSegment[] | undefined => {
  const file = linked[index - ranges.length];
  return file ? [file] : ranges[index]?.segments;
};

export const readRange = async (
  store: VaultStore,
  request: SnapshotOfTask & { readonly range: number },
): Promise<AsyncIterable<Uint8Array> | Refusal> => {
  const contents = await contentsOfTask(store, request);
  const segments = contents && segmentsAt(contents, request.range);
  if (!segments) return SNAPSHOT_REPLACED;
  const files = async function* (): AsyncGenerator<Uint8Array, void> {
    for (const segment of segments) yield* sealedBytes(store, segment);
  };
  return paddedChunks(
    files(),
    segments.reduce((sum, { bytes }) => sum + bytes + SEGMENT_TAG_BYTES, 0),
  );
};
