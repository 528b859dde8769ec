/**
 * A fold, and the format of its file (rule T9). A fold holds the entries that one command took out
 * of the state. Each has its Merkle path under the certificate of the block before, so a forgotten
 * entry is proven like any other, also to programs of earlier releases.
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
import { entriesOfItem, foldRoot, forgottenIn } from '@scs/protocol/rules';
import { ArchiveError, framed, orArchiveDamaged, unframed } from '../log/archive/archive-file.ts';

/** A fold's values take 2 MiB and one more item, which may be a task over a thousand Vaults. */
export const MAX_FOLD_BYTES = 32 * 1024 * 1024;
const HASH_BYTES = 32;

export interface FoldEntry {
  readonly key: string;
  readonly value: Uint8Array;
  /** The siblings of its path, one after the other. */
  readonly path: Uint8Array;
}
export interface FoldId {
  /** Folds are numbered from 1. */
  readonly number: number;
  readonly root: string;
}
export interface Fold extends FoldId {
  /** The root of the fold before. */
  readonly previous: string;
  readonly certificate: Certificate;
  readonly entries: readonly FoldEntry[];
}

const rootOf = (previous: string, entries: readonly FoldEntry[]): string =>
  foldRoot(
    previous,
    entries.map(({ key, value }) => [key, hex(sha3(value))]),
  );

/** Takes the items of a decided command from the certified state before it. */
export const foldOf = (items: readonly string[], before: State, certificate: Certificate): Fold => {
  const { folds, root: previous } = forgottenIn(before);
  const entries = items
    .flatMap((item) => entriesOfItem(before, item))
    .map((key) => ({ key, value: before.map.get(key)!, path: concat(...before.map.prove(key)!.siblings) }));
  return { number: folds + 1, root: rootOf(previous, entries), previous, certificate, entries };
};

const siblingsOf = ({ path }: FoldEntry): Uint8Array[] =>
  Array.from({ length: Math.ceil(path.length / HASH_BYTES) }, (_, i) =>
    path.subarray(i * HASH_BYTES, (i + 1) * HASH_BYTES),
  );
export const certifiedLeafOf = (entry: FoldEntry, certificate: Certificate): CertifiedLeaf => ({
  key: entry.key,
  value: hex(entry.value),
  siblings: siblingsOf(entry).map(hex),
  certificate,
});

/** Checks the certificate and the paths, which the root does not cover. Throws ArchiveError. */
export const verifyProofs = (fold: Fold, genesis: string, committee: Committee): void =>
  orArchiveDamaged(foldName(fold), () => {
    const fault = certificateFault(fold.certificate, genesis, committee);
    if (fault) throw new RangeError(`its certificate does not hold: ${fault.code}`);
    const root = fromHex(fold.certificate.head.stateRoot);
    for (const entry of fold.entries)
      if (!verifyEntryPath(root, entry.key, entry.value, { siblings: siblingsOf(entry) }))
        throw new RangeError('a path does not lead to the certified root');
  });

/** All masters give a fold the same name, although its certificate may have other votes. */
export const foldName = ({ number, root }: FoldId): string => `${String(number).padStart(12, '0')}-${root}.fold.gz`;

const header = z.strictObject({ format: z.literal(1), previous: z.string() });

export const encodeFold = ({ previous, certificate, entries }: Fold): Uint8Array =>
  framed([
    encodeCanonical({ format: 1, previous }),
    encodeCanonical(certificate),
    ...entries.flatMap(({ key, value, path }) => [utf8(key), value, path]),
  ]);
/** Throws ArchiveError unless the entries give the root. */
export const decodeFold = (id: FoldId, plain: Uint8Array): Fold =>
  orArchiveDamaged(foldName(id), () => {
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

export const packFold = (plain: Uint8Array): Promise<Uint8Array> => promisify(gzip)(plain);
/** Rejects with ArchiveError. */
export const unpackFold = async (id: FoldId, content: Uint8Array): Promise<Fold> => {
  const plain = await promisify(gunzip)(content, { maxOutputLength: MAX_FOLD_BYTES }).catch((cause: unknown) => {
    throw new ArchiveError('ArchiveDamaged', `${foldName(id)} does not unpack`, { cause });
  });
  return decodeFold(id, plain);
};
