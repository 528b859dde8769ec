/** Ed25519 keys and their files. The page keeps a key only in its memory. */
import { sha3_256 } from '@noble/hashes/sha3.js';
import { bytesToHex, hexToBytes } from '@noble/hashes/utils.js';
import { keys } from '../texts.ts';

export interface Key {
  /** The secret and the public key, in hex. */
  readonly seed: string;
  readonly publicKey: string;
  /** The key's account on Aptos. */
  readonly address: string;
  sign(message: Uint8Array): Promise<Uint8Array>;
}

const PKCS8_PREFIX = '302e020100300506032b657004220420';
const APTOS_ED25519_SCHEME = 0;
const MAX_FILE_BYTES = 200;

export const randomBytes = (count: number) => crypto.getRandomValues(new Uint8Array(count));

export const keyOf = async (secret: Uint8Array): Promise<Key> => {
  const seed = bytesToHex(secret);
  const encoded = Uint8Array.from(hexToBytes(PKCS8_PREFIX + seed));
  const privateKey = await crypto.subtle.importKey('pkcs8', encoded, 'Ed25519', true, ['sign']).catch(() => {
    throw new Error(keys.browserTooOld);
  });
  // A JWK's `x` is the public key in Base64url.
  const { x } = await crypto.subtle.exportKey('jwk', privateKey);
  const publicKey = Uint8Array.from(atob(x!.replaceAll('-', '+').replaceAll('_', '/')), (letter) =>
    letter.codePointAt(0)!,
  );
  return {
    seed,
    publicKey: bytesToHex(publicKey),
    address: `0x${bytesToHex(sha3_256(Uint8Array.of(...publicKey, APTOS_ED25519_SCHEME)))}`,
    sign: async (message) => new Uint8Array(await crypto.subtle.sign('Ed25519', privateKey, Uint8Array.from(message))),
  };
};
export const newKey = (): Promise<Key> => keyOf(randomBytes(32));

/** Aptos' form of a secret key (AIP-80), which nobody mistakes for an address. */
export const keyFileText = ({ seed }: Key): string => `ed25519-priv-0x${seed}\n`;

/** A bare `0x…` is refused: it is more likely an address, which everybody knows. */
export const keyOfText = (text: string): Promise<Key> => {
  const seed = /^(?:ed25519-priv-0x)?([0-9a-f]{64})$/i.exec(text.trim())?.[1];
  return seed ? keyOf(hexToBytes(seed)) : Promise.reject(new Error(keys.notAKey));
};
export const keyOfFile = async (file: Blob): Promise<Key> => keyOfText(await file.slice(0, MAX_FILE_BYTES).text());
