/**
 * Seals data to a public key with HPKE in base mode (RFC 9180: DHKEM(X25519, HKDF-SHA256),
 * HKDF-SHA256, AES-256-GCM). `info` binds the purpose. Signatures inside the payload authenticate
 * the sender. Keys are 32 bytes in hex.
 */
import { createHmac, hash, hkdfSync } from 'node:crypto';
import { Aes256Gcm, CipherSuite, DhkemX25519HkdfSha256, HkdfSha256 } from '@hpke/core';
import { concat, fromHex, hex, utf8 } from '@scs/protocol/core';

type Bytes = ArrayBufferLike | ArrayBufferView;
const bytesOf = (bytes: Bytes): Uint8Array =>
  ArrayBuffer.isView(bytes) ? new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.byteLength) : new Uint8Array(bytes);
/** A synchronous HKDF. The library's makes eight WebCrypto jobs per stream, half of its time. */
class Hkdf extends HkdfSha256 {
  override extract(salt: Bytes, ikm: Bytes): Promise<ArrayBuffer> {
    return Promise.resolve(Uint8Array.from(createHmac('sha256', bytesOf(salt)).update(bytesOf(ikm)).digest()).buffer);
  }
  override extractAndExpand(salt: Bytes, ikm: Bytes, info: Bytes, length: number): Promise<ArrayBuffer> {
    return Promise.resolve(hkdfSync('sha256', bytesOf(ikm), bytesOf(salt), bytesOf(info), length));
  }
}
const suite = new CipherSuite({ kem: new DhkemX25519HkdfSha256(), kdf: new Hkdf(), aead: new Aes256Gcm() });

/** The HPKE `info`. Each use has its own, so data sealed for one cannot be opened as another. */
export type SealPurpose =
  | 'slice-input'
  | 'range-sum'
  | 'slice-release'
  | 'slice-output'
  | 'join-head'
  | 'task-result'
  | 'task-histograms'
  | 'parse-order'
  | 'parse-answer'
  | 'rule-note'
  | 'disclosure';
export interface SealKeyPair {
  /** Both keys are 32 bytes in hex. */
  readonly publicKey: string;
  readonly privateKey: string;
}
export interface Sealed {
  readonly enc: Uint8Array;
  readonly ciphertext: Uint8Array;
}
/** Seals messages in order, binding each to its position in the stream. */
export interface SealContext {
  readonly enc: Uint8Array;
  seal(plaintext: Uint8Array, aad?: Uint8Array): Promise<Uint8Array>;
}
export interface OpenContext {
  /** Throws SealError if the message is altered, out of order or sealed to another key. */
  open(ciphertext: Uint8Array, aad?: Uint8Array): Promise<Uint8Array>;
}
export class SealError extends Error {
  readonly code = 'SealInvalid';
  constructor(cause: unknown) {
    super('sealed bytes do not open with this key, purpose and context', { cause });
    this.name = 'SealError';
  }
}

const orSealError = <T>(work: () => Promise<T>): Promise<T> =>
  work().catch((error: unknown) => {
    throw new SealError(error);
  });

/** Copies bytes into their own ArrayBuffer, so that HPKE never sees a Buffer's shared pool. */
const owned = (bytes: Uint8Array): ArrayBuffer => Uint8Array.from(bytes).buffer;
const infoOf = (purpose: SealPurpose): ArrayBuffer => owned(utf8(`SCS::seal::${purpose}::v1`));

const publicKeyOf = (key: string) => suite.kem.deserializePublicKey(owned(fromHex(key)));
const privateKeyOf = (key: string) => suite.kem.deserializePrivateKey(owned(fromHex(key)));

/** Generates an X25519 key pair. */
export const generateSealKey = async (): Promise<SealKeyPair> => {
  const { publicKey, privateKey } = await suite.kem.generateKeyPair();
  return {
    publicKey: hex(new Uint8Array(await suite.kem.serializePublicKey(publicKey))),
    privateKey: hex(new Uint8Array(await suite.kem.serializePrivateKey(privateKey))),
  };
};

