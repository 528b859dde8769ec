import { hash } from 'node:crypto';
import { concat, utf8 } from './bytes.ts';

declare const digestOf: unique symbol;
/** A SHA3-256 digest in lowercase hex. The type parameter keeps different kinds of digest apart. */
export type Digest<Of extends string> = string & { readonly [digestOf]: Of };

/** A reusable buffer for short inputs. The most common input is two digests and a byte. */
const scratch = new Uint8Array(512);
const joined = (parts: readonly Uint8Array[]): Uint8Array => {
  if (parts.length === 1) return parts[0]!;
  let length = 0;
  for (const part of parts) {
    if (length + part.length > scratch.length) return concat(...parts);
    scratch.set(part, length);
    length += part.length;
  }
  return scratch.subarray(0, length);
};

/**
 * Returns SHA3-256 as a string with one character per byte. Compared with a Buffer, this takes half
 * the time and a fifth of the memory.
 */
export const sha3Characters = (bytes: Uint8Array): string => hash('sha3-256', bytes, 'binary');
export const bytesOfCharacters = (characters: string): Uint8Array => {
  const bytes = new Uint8Array(characters.length);
  for (let i = 0; i < bytes.length; i++) bytes[i] = characters.charCodeAt(i);
  return bytes;
};
export const sha3 = (...parts: readonly Uint8Array[]): Uint8Array => bytesOfCharacters(sha3Characters(joined(parts)));

/**
 * Returns the domain-separated digest SHA3-256(len(tag) || tag || parts). This mirrors
 * `scs::digest` in Move.
 */
export const taggedHash = (tag: string, ...parts: readonly Uint8Array[]): Uint8Array => sha3(prefixOf(tag), ...parts);

/** Caches encoded tags. The limit only matters if a tag comes from outside the code. */
const prefixes = new Map<string, Uint8Array>();
const MAX_PREFIXES = 1024;
const prefixOf = (tag: string): Uint8Array => {
  const known = prefixes.get(tag);
  if (known) return known;
  const name = utf8(tag);
  const prefix = concat(Uint8Array.of(name.length), name);
  if (prefixes.size < MAX_PREFIXES) prefixes.set(tag, prefix);
  return prefix;
};

export const digest = <Of extends string>(of: Of, ...parts: readonly Uint8Array[]): Digest<Of> =>
  hash('sha3-256', joined([prefixOf(`SCS::${of}`), ...parts]), 'hex') as Digest<Of>;

export const sha256Hex = (bytes: Uint8Array): string => hash('sha256', bytes, 'hex');
export const sha384Hex = (bytes: Uint8Array): string => hash('sha384', bytes, 'hex');

export const isDigest = (text: string): boolean => /^[0-9a-f]{64}$/.test(text);

/** The first four bytes of MD5, which DuckDB can compute too. No security may rest on it. */
export const md5Prefix = (bytes: Uint8Array): number => hash('md5', bytes, 'buffer').readUInt32BE();
