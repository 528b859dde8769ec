/** The numbers and lists of WebAssembly's binary format (Core Specification 2.0, section 5). */

/**
 * The module is not a valid program. The message is for its author and reveals nothing about
 * records.
 */
export class ModuleRefused extends Error {}
export const refuse = (why: string): never => {
  throw new ModuleRefused(why);
};

export const I32 = 0x7f;
export const I64 = 0x7e;

export class WasmReader {
  readonly #bytes: Uint8Array;
  at = 0;
  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }
  get done(): boolean {
    return this.at >= this.#bytes.length;
  }
  byte(): number {
    return this.#bytes[this.at++] ?? refuse('The module ends too early.');
  }
  /** Reads an unsigned LEB128 number. It can also skip a signed one. */
  number(): number {
    for (let value = 0, weight = 1; ; weight *= 128) {
      const byte = this.byte();
      value += (byte & 0x7f) * weight;
      if (byte < 0x80) return value;
    }
  }
  /** Reads length-prefixed bytes. */
  sized(): Uint8Array {
    const length = this.number();
    this.at += length;
    return this.since(this.at - length);
  }
  list<T>(item: (reader: WasmReader, index: number) => T): T[] {
    return Array.from({ length: this.number() }, (_, index) => item(this, index));
  }
  since(from: number): Uint8Array {
    return this.#bytes.subarray(from, this.at);
  }
}

/** Encodes a number as unsigned LEB128. */
export const unsigned = (value: number): number[] =>
  value < 0x80 ? [value] : [(value & 0x7f) | 0x80, ...unsigned(value >>> 7)];

/** Encodes a number as signed LEB128. */
export const signed = (value: number): number[] =>
  value >= -0x40 && value < 0x40 ? [value & 0x7f] : [(value & 0x7f) | 0x80, ...signed(value >> 7)];
export const sized = (bytes: Uint8Array | readonly number[]): number[] => [...unsigned(bytes.length), ...bytes];
export const encodeVector = (items: readonly (readonly number[])[]): number[] => [
  ...unsigned(items.length),
  ...items.flat(),
];
