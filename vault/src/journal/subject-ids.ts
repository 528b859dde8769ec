/**
 * Encodes sets of subject IDs as text, because journal entries are canonical JSON. The format is a
 * colon followed by the Base64 of the deflated deltas, each an LEB128 varint. Older entries have
 * decimal deltas and no colon.
 */
import { deflateRawSync, inflateRawSync } from 'node:zlib';

const MAX_BYTES = 1024 ** 3;
/** Above this size, speed matters more than compression. */
const LARGE_BYTES = 65_536;
const FASTEST_LEVEL = 1;
const DEFAULT_LEVEL = 6;

/** A varint has 7 bits of its value in each byte, the lowest first. So 32 bits take 5 bytes. */
const VALUE_BITS = 7;
const VALUE_MASK = 0x7f;
const MORE_FOLLOWS = 0x80;
const MAX_VARINT_BYTES = 5;

const encodeDeltas = (ids: Uint32Array): Uint8Array => {
  const bytes = new Uint8Array(MAX_VARINT_BYTES * ids.length);
  let at = 0;
  let previous = 0;
  for (const id of ids) {
    let delta = id - previous;
    previous = id;
    while (delta > VALUE_MASK) {
      bytes[at++] = (delta & VALUE_MASK) | MORE_FOLLOWS;
      delta >>>= VALUE_BITS;
    }
    bytes[at++] = delta;
  }
  return bytes.subarray(0, at);
};
/** `ids` must be sorted. An empty set becomes the empty string. */
export const packSubjectIds = (ids: Uint32Array): string => {
  if (ids.length === 0) return '';
  const deltas = encodeDeltas(ids);
  const level = deltas.length > LARGE_BYTES ? FASTEST_LEVEL : DEFAULT_LEVEL;
  return `:${deflateRawSync(deltas, { level }).toString('base64')}`;
};

const decodeDeltas = (bytes: Uint8Array): Uint32Array => {
  const ids = new Uint32Array(bytes.length);
  let count = 0;
  let id = 0;
  let delta = 0;
  let factor = 1;
  for (const byte of bytes) {
    delta += (byte & VALUE_MASK) * factor;
    factor *= 1 << VALUE_BITS;
    if (byte & MORE_FOLLOWS) continue;
    id += delta;
    ids[count++] = id;
    delta = 0;
    factor = 1;
  }
  return ids.slice(0, count);
};
const unpackDecimal = (text: string): Uint32Array => {
  let id = 0;
  return Uint32Array.from(text.split(','), (delta) => {
    id += Number(delta);
    return id;
  });
};
/** Decodes either format. Throws if the data does not inflate. */
export const unpackSubjectIds = (packed: string): Uint32Array => {
  if (packed === '') return new Uint32Array();
  const isVarint = packed.startsWith(':');
  const bytes = inflateRawSync(Buffer.from(isVarint ? packed.slice(1) : packed, 'base64'), {
    maxOutputLength: MAX_BYTES,
  });
  return isVarint ? decodeDeltas(bytes) : unpackDecimal(bytes.toString('latin1'));
};
