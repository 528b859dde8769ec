/**
 * During an upgrade a Vault serves sidecars of release 3, which take a snapshot as one Parquet file
 * and name that file's commitment in their evidence. The Vault merges the segments for them. The
 * same segments always give the same file, so a later review can be given it too.
 */
import { createCipheriv, createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { decodeCanonical, encodePadded, fromHex, hex, quoteLiteral, taggedHash } from '@scs/protocol/core';
import {
  isWholeFile,
  SEGMENT_TAG_BYTES,
  SignedSliceEvidence,
  SLICE_CHUNK_BYTES,
  SUBJECT_ID_LIMIT,
  wholeFileCommitment,
  type SnapshotInput,
  type SubjectSet,
} from '@scs/protocol/task';
import { openSegment, subjectsParquet } from '@scs/proto';
import type { DataSnapshot } from '../../store/snapshots/segment-rows.ts';
import type { VaultStore } from '../../store/vault-store.ts';
import { inOwnDatabase, openRange, scratchFolder, sealedBytes, type ScratchFolder } from '../ranges/opened-ranges.ts';
import { paddedChunks, sealStream, type SealedPart } from '../ranges/sealed-stream.ts';

/** For each store, the commitments of the snapshots that it has merged, by those of the files. */
const merged = new WeakMap<VaultStore, Map<string, string>>();
const MAX_REMEMBERED = 64;

/**
 * Returns the commitment of the stored snapshot that a slice's evidence stands for. After a restart
 * an old sidecar's release is refused once, and it opens the slice again.
 */
export const storedCommitmentOf = (store: VaultStore, commitment: string): string =>
  merged.get(store)?.get(commitment) ?? commitment;

const merge = async (store: VaultStore, snapshot: DataSnapshot, path: string): Promise<void> => {
  const first = snapshot.ranges[0]!.segments[0]!;
  if (isWholeFile(snapshot.ranges)) return writeFile(path, openSegment(sealedBytes(store, first), first));
  await using folder = await scratchFolder(store);
  const ranges: string[] = [];
  for (const range of snapshot.ranges) ranges.push(await openRange(store, range, folder));
  const rows = ranges.join(' UNION ALL BY NAME ');
  await inOwnDatabase(async (run) => {
    await run(`COPY (${rows}) TO ${quoteLiteral(path)} (FORMAT parquet, COMPRESSION zstd)`);
  });
};

const wholeFile = async (store: VaultStore, snapshot: DataSnapshot, folder: ScratchFolder) => {
  const path = join(folder.path, 'whole.parquet');
  const read = (): AsyncIterable<Uint8Array> => createReadStream(path, { highWaterMark: SLICE_CHUNK_BYTES });
  await merge(store, snapshot, path);
  const digest = createHash('sha3-256');
  for await (const chunk of read()) digest.update(chunk);
  const commitment = wholeFileCommitment(snapshot.nonce, digest.digest());
  const known = [...(merged.get(store) ?? []), [commitment, snapshot.commitment] as const];
  merged.set(store, new Map(known.slice(-MAX_REMEMBERED)));
  // The key follows from the content, so it never seals two different files.
  const key = hex(taggedHash('SCS::whole-file-key', fromHex(store.keys.noiseKey), fromHex(commitment)));
  return { commitment, key, read, bytes: (await stat(path)).size };
};

/** Seals the input in the form of release 3: a header, the snapshot and the eligible subjects. */
export const sealForOldSidecar = async function* (
  store: VaultStore,
  snapshot: DataSnapshot,
  sealKey: string,
  ofRanges: SnapshotInput,
  eligible: SubjectSet,
): AsyncGenerator<SealedPart, void> {
  await using folder = await scratchFolder(store);
  const { commitment, bytes, read } = await wholeFile(store, snapshot, folder);
  const { fileBytes: _, ...input } = ofRanges;
  const list = subjectsParquet(eligible.ids());
  const sized = (ofSnapshot: number, eligibleBytes: number): object => ({
    ...input,
    snapshot: { commitment, nonce: snapshot.nonce, bytes: ofSnapshot },
    eligibleBytes,
  });
  const files = async function* (): AsyncGenerator<Uint8Array, void> {
    yield* read();
    yield list;
  };
  const header = encodePadded(sized(bytes, list.length), sized(Number.MAX_SAFE_INTEGER, Number.MAX_SAFE_INTEGER));
  yield* sealStream({ sealKey, envelope: input.envelope }, header, { parts: files(), length: bytes + list.length });
};

/** Describes the merged file as a snapshot, for the review of an old sidecar's output. */
export const wholeFileSnapshot = async (
  store: VaultStore,
  snapshot: DataSnapshot,
): Promise<SnapshotInput['snapshot']> => {
  await using folder = await scratchFolder(store);
  const { commitment, key, bytes } = await wholeFile(store, snapshot, folder);
  const ranges = [{ from: 0, below: SUBJECT_ID_LIMIT, segments: [{ key, bytes }] }];
  return { commitment, nonce: snapshot.nonce, ranges };
};

/** Returns the one segment of a `wholeFileSnapshot`, or undefined if there is no such snapshot. */
export const sealedWholeFile = async (
  store: VaultStore,
  request: { readonly task: string; readonly snapshot: string },
): Promise<AsyncIterable<Uint8Array> | undefined> => {
  const reservation = await store.reservation(request.task);
  const stored = await store.output(request.task);
  if (!reservation || !stored || reservation.snapshot === 0n) return undefined;
  const named = SignedSliceEvidence.parse(decodeCanonical(stored.evidence)).evidence.snapshotCommitment;
  const snapshot = await store.snapshotOf(reservation);
  if (named !== request.snapshot || named === snapshot.commitment) return undefined;
  return (async function* (): AsyncGenerator<Uint8Array, void> {
    await using folder = await scratchFolder(store);
    const { key, read, bytes } = await wholeFile(store, snapshot, folder);
    const cipher = createCipheriv('aes-256-gcm', fromHex(key), new Uint8Array(12));
    const sealed = async function* (): AsyncGenerator<Uint8Array, void> {
      for await (const chunk of read()) yield cipher.update(chunk);
      yield Buffer.concat([cipher.final(), cipher.getAuthTag()]);
    };
    yield* paddedChunks(sealed(), bytes + SEGMENT_TAG_BYTES);
  })();
};
