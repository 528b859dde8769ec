/**
 * The format of an archive file (rule X1): a gzipped range of consecutive certified blocks, named
 * by the SHA-256 of its bytes. A reader checks that hash and the parent links. Certificates are
 * checked only for blocks from elsewhere. Any two of the three votes make a certificate, so
 * masters' files for the same range can differ.
 */
import { createHash } from 'node:crypto';
import { promisify } from 'node:util';
import { gunzip, gzip } from 'node:zlib';
import { CodedError } from '@scs/runtime';
import * as z from 'zod';
import { decodeCanonical, decodeCanonicalAs, digest, encodeCanonical, type Certificate } from '@scs/protocol/core';
import type { StoredBlock } from '../storage/disk.ts';

/** A file ends when its blocks reach `FILE_BYTES`, or at a multiple of `FILE_BLOCKS`. */
export const FILE_BYTES = 4 * 1024 * 1024;
export const FILE_BLOCKS = 256n;
/** The largest unpacked file: `FILE_BYTES`, one more block, and the certificates. */
const MAX_BYTES = 16 * 1024 * 1024;
const LENGTH_BYTES = 4;

export interface ArchivedRange {
  readonly first: bigint;
  readonly last: bigint;
  /** The first height, so that listings are sorted, and the digest of the content. */
  readonly name: string;
  /** The file size in bytes. */
  readonly size: number;
  /** The digests of the first block's parent and of the last block. */
  readonly parent: string;
  readonly head: string;
}
export type ArchiveErrorCode = 'ArchiveMissing' | 'ArchiveDamaged';
export class ArchiveError extends CodedError<ArchiveErrorCode> {}

/** Returns whether a file ends with this block. */
export const endsFile = (height: bigint, bytes: number): boolean => height % FILE_BLOCKS === 0n || bytes >= FILE_BYTES;

const header = z.strictObject({
  format: z.literal(1),
  genesis: z.string(),
  first: z.bigint(),
  last: z.bigint(),
  parent: z.string(),
});
const NAME = /^\d{16}-[0-9a-f]{64}\.blocks\.gz$/;
export const isArchiveName = (name: string): boolean => NAME.test(name);
export const firstHeightOf = (name: string): bigint => BigInt(name.slice(0, 16));
export const nameOf = (first: bigint, content: Uint8Array): string =>
  `${String(first).padStart(16, '0')}-${createHash('sha256').update(content).digest('hex')}.blocks.gz`;

/** Concatenates the parts, each behind its length as a big-endian 32-bit number. */
export const framed = (parts: readonly Uint8Array[]): Buffer =>
  Buffer.concat(
    parts.flatMap((part) => {
      const length = Buffer.alloc(LENGTH_BYTES);
      length.writeUInt32BE(part.length);
      return [length, part];
    }),
  );
export const unframed = function* (bytes: Buffer): Iterable<Uint8Array> {
  for (let at = 0; at < bytes.length;) {
    const from = at + LENGTH_BYTES;
    at = from + bytes.readUInt32BE(at);
    if (at > bytes.length) throw new RangeError('it ends in the middle of a block');
    yield bytes.subarray(from, at);
  }
};

/** Parses only a decided block's position. Validating its commands would block the event loop. */
const blockPosition = z.object({ height: z.bigint(), parent: z.string() });
const positionOf = (bytes: Uint8Array) => blockPosition.parse(decodeCanonical(bytes));

/**
 * Checks that each block matches its certificate and follows the previous one. Returns the digests
 * at both ends. Throws ArchiveError.
 */
export const verifyBlockChain = (
  blocks: readonly StoredBlock[],
): { readonly parent: string; readonly head: string } => {
  let before: { readonly height: bigint; readonly digest: string } | undefined;
  let parent = '';
  for (const { height, bytes, certificate } of blocks) {
    const block = positionOf(bytes);
    const blockHash = digest('block', bytes);
    const follows = before === undefined || (block.parent === before.digest && height === before.height + 1n);
    if (
      !follows ||
      block.height !== height ||
      certificate.head.height !== height ||
      certificate.head.block !== blockHash
    )
      throw new ArchiveError('ArchiveDamaged', `block ${height} does not follow or is not the one that was certified`);
    if (before === undefined) parent = block.parent;
    before = { height, digest: blockHash };
  }
  return { parent, head: before?.digest ?? '' };
};

export const orArchiveDamaged = <T>(name: string, work: () => T): T => {
  try {
    return work();
  } catch (cause) {
    throw new ArchiveError(
      'ArchiveDamaged',
      `${name}: ${cause instanceof Error ? cause.message : 'does not read back'}`,
      cause,
    );
  }
};

/** Packs one or more consecutive blocks into a file. Throws ArchiveError if they do not link up. */
export const packFile = async (
  genesis: string,
  blocks: readonly StoredBlock[],
): Promise<{ readonly range: ArchivedRange; readonly content: Uint8Array }> => {
  const first = blocks[0]?.height;
  const last = blocks.at(-1)?.height;
  if (first === undefined || last === undefined) throw new RangeError('a file holds a block at least');
  const { parent, head } = orArchiveDamaged('the log', () => verifyBlockChain(blocks));
  const plain = framed([
    encodeCanonical({ format: 1, genesis, first, last, parent }),
    ...blocks.flatMap(({ bytes, certificate }) => [bytes, encodeCanonical(certificate)]),
  ]);
  const content = await promisify(gzip)(plain);
  const name = nameOf(first, content);
  return { range: { first, last, name, size: content.length, parent, head }, content };
};

/**
 * Unpacks a file. Rejects with ArchiveError unless the content matches the name, belongs to this
 * group and forms a chain.
 */
export const unpackFile = async (
  genesis: string,
  name: string,
  content: Uint8Array,
): Promise<{ readonly range: ArchivedRange; readonly blocks: readonly StoredBlock[] }> => {
  const plain = await promisify(gunzip)(content, { maxOutputLength: MAX_BYTES }).catch((cause: unknown) => {
    throw new ArchiveError('ArchiveDamaged', `${name} does not unpack`, cause);
  });
  return orArchiveDamaged(name, () => {
    const [headerBytes, ...parts] = [...unframed(plain)];
    const declared = decodeCanonicalAs((value) => header.parse(value), headerBytes ?? new Uint8Array());
    if (nameOf(declared.first, content) !== name) throw new RangeError('it is not what its name says');
    if (declared.genesis !== genesis) throw new RangeError('it is of another group');
    const blocks: StoredBlock[] = [];
    for (let i = 0; i + 1 < parts.length; i += 2) {
      const certificate = decodeCanonical(parts[i + 1]!) as Certificate;
      blocks.push({ height: declared.first + BigInt(i / 2), bytes: Uint8Array.from(parts[i]!), certificate });
    }
    const { parent, head } = verifyBlockChain(blocks);
    if (blocks.at(-1)?.height !== declared.last || parent !== declared.parent)
      throw new RangeError('it does not hold what its header says');
    return { range: { first: declared.first, last: declared.last, name, size: content.length, parent, head }, blocks };
  });
};
