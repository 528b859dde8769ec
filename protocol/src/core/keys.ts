/**
 * Ed25519 keys and Aptos addresses (rules N5, G4). Verification is a pure function; node:crypto is used because it is
 * 13-20 times faster than a pure JavaScript curve (docs/design/agreement.md, "Encodings and cryptography"). Keys and
 * signatures are bare lowercase hex.
 */
import {
  createPrivateKey,
  createPublicKey,
  hash,
  type KeyObject,
  sign as signBytes,
  verify as verifyBytes,
} from 'node:crypto';
import { concat, fromHex, hex } from './encoding/bytes.ts';
import { sha3 } from './encoding/hash.ts';
import { RecentCache } from './recent-cache.ts';

const SPKI_ED25519 = fromHex('302a300506032b6570032100');
const PKCS8_ED25519 = fromHex('302e020100300506032b657004220420');
const SINGLE_ED25519_SCHEME = Uint8Array.of(0);

export const isPublicKey = (key: string): boolean => /^[0-9a-f]{64}$/.test(key);
export const isSignature = (signature: string): boolean => /^[0-9a-f]{128}$/.test(signature);
export const isAddress = (address: string): boolean => /^0x[0-9a-f]{64}$/.test(address);

/**
 * Caches recent valid signatures. A master applies a command on arrival, when proposing and when
 * validating a block, and verification dominates that cost. Invalid signatures are not cached,
 * because anybody can send any number of them.
 */
const verified = new RecentCache<true>(8192);

/** Also returns false for a malformed key or signature, so untrusted input never throws. */
export const verifySignature = (publicKey: string, message: Uint8Array, signature: string): boolean => {
  if (!isPublicKey(publicKey) || !isSignature(signature)) return false;
  const cacheKey = hash('sha256', `${publicKey}${signature}${hash('sha256', message)}`, 'binary');
  return (
    verified.get(cacheKey) ??
    (verifyBytes(null, message, keyObjectOf(publicKey), fromHex(signature)) && verified.keep(cacheKey, true))
  );
};

/** Caches parsed keys, which recur often. */
const parsed = new RecentCache<KeyObject>(2048);
const parse = (publicKey: string): KeyObject => {
  // OpenSSL takes a JWK's bytes as they are, but tries all its decoders on DER.
  const x = Buffer.from(publicKey, 'hex').toString('base64url');
  return createPublicKey({ key: { kty: 'OKP', crv: 'Ed25519', x }, format: 'jwk' });
};
const keyObjectOf = (publicKey: string): KeyObject => parsed.get(publicKey) ?? parsed.keep(publicKey, parse(publicKey));

/** Signs with a 32-byte seed in hex. Signatures are deterministic (RFC 8032). */
export const sign = (seed: string, message: Uint8Array): string => signerOf(seed)(message);
/**
 * Parses the key once for repeated signing, since parsing costs several times more than signing.
 */
export const signerOf = (seed: string): ((message: Uint8Array) => string) => {
  const key = privateKeyOf(seed);
  return (message) => hex(signBytes(null, message, key));
};

export const publicKeyOf = (seed: string): string => {
  const spki = createPublicKey(privateKeyOf(seed)).export({ format: 'der', type: 'spki' });
  return hex(spki.subarray(SPKI_ED25519.length));
};

/** Returns the Aptos address of a single Ed25519 key, SHA3-256(key || 0x00), in long form. */
export const addressOf = (publicKey: string): string => `0x${hex(sha3(fromHex(publicKey), SINGLE_ED25519_SCHEME))}`;

/** Only tests fill this map, so a program keeps no private key here. */
const testKeys = new Map<string, KeyObject>();
/** For tests: parses a seed that is no secret once, and keeps it for all its signatures. */
export const keepTestKey = (seed: string): void => void testKeys.set(seed, privateKeyOf(seed));

const privateKeyOf = (seed: string): KeyObject =>
  testKeys.get(seed) ??
  createPrivateKey({ key: Buffer.from(concat(PKCS8_ED25519, fromHex(seed))), format: 'der', type: 'pkcs8' });
