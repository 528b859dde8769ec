/**
 * Records an outside observer's view as text, so that two runs can be compared. Keys, digests,
 * signatures and ciphertexts are random, so each is shown by its length and first position.
 */
import { hex } from '@scs/protocol/core';
import { decodeBatch } from '@scs/protocol/economy';
import { decodeEnvelope } from '@scs/protocol/task';

const RANDOM = /[0-9a-f]{64,}|"[A-Za-z0-9+/]{80,}={0,2}"/g;
const JSON_BEGINS = new Set(['{', '['].map((text) => text.charCodeAt(0)));

export class ObserverView {
  readonly #first = new Map<string, number>();
  readonly lines: string[] = [];

  #masked(text: string): string {
    return text.replaceAll(RANDOM, (random) => {
      const number = this.#first.get(random) ?? this.#first.size;
      this.#first.set(random, number);
      return `<${random.length} digits, #${number}>`;
    });
  }
  /** Whether these random digits have been seen. */
  has(random: string): boolean {
    return this.#first.has(random);
  }
  note(what: string, value: unknown): void {
    const shown = JSON.stringify(value, (_, of: unknown) => {
      if (typeof of === 'bigint') return `${of}n`;
      return of instanceof Uint8Array ? hex(of) : of;
    });
    this.lines.push(this.#masked(`${what}: ${shown}`));
  }
  /** Records an entry of the masters' certified state. */
  entry(key: string, value: Uint8Array): void {
    if (JSON_BEGINS.has(value[0]!)) this.lines.push(this.#masked(`${key}: ${Buffer.from(value).toString()}`));
    else if (key.startsWith('envelope/')) this.note(key, decodeEnvelope(value));
    else if (key.startsWith('batch/')) this.note(key, decodeBatch(value));
    else this.note(key, value);
  }
}
