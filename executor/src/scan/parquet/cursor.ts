/** Reads bytes in order, and never beyond their end. */

/** A file is not valid Parquet. The message never quotes a value of the file. */
export class MalformedParquet extends Error {}

export const check: (holds: boolean, problem: string) => asserts holds = (holds, problem) => {
  if (!holds) throw new MalformedParquet(problem);
};

/** Whole words are loaded, so up to so many bytes behind the last value are looked at. */
export const SLACK_BYTES = 16;
const MAX_VARINT_BYTES = 10;

const withSlack = (bytes: Uint8Array): Uint8Array => {
  if (bytes.byteOffset + bytes.length + SLACK_BYTES <= bytes.buffer.byteLength) return bytes;
  const copy = new Uint8Array(bytes.length + SLACK_BYTES);
  copy.set(bytes);
  return copy;
};

export class Cursor {
  readonly bytes: Uint8Array;
  /** A view of the bytes and of the slack behind them, which may hold anything. */
  readonly view: DataView;
  #at = 0;

  constructor(bytes: Uint8Array) {
    const { buffer, byteOffset } = withSlack(bytes);
    this.bytes = new Uint8Array(buffer, byteOffset, bytes.length);
    this.view = new DataView(buffer, byteOffset, bytes.length + SLACK_BYTES);
  }

  /** Returns the offset of the skipped bytes. */
  skip(count: number): number {
    const start = this.#at;
    check(count >= 0 && count <= this.bytes.length - start, 'the bytes end too early');
    this.#at = (start + count) | 0;
    return start;
  }

  take(count: number): Uint8Array {
    return this.bytes.subarray(this.skip(count), this.#at);
  }

  byte(): number {
    return this.bytes[this.skip(1)]!;
  }

  int32(): number {
    return this.view.getInt32(this.skip(4), true);
  }

  /** An unsigned LEB128 number. It is exact below 2^53. */
  varint(): number {
    let value = 0;
    for (let i = 0, scale = 1; i < MAX_VARINT_BYTES; i++, scale *= 128) {
      const byte = this.byte();
      value += (byte & 127) * scale;
      if (byte < 128) return value;
    }
    throw new MalformedParquet('a number is too long');
  }

  /** A signed number of 64 bits in zigzag encoding, as its lower and upper half. */
  zigzag(): [low: number, high: number] {
    const start = this.#at;
    this.varint();
    const stored = this.bytes.subarray(start, this.#at).reduceRight((sum, byte) => 128n * sum + BigInt(byte & 127), 0n);
    const value = (stored >> 1n) ^ -(stored & 1n);
    return [Number(BigInt.asIntN(32, value)), Number(BigInt.asIntN(32, value >> 32n))];
  }
}
