/**
 * An archive batch, and the format of its file (rule T9). The batch holds the entries that one command took out of the
 * state. Each has its Merkle path under the certificate of the block before, so a forgotten entry is proven like any
 * other.
 */
import { promisify } from 'node:util';
import { gunzip, gzip } from 'node:zlib';
import * as z from 'zod';
import {
  certificateFault,
  concat,
  decodeCanonical,
  decodeCanonicalAs,
  encodeCanonical,
  fromHex,
  fromUtf8,
  hex,
  sha3,
  utf8,
  verifyEntryPath,
  type Certificate,
  type CertifiedLeaf,
  type Committee,
} from '@scs/protocol/core';
import type { State } from '@scs/protocol/log';
import { entriesOfItem, archiveBatchRoot, forgottenIn } from '@scs/protocol/rules';
import { ArchiveError, framed, orArchiveDamaged, unframed } from '../log/archive/archive-file.ts';

/**
 * The largest unpacked file. A batch's values take up to 2 MiB plus one item, but that item may be
 * a task over a thousand Vaults.
 */
export const MAX_ARCHIVE_BATCH_BYTES = 32 * 1024 * 1024;
const HASH_BYTES = 32;

export interface ArchivedEntry {
  readonly key: string;
  readonly value: Uint8Array;
  /** The siblings of its path, one after the other. */
  readonly path: Uint8Array;
}
export interface ArchiveBatchId {
  /** Archive batches are numbered from 1. */
  readonly number: number;
  /** A digest of the entries and of the previous batch's root, so the batches form a hash chain. */
  readonly root: string;
}
export interface ArchiveBatch extends ArchiveBatchId {
  /** The root of the archive batch before. */
  readonly previous: string;
  readonly certificate: Certificate;
  readonly entries: readonly ArchivedEntry[];
}

const rootOf = (previous: string, entries: readonly ArchivedEntry[]): string =>
  archiveBatchRoot(
    previous,
    entries.map(({ key, value }) => [key, hex(sha3(value))]),
  );

/** Takes the items of a decided command from the certified state before it. */
export const archiveBatchOf = (items: readonly string[], before: State, certificate: Certificate): ArchiveBatch => {
  const { folds: count, root: previous } = forgottenIn(before);
  const entries = items
    .flatMap((item) => entriesOfItem(before, item))
    .map((key) => ({ key, value: before.map.get(key)!, path: concat(...before.map.prove(key)!.siblings) }));
  return { number: count + 1, root: rootOf(previous, entries), previous, certificate, entries };
};

const siblingsOf = ({ path }: ArchivedEntry): Uint8Array[] =>
  Array.from({ length: Math.ceil(path.length / HASH_BYTES) }, (_, i) =>
    path.subarray(i * HASH_BYTES, (i + 1) * HASH_BYTES),
  );
export const certifiedLeafOf = (entry: ArchivedEntry, certificate: Certificate): CertifiedLeaf => ({
  key: entry.key,
  value: hex(entry.value),
  siblings: siblingsOf(entry).map(hex),
  certificate,
});

/** Checks the certificate and the paths, which the root does not cover. Throws ArchiveError. */
export const verifyProofs = (batch: ArchiveBatch, genesis: string, committee: Committee): void =>
  orArchiveDamaged(batchFileName(batch), () => {
    const fault = certificateFault(batch.certificate, genesis, committee);
    if (fault) throw new RangeError(`its certificate does not hold: ${fault.code}`);
    const root = fromHex(batch.certificate.head.stateRoot);
    for (const entry of batch.entries)
      if (!verifyEntryPath(root, entry.key, entry.value, { siblings: siblingsOf(entry) }))
        throw new RangeError('a path does not lead to the certified root');
  });

/**
 * All masters give an archive batch the same name, although its certificate may have other votes.
 */
export const batchFileName = ({ number, root }: ArchiveBatchId): string =>
  `${String(number).padStart(12, '0')}-${root}.fold.gz`;

const header = z.strictObject({ format: z.literal(1), previous: z.string() });

export const encodeArchiveBatch = ({ previous, certificate, entries }: ArchiveBatch): Uint8Array =>
  framed([
    encodeCanonical({ format: 1, previous }),
    encodeCanonical(certificate),
    ...entries.flatMap(({ key, value, path }) => [utf8(key), value, path]),
  ]);
/** Throws ArchiveError unless the entries give the root. */
export const decodeArchiveBatch = (id: ArchiveBatchId, plain: Uint8Array): ArchiveBatch =>
  orArchiveDamaged(batchFileName(id), () => {
    const [about, certified, ...parts] = unframed(Buffer.from(plain.buffer, plain.byteOffset, plain.length));
    if (!about || !certified || parts.length % 3 !== 0) throw new RangeError('it ends in the middle of an entry');
    const { previous } = decodeCanonicalAs((value) => header.parse(value), about);
    const entries = Array.from({ length: parts.length / 3 }, (_, i) => ({
      key: fromUtf8(parts[3 * i]!),
      value: parts[3 * i + 1]!,
      path: parts[3 * i + 2]!,
    }));
    if (rootOf(previous, entries) !== id.root) throw new RangeError('it is not what its name says');
    return { ...id, previous, certificate: decodeCanonical(certified) as Certificate, entries };
  });

export const packArchiveBatch = (plain: Uint8Array): Promise<Uint8Array> => promisify(gzip)(plain);
/** Rejects with ArchiveError. */
export const unpackArchiveBatch = async (id: ArchiveBatchId, content: Uint8Array): Promise<ArchiveBatch> => {
  const plain = await promisify(gunzip)(content, { maxOutputLength: MAX_ARCHIVE_BATCH_BYTES }).catch(
    (cause: unknown) => {
      throw new ArchiveError('ArchiveDamaged', `${batchFileName(id)} does not unpack`, cause);
    },
  );
  return decodeArchiveBatch(id, plain);
};
