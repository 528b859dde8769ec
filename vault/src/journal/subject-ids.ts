/**
 * Encodes sets of subject IDs as text, because journal entries are canonical JSON. The format is a
 * colon followed by the Base64 of the deflated deltas, each an LEB128 varint. Older entries have
 * decimal deltas and no colon.
 */
import { deflateRawSync, inflateRawSync } from 'node:zlib';

const MAX_BYTES = 1024 ** 3;
/** Above this size, speed matters more than compression. */
const LARGE = 65_536;

const encodeDeltas = (numbers: Uint32Array): Uint8Array => {
  // A varint has 7 bits in each byte, so 32 bits take at most 5. The high bit means "more follows".
  const bytes = new Uint8Array(5 * numbers.length);
  let at = 0;
  let previous = 0;
  for (const number of numbers) {
    let delta = number - previous;
    previous = number;
    for (; delta > 127; delta >>>= 7) bytes[at++] = (delta & 127) | 128;
    bytes[at++] = delta;
  }
  return bytes.subarray(0, at);
};
/** `numbers` must be sorted. An empty set becomes the empty string. */
export const packSubjectIds = (numbers: Uint32Array): string => {
  if (numbers.length === 0) return '';
  const deltas = encodeDeltas(numbers);
  return `:${deflateRawSync(deltas, { level: deltas.length > LARGE ? 1 : 6 }).toString('base64')}`;
};

const decodeDeltas = (bytes: Uint8Array): Uint32Array => {
  const numbers = new Uint32Array(bytes.length);
  let count = 0;
  let number = 0;
  let delta = 0;
  let factor = 1;
  for (const byte of bytes) {
    delta += (byte & 127) * factor;
    factor *= 128;
    if (byte > 127) continue;
    number += delta;
    numbers[count++] = number;
    [delta, factor] = [0, 1];
  }
  return numbers.slice(0, count);
};
const unpackDecimal = (text: string): Uint32Array => {
  let number = 0;
  return Uint32Array.from(text.split(','), (delta) => (number += Number(delta)));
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