/** Starts a stream sealed to `publicKey`. Throws SealError unless it is an X25519 key. */
export const sealContext = (publicKey: string, purpose: SealPurpose): Promise<SealContext> =>
  orSealError(async () => {
    const sender = await suite.createSenderContext({
      recipientPublicKey: await publicKeyOf(publicKey),
      info: infoOf(purpose),
    });
    return {
      enc: new Uint8Array(sender.enc),
      seal: async (plaintext, aad = new Uint8Array()) =>
        new Uint8Array(await sender.seal(owned(plaintext), owned(aad))),
    };
  });

/** Opens a stream from `sealContext`. Throws SealError if `enc` is malformed. */
export const openContext = async (privateKey: string, purpose: SealPurpose, enc: Uint8Array): Promise<OpenContext> => {
  const recipient = await orSealError(async () =>
    suite.createRecipientContext({
      recipientKey: await privateKeyOf(privateKey),
      enc: owned(enc),
      info: infoOf(purpose),
    }),
  );
  return {
    open: (ciphertext, aad = new Uint8Array()) =>
      orSealError(async () => new Uint8Array(await recipient.open(owned(ciphertext), owned(aad)))),
  };
};

/** Seals one message to `publicKey`, bound to `aad`. */
export const seal = async (
  publicKey: string,
  purpose: SealPurpose,
  plaintext: Uint8Array,
  aad?: Uint8Array,
): Promise<Sealed> => {
  const context = await sealContext(publicKey, purpose);
  return { enc: context.enc, ciphertext: await context.seal(plaintext, aad) };
};
/** Throws SealError unless the key, the purpose and `aad` all match. */
export const open = async (
  privateKey: string,
  purpose: SealPurpose,
  sealed: Sealed,
  aad?: Uint8Array,
): Promise<Uint8Array> => (await openContext(privateKey, purpose, sealed.enc)).open(sealed.ciphertext, aad);

/** Returns a secret that opens only this message and hides the private key. Throws SealError. */
export const messageSecret = (privateKey: string, { enc }: Sealed): Promise<Uint8Array> =>
  orSealError(
    async () =>
      new Uint8Array(await suite.kem.decap({ recipientKey: await privateKeyOf(privateKey), enc: owned(enc) })),
  );
/** Opens a message with its `messageSecret` instead of the private key. */
export const openBySecret = async (
  secret: Uint8Array,
  purpose: SealPurpose,
  { enc, ciphertext }: Sealed,
  aad: Uint8Array,
): Promise<Uint8Array> => {
  const kem = Object.assign(new DhkemX25519HkdfSha256(), { decap: () => Promise.resolve(owned(secret)) });
  const secretSuite = new CipherSuite({ kem, kdf: new Hkdf(), aead: new Aes256Gcm() });
  // The library requires a key, but only `decap` would read it.
  const recipient = { recipientKey: await kem.generateKeyPair(), enc: owned(enc), info: infoOf(purpose) };
  return orSealError(async () => new Uint8Array(await secretSuite.open(recipient, owned(ciphertext), owned(aad))));
};

const ENC_BYTES = 32;
/** Joins `enc` and the ciphertext into the blob that is stored and hashed. */
export const packSealed = ({ enc, ciphertext }: Sealed): Uint8Array => concat(enc, ciphertext);
/** Reverses `packSealed`. A truncated blob gives a `Sealed` that does not open. */
export const unpackSealed = (blob: Uint8Array): Sealed => ({
  enc: blob.slice(0, ENC_BYTES),
  ciphertext: blob.slice(ENC_BYTES),
});

/** The prime of Curve25519's field. Raising to the power P - 2 inverts a number. */
const P = 2n ** 255n - 19n;
const power = (base: bigint, exponent: bigint): bigint =>
  exponent === 0n ? 1n : (power((base * base) % P, exponent >> 1n) * (exponent & 1n ? base : 1n)) % P;

/** Converts an Ed25519 public key to X25519: u = (1 + y) / (1 - y), by RFC 7748, section 4.1. */
export const sealKeyOf = (publicKey: string): string => {
  const y = BigInt.asUintN(255, BigInt(`0x${hex(fromHex(publicKey).toReversed())}`));
  const u = ((1n + y) * power(2n * P + 1n - y, P - 2n)) % P;
  return hex(fromHex(u.toString(16).padStart(64, '0')).toReversed());
};
/** Returns an Ed25519 seed's secret scalar (RFC 8032, section 5.1.5). X25519 clamps it alike. */
export const sealPrivateKeyOf = (seed: string): string => hash('sha512', fromHex(seed), 'hex').slice(0, 64);
