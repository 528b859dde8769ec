/**
 * A Vault's padded rows travel as parts of a fixed size, under a key that only the slice and the
 * joiner have. Each part opens only in its own place.
 */
import { createCipheriv, createDecipheriv, type Cipheriv } from 'node:crypto';
import {
  BUCKET_PART_BYTES,
  JOIN_TAG_BYTES,
  joinSideBytes,
  MASTERS_PART_BYTES,
  passesThroughMasters,
  type JoinSideSize,
} from '@scs/protocol/task';

const partBytes = (size: JoinSideSize): number => (passesThroughMasters(size) ? MASTERS_PART_BYTES : BUCKET_PART_BYTES);
export const partCount = (size: JoinSideSize): number => Math.ceil(joinSideBytes(size) / partBytes(size));
export const sealedPartBytes = (size: JoinSideSize, part: number): number =>
  Math.min(partBytes(size), joinSideBytes(size) - part * partBytes(size)) + JOIN_TAG_BYTES;

const nonceOf = (part: number): Uint8Array => new Uint8Array(Uint32Array.of(part, 0, 0).buffer);

/** Node returns a new buffer for each call, and small ones cost the least to make and to free. */
const PIECE_BYTES = 32 * 1024;
const transform = (cipher: Pick<Cipheriv, 'update'>, from: Uint8Array, to: Uint8Array): void => {
  for (let at = 0; at < from.length; at += PIECE_BYTES) to.set(cipher.update(from.subarray(at, at + PIECE_BYTES)), at);
};

/** Encrypts a part. Its number is the nonce, so a key must seal only one message per number. */
export const sealPart = (key: Uint8Array, part: number, plain: Uint8Array): Uint8Array => {
  const cipher = createCipheriv('aes-256-gcm', key, nonceOf(part));
  const sealed = new Uint8Array(plain.length + JOIN_TAG_BYTES);
  transform(cipher, plain, sealed);
  cipher.final();
  sealed.set(cipher.getAuthTag(), plain.length);
  return sealed;
};

/** Decrypts `sealed` in place. Throws unless it was sealed as this part, with this key. */
export const openPart = (key: Uint8Array, part: number, sealed: Uint8Array): Uint8Array => {
  const decipher = createDecipheriv('aes-256-gcm', key, nonceOf(part), { authTagLength: JOIN_TAG_BYTES });
  const body = sealed.subarray(0, -JOIN_TAG_BYTES);
  transform(decipher.setAuthTag(sealed.subarray(-JOIN_TAG_BYTES)), body, body);
  decipher.final();
  return body;
};

/** Cuts the bytes of all ranges into parts, and yields each part encrypted. */
export function* sealedParts(
  ranges: Iterable<Uint8Array>,
  key: Uint8Array,
  size: JoinSideSize,
): Generator<Uint8Array, void> {
  const plain = new Uint8Array(Math.min(partBytes(size), joinSideBytes(size)));
  let part = 0;
  let filled = 0;
  for (const range of ranges)
    for (let from = 0; from < range.length;) {
      const piece = range.subarray(from, from + plain.length - filled);
      plain.set(piece, filled);
      from += piece.length;
      filled = (filled + piece.length) % plain.length;
      if (filled === 0) yield sealPart(key, part++, plain);
    }
  if (filled > 0) yield sealPart(key, part, plain.subarray(0, filled));
}

/** Returns the decrypted part with that number. */
export type ReadPart = (part: number) => Promise<Uint8Array>;

/** Returns a function that fills a buffer with the next bytes. It reads one part ahead. */
export const partReader = (size: JoinSideSize, read: ReadPart): ((into: Uint8Array) => Promise<void>) => {
  const count = partCount(size);
  const prefetch = (part: number): Promise<Uint8Array> | undefined => {
    const reading = part < count ? read(part) : undefined;
    reading?.catch(() => undefined);
    return reading;
  };
  let part = 0;
  let next = prefetch(0);
  let unread: Uint8Array = new Uint8Array();
  return async (into) => {
    for (let filled = 0; filled < into.length;) {
      if (unread.length === 0) {
        if (!next) throw new RangeError('the rows end before their last range');
        unread = await next;
        next = prefetch(++part);
      }
      const piece = unread.subarray(0, into.length - filled);
      into.set(piece, filled);
      filled += piece.length;
      unread = unread.subarray(piece.length);
    }
  };
};
