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
  const bytes = new Uint8Array(5 * numbers.length);
  let at = 0;
  let before = 0;
  for (const number of numbers) {
    let step = number - before;
    before = number;
    for (; step > 127; step >>>= 7) bytes[at++] = (step & 127) | 128;
    bytes[at++] = step;
  }
  return bytes.subarray(0, at);
};
/** `numbers` must be sorted. An empty set becomes the empty string. */
export const packSubjectIds = (numbers: Uint32Array): string => {
  if (numbers.length === 0) return '';
  const steps = encodeDeltas(numbers);
  return `:${deflateRawSync(steps, { level: steps.length > LARGE ? 1 : 6 }).toString('base64')}`;
};

const decodeDeltas = (bytes: Uint8Array): Uint32Array => {
  const numbers = new Uint32Array(bytes.length);
  let count = 0;
  let number = 0;
  let step = 0;
  let factor = 1;
  for (const byte of bytes) {
    step += (byte & 127) * factor;
    factor *= 128;
    if (byte > 127) continue;
    number += step;
    numbers[count++] = number;
    [step, factor] = [0, 1];
  }
  return numbers.slice(0, count);
};
const unpackDecimal = (text: string): Uint32Array => {
  let number = 0;
  return Uint32Array.from(text.split(','), (step) => (number += Number(step)));
};
/** Decodes either format. Throws if the data does not inflate. */
export const unpackSubjectIds = (packed: string): Uint32Array => {
  if (packed === '') return new Uint32Array();
  const isNew = packed.startsWith(':');
  const bytes = inflateRawSync(Buffer.from(isNew ? packed.slice(1) : packed, 'base64'), { maxOutputLength: MAX_BYTES });
  return isNew ? decodeDeltas(bytes) : unpackDecimal(bytes.toString('latin1'));
};
