/**
 * Creates TLS certificates for `kubectl symphony keygen` (rules N5, N10). Every registered Ed25519
 * key is its own certificate authority. A certificate's identity is a SAN URI:
 * `scs://master/<index>` or `scs://enterprise/<address>`.
 */
import '@abraham/reflection';
import { randomBytes, webcrypto } from 'node:crypto';
import {
  BasicConstraintsExtension,
  ExtendedKeyUsageExtension,
  KeyUsageFlags,
  KeyUsagesExtension,
  PemConverter,
  SubjectAlternativeNameExtension,
  X509Certificate,
  X509CertificateGenerator,
} from '@peculiar/x509';

const ED25519 = { name: 'Ed25519' } as const;
const SERVER_AUTH = '1.3.6.1.5.5.7.3.1';
const CLIENT_AUTH = '1.3.6.1.5.5.7.3.2';
/** The DER header that turns a 32-byte Ed25519 seed into a PKCS #8 key (RFC 8410). */
const PKCS8_PREFIX = Buffer.from('302e020100300506032b657004220420', 'hex');

export interface Authority {
  readonly certificatePem: string;
}
export interface TlsIdentity {
  /** The leaf certificate, followed by its authority's. */
  readonly certificatePem: string;
  readonly keyPem: string;
}

const keyPair = async (seedHex: string): Promise<webcrypto.CryptoKeyPair> => {
  const pkcs8 = Buffer.concat([PKCS8_PREFIX, Buffer.from(seedHex, 'hex')]);
  const privateKey = await webcrypto.subtle.importKey('pkcs8', pkcs8, ED25519, true, ['sign']);
  const jwk = await webcrypto.subtle.exportKey('jwk', privateKey);
  const publicKey = await webcrypto.subtle.importKey('jwk', { kty: 'OKP', crv: 'Ed25519', x: jwk.x! }, ED25519, true, [
    'verify',
  ]);
  return { privateKey, publicKey };
};

/** Creates a registered key's authority. `identity` is the URI that its certificates may carry. */
export const createAuthority = async (
  seedHex: string,
  identity: string,
  notBefore: Date,
  years: number,
): Promise<Authority> => {
  const certificate = await X509CertificateGenerator.createSelfSigned(
    {
      serialNumber: randomBytes(15).toString('hex'),
      name: `CN=${commonName(identity)} authority`,
      notBefore,
      notAfter: yearsAfter(notBefore, years),
      keys: await keyPair(seedHex),
      signingAlgorithm: ED25519,
      extensions: [
        new BasicConstraintsExtension(true, 0, true),
        new KeyUsagesExtension(KeyUsageFlags.keyCertSign | KeyUsageFlags.cRLSign, true),
      ],
    },
    webcrypto as typeof globalThis.crypto,
  );
  return { certificatePem: certificate.toString('pem') };
};

/** Issues a new key with a certificate for client and server use. */
export const issueCertificate = async (
  authority: Authority,
  authoritySeedHex: string,
  identity: string,
  notBefore: Date,
  years: number,
): Promise<TlsIdentity> => {
  const keys = (await webcrypto.subtle.generateKey(ED25519, true, ['sign', 'verify'])) as webcrypto.CryptoKeyPair;
  const issuer = new X509Certificate(authority.certificatePem);
  const certificate = await X509CertificateGenerator.create(
    {
      serialNumber: randomBytes(15).toString('hex'),
      subject: `CN=${commonName(identity)}`,
      issuer: issuer.subject,
      notBefore,
      notAfter: yearsAfter(notBefore, years),
      publicKey: keys.publicKey,
      signingKey: (await keyPair(authoritySeedHex)).privateKey,
      signingAlgorithm: ED25519,
      extensions: [
        new BasicConstraintsExtension(false, undefined, true),
        new KeyUsagesExtension(KeyUsageFlags.digitalSignature, true),
        new ExtendedKeyUsageExtension([SERVER_AUTH, CLIENT_AUTH]),
        new SubjectAlternativeNameExtension([{ type: 'url', value: identity }]),
      ],
    },
    webcrypto as typeof globalThis.crypto,
  );
  const pkcs8 = await webcrypto.subtle.exportKey('pkcs8', keys.privateKey);
  return {
    certificatePem: `${certificate.toString('pem')}\n${authority.certificatePem}\n`,
    keyPem: PemConverter.encode(pkcs8, 'PRIVATE KEY'),
  };
};

/**
 * Cuts the name at 40 characters, so that it stays within X.509's limit of 64 even with the suffix
 * " authority". `isAuthorityOf` in member-authority.ts expects the same cut.
 */
const commonName = (identity: string): string =>
  identity
    .replace('scs://', '')
    .replace(/[/,=+]/g, '-')
    .slice(0, 40);
/** RFC 5280, 4.1.2.5, gives this date to a certificate that does not expire. */
const NO_EXPIRY_MS = Date.UTC(9999, 11, 31, 23, 59, 59);
const yearsAfter = (from: Date, years: number): Date =>
  new Date(Math.min(from.getTime() + years * 365 * 86_400_000, NO_EXPIRY_MS));
