/** Arithmetic modulo the order of ristretto255, and little-endian encoding of integers. */
import { fromHex, hex } from '../../core/encoding/bytes.ts';
import { keyedBytes } from '../../privacy/keyed-random.ts';

/** RFC 9496, section 4. */
export const ORDER = 2n ** 252n + 27742317777372353535851937790883648493n;

const WORD_BYTES = 8;
const SCALAR_WORDS = 4;
/** A random scalar is reduced from 512 bits to avoid bias. */
const RANDOM_WORDS = 8;

export const reduceScalar = (n: bigint): bigint => ((n % ORDER) + ORDER) % ORDER;

/** Computes the inverse by Fermat's little theorem: n^(ORDER - 2), by square and multiply. */
export const inverse = (n: bigint): bigint => {
  let power = 1n;
  for (const bit of (ORDER - 2n).toString(2)) power = (power * power * (bit === '1' ? n : 1n)) % ORDER;
  return reduceScalar(power);
};

/** Encodes each number in two's complement, in `words` 64-bit words. The numbers must fit. */
export const packIntegers = (numbers: readonly bigint[], words: number): Uint8Array => {
  const view = new DataView(new ArrayBuffer(WORD_BYTES * words * numbers.length));
  let at = 0;
  for (const number of numbers) {
    let rest = number;
    for (let word = 0; word < words; word++) {
      view.setBigInt64(at, rest, true);
      at += WORD_BYTES;
      rest >>= 64n;
    }
  }
  return new Uint8Array(view.buffer);
};
/** Inverts `packIntegers`. Throws RangeError if the bytes end within a number. */
export const unpackIntegers = (bytes: Uint8Array, words: number): bigint[] => {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const numbers: bigint[] = [];
  for (let at = 0; at < bytes.length; at += WORD_BYTES * words) {
    // Only the highest word has a sign.
    let number = view.getBigInt64(at + WORD_BYTES * (words - 1), true);
    for (let word = words - 2; word >= 0; word--)
      number = (number << 64n) + view.getBigUint64(at + WORD_BYTES * word, true);
    numbers.push(number);
  }
  return numbers;
};

export const scalarBytes = (n: bigint): Uint8Array => packIntegers([reduceScalar(n)], SCALAR_WORDS);
export const scalarHex = (n: bigint): string => hex(scalarBytes(n));
export const scalarOf = (text: string): bigint => reduceScalar(unpackIntegers(fromHex(text), SCALAR_WORDS)[0]!);

/** Derives uniform scalars from a seed. */
export const drawScalars = (purpose: string, seed: Uint8Array, count: number): bigint[] =>
  unpackIntegers(keyedBytes('SCS::scalars', seed, purpose, WORD_BYTES * RANDOM_WORDS * count), RANDOM_WORDS).map(
    reduceScalar,
  );
export const drawScalar = (purpose: string, seed: Uint8Array): bigint => drawScalars(purpose, seed, 1)[0]!;
