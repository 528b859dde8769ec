/** Deterministic keys for tests: a name gives a seed. Nothing here is secret. */
import { hex, utf8 } from '../core/encoding/bytes.ts';
import { sha3 } from '../core/encoding/hash.ts';
import { addressOf, keepTestKey, publicKeyOf } from '../core/keys.ts';

export interface TestKey {
  readonly seed: string;
  readonly publicKey: string;
  readonly address: string;
}
/** Derives 32 bytes from the text, in hex. */
export const digestOf = (text: string): string => hex(sha3(utf8(`SCS testing ${text}`)));
const made = new Map<string, TestKey>();
const seeds = new Map<string, string>();
/** Returns the seed of a key that `testKey` has made. */
export const knownSeed = (publicKey: string): string | undefined => seeds.get(publicKey);
export const testKey = (name: string): TestKey => {
  const known = made.get(name);
  if (known) return known;
  const key = newKey(name);
  made.set(name, key);
  seeds.set(key.publicKey, key.seed);
  return key;
};
const newKey = (name: string): TestKey => {
  const seed = digestOf(name);
  keepTestKey(seed);
  const publicKey = publicKeyOf(seed);
  return { seed, publicKey, address: addressOf(publicKey) };
};
export const masterKey = (index: number): TestKey => testKey(`master ${index}`);
export const actorKey = (name: string): TestKey => testKey(`actor ${name}`);
/** `vault` is `namespace/name`. */
export const vaultKey = (vault: string): TestKey => testKey(`vault ${vault}`);
