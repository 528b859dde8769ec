/**
 * Pedersen commitments to vectors over ristretto255 (rule M3): the sum of numbers[i] G[i], plus
 * blinding B. A commitment has 32 bytes, written in hex, and the sum of commitments commits to the
 * sum of their vectors. Each G[i] is made from a hash, so nobody knows a relation among them.
 */
import { concat, fromHex, hex } from '../../core/encoding/bytes.ts';
import { keyedBytes } from '../../privacy/keyed-random.ts';
import { CURVE_MODULE } from './curve-module.ts';
import { packIntegers, reduceScalar, scalarBytes } from './scalars.ts';

/** The exports of protocol/curve/src/lib.rs. */
interface Curve {
  readonly memory: { readonly buffer: ArrayBuffer };
  room(length: number): number;
  extend(): void;
  commit(bits: number): number;
  add(): number;
  multiply(): number;
}
declare const WebAssembly: {
  readonly Module: new (bytes: Uint8Array) => object;
  readonly Instance: new (module: object) => { readonly exports: Curve };
};

/** The opening of a commitment. */
export interface BlindedVector {
  readonly numbers: readonly bigint[];
  readonly blinding: bigint;
}

const POINT_BYTES = 32;
/** The neutral point, which commits to zeros without blinding. */
export const IDENTITY_POINT = '00'.repeat(POINT_BYTES);

let loaded: Curve | undefined;
const curve = (): Curve => {
  loaded ??= new WebAssembly.Instance(new WebAssembly.Module(Buffer.from(CURVE_MODULE, 'base64'))).exports;
  return loaded;
};

/** Copies the input of the next call into the module's memory, and returns its address. */
const write = (input: Uint8Array): number => {
  const at = curve().room(input.length);
  new Uint8Array(curve().memory.buffer).set(input, at);
  return at;
};

/**
 * Copies the input into the module, and returns the point that `call` leaves in its place.
 * Undefined if the call returns 0.
 */
const pointFrom = (input: Uint8Array, call: () => number): string | undefined => {
  const at = write(input);
  return call() === 0 ? undefined : hex(new Uint8Array(curve().memory.buffer, at, POINT_BYTES));
};

/** Each hash yields this many generators. Changing the number changes the generators. */
const BATCH = 16;
const HASH_BYTES_PER_GENERATOR = 64;
let generatorCount = 0;

/** Extends the module's list of generators until it has at least `count`. */
const ensureGenerators = (count: number): void => {
  while (generatorCount < count) {
    write(keyedBytes('SCS::generators', new Uint8Array(), String(generatorCount), HASH_BYTES_PER_GENERATOR * BATCH));
    curve().extend();
    generatorCount += BATCH;
  }
};

/** Returns the number of bits in the widest number, including its sign. */
const widthOf = (numbers: readonly bigint[]): number => {
  let usedBits = 0n;
  // In two's complement, a negative number is as wide as its inverted bits.
  for (const number of numbers) usedBits |= number < 0n ? ~number : number;
  return usedBits.toString(2).length + 1;
};

/**
 * Returns the commitment to a vector. The running time depends on the count and width of the
 * numbers, so pass only noised numbers.
 */
export const commitTo = ({ numbers, blinding }: BlindedVector): string => {
  ensureGenerators(numbers.length);
  const bits = widthOf(numbers);
  const words = Math.ceil(bits / 64);
  const input = concat(scalarBytes(blinding), packIntegers(numbers, words));
  return pointFrom(input, () => curve().commit(bits))!;
};

/** Returns undefined if any input is not a valid point. */
export const addPoints = (points: readonly string[]): string | undefined =>
  points.every(({ length }) => length === 2 * POINT_BYTES)
    ? pointFrom(fromHex(IDENTITY_POINT + points.join('')), () => curve().add())
    : undefined;

/** Returns undefined if the point is invalid. */
export const multiplyPoint = (scalar: bigint, point: string): string | undefined =>
  pointFrom(concat(scalarBytes(scalar), fromHex(point)), () => curve().multiply());

/** Adds two openings of the same length. */
export const addBlinded = (a: BlindedVector, b: BlindedVector): BlindedVector => ({
  numbers: a.numbers.map((n, i) => n + b.numbers[i]!),
  blinding: reduceScalar(a.blinding + b.blinding),
});
export const negateBlinded = ({ numbers, blinding }: BlindedVector): BlindedVector => ({
  numbers: numbers.map((n) => -n),
  blinding: reduceScalar(-blinding),
});
export const zeros = (length: number): BlindedVector => ({ numbers: Array.from({ length }, () => 0n), blinding: 0n });
