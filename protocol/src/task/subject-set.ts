/**
 * An immutable set of a Vault's subjects, as one bit for each subject ID. A Vault numbers its
 * subjects densely, so a hundred million of them take 12.5 MB.
 */
import { digest, type Digest } from '../core/encoding/hash.ts';

/** Subject IDs lie below this number. */
export const SUBJECT_ID_LIMIT = 2 ** 32;

const BITS_SET = Uint8Array.from({ length: 256 }, (_, byte) => byte.toString(2).replaceAll('0', '').length);
const countBits = (bytes: Uint8Array): number => {
  let count = 0;
  for (let at = 0; at < bytes.length; at++) count += BITS_SET[bytes[at]!]!;
  return count;
};

export class SubjectSet {
  /** Bit i, counted from the lowest bit of byte 0, stands for ID i. The last byte is not zero. */
  readonly bytes: Uint8Array;
  #size: number | undefined;
  #digest: Digest<'subjects'> | undefined;
  private constructor(bytes: Uint8Array) {
    let length = bytes.length;
    while (length > 0 && bytes[length - 1] === 0) length--;
    this.bytes = bytes.subarray(0, length);
  }

  /** The set keeps `bytes`, so the caller must not change them. */
  static fromBytes(bytes: Uint8Array): SubjectSet {
    return new SubjectSet(bytes);
  }
  /** The IDs may come in any order. */
  static of(ids: ArrayLike<number>): SubjectSet {
    let highest = 0;
    for (let i = 0; i < ids.length; i++) highest = Math.max(highest, ids[i]!);
    const bytes = new Uint8Array((highest >>> 3) + 1);
    for (let i = 0; i < ids.length; i++) bytes[ids[i]! >>> 3]! |= 1 << (ids[i]! & 7);
    return new SubjectSet(bytes);
  }

  get size(): number {
    return (this.#size ??= countBits(this.bytes));
  }
  has(id: number): boolean {
    return (((this.bytes[id >>> 3] ?? 0) >> (id & 7)) & 1) === 1;
  }
  /** Returns the IDs from `from` on and below `below`, in ascending order. */
  ids(from = 0, below = SUBJECT_ID_LIMIT): Uint32Array {
    const first = Math.floor(from / 8);
    const bytes = this.bytes.subarray(first, Math.ceil(below / 8));
    const ids = new Uint32Array(countBits(bytes));
    let count = 0;
    for (let at = 0; at < bytes.length; at++)
      // `bits & -bits` is the lowest set bit, and `bits &= bits - 1` clears it.
      for (let bits = bytes[at]!; bits !== 0; bits &= bits - 1) {
        const id = (first + at) * 8 + 31 - Math.clz32(bits & -bits);
        if (id >= from && id < below) ids[count++] = id;
      }
    return ids.subarray(0, count);
  }
  without({ bytes: others }: SubjectSet): SubjectSet {
    const bytes = new Uint8Array(this.bytes);
    for (let at = Math.min(bytes.length, others.length) - 1; at >= 0; at--) bytes[at]! &= ~others[at]!;
    return new SubjectSet(bytes);
  }
  digest(): Digest<'subjects'> {
    return (this.#digest ??= digest('subjects', this.bytes));
  }
}
