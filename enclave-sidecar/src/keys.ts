/** The enclave's keys, which are generated at each start and kept only in memory (rules A1, A2). */
import { createPrivateKey, createPublicKey, diffieHellman, randomBytes, type KeyObject } from 'node:crypto';
import { hex, publicKeyOf, signStatement, type StatementKind } from '@scs/protocol/core';
import { generateSealKey } from '@scs/proto';

export interface EnclaveKeys {
  /** The Ed25519 and X25519 public keys, in hex. */
  readonly signKey: string;
  readonly sealKey: string;
  sign(kind: StatementKind, genesis: string, statement: unknown): string;
  /** Returns the X25519 private key in hex. Throws once the keys are wiped. */
  sealPrivateKey(): string;
  /** Returns the secret shared only with the enclave that owns this seal key (M3). */
  secretWith(sealKey: string): Uint8Array;
  /**
   * Erases the keys as far as possible. Strings made from the seed remain until garbage collection.
   */
  wipe(): void;
}

const base64url = (key: string): string => Buffer.from(key, 'hex').toString('base64url');
const jwkOf = (publicKey: string) => ({ kty: 'OKP', crv: 'X25519', x: base64url(publicKey) });

const agree = (privateKey: KeyObject, sealKey: string): Uint8Array => {
  const publicKey = createPublicKey({ format: 'jwk', key: jwkOf(sealKey) });
  try {
    return diffieHellman({ privateKey, publicKey });
  } catch {
    // OpenSSL rejects a key of small order, whose shared secret is zero. Such a key reveals only
    // its owner's pair masks, which the owner could reveal anyway, so it must not stop the other
    // slices.
    return new Uint8Array(32);
  }
};

export const generateKeys = async (): Promise<EnclaveKeys> => {
  const seed = randomBytes(32);
  const seal = await generateSealKey();
  let sealPrivate: string | undefined = seal.privateKey;
  let agreementKey: KeyObject | undefined = createPrivateKey({
    format: 'jwk',
    key: { ...jwkOf(seal.publicKey), d: base64url(sealPrivate) },
  });
  const unlessWiped = <T>(value: T | undefined): T => {
    if (value === undefined || sealPrivate === undefined) throw new Error('the enclave keys are wiped');
    return value;
  };
  return {
    signKey: publicKeyOf(hex(seed)),
    sealKey: seal.publicKey,
    sign: (kind, genesis, statement) => signStatement(hex(unlessWiped(seed)), kind, genesis, statement),
    sealPrivateKey: () => unlessWiped(sealPrivate),
    secretWith: (sealKey) => agree(unlessWiped(agreementKey), sealKey),
    wipe: () => {
      seed.fill(0);
      sealPrivate = undefined;
      agreementKey = undefined;
    },
  };
};
