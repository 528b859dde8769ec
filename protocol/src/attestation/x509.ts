/**
 * Certificates, revocation lists and ECDSA, as CPU vendors use them (rule A5). Nothing here throws.
 */
import { constants, createPublicKey, verify, X509Certificate, type KeyObject } from 'node:crypto';
import { concat, equalBytes, fromHex, hex } from '../core/encoding/bytes.ts';
import { derNodes, type DerNode } from '../core/encoding/der.ts';
import { unlessMalformed } from '../core/encoding/malformed.ts';
import { RecentCache } from '../core/recent-cache.ts';
import type { ValidityPeriod } from './guest.ts';

export type ParsedCertificate = X509Certificate;

/** Parses DER, or PEM in any formatting. */
export const anyCertificate = (content: string | Uint8Array): ParsedCertificate | undefined =>
  unlessMalformed(() => new X509Certificate(content));

/** Caches parsed certificates, because all reports of a machine carry the same ones. */
const known = new RecentCache<ParsedCertificate>(128);
/** Accepts only the exact PEM that OpenSSL would write, so that no byte can differ unnoticed. */
export const readCertificate = (pem: string): ParsedCertificate | undefined => {
  const before = known.get(pem);
  if (before) return before;
  const certificate = anyCertificate(pem);
  return certificate?.toString() === pem ? known.keep(pem, certificate) : undefined;
};
export const pemsIn = (text: string): readonly string[] =>
  text.match(/-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----\n?/g) ?? [];

const issuers = new WeakMap<ParsedCertificate, ParsedCertificate>();
export const issuedBy = (certificate: ParsedCertificate, issuer: ParsedCertificate): boolean => {
  if (issuers.get(certificate) === issuer) return true;
  if (!unlessMalformed(() => issuer.ca && certificate.checkIssued(issuer) && certificate.verify(issuer.publicKey)))
    return false;
  issuers.set(certificate, issuer);
  return true;
};
export const validityOf = ({ validFromDate, validToDate }: ParsedCertificate): ValidityPeriod => ({
  from: validFromDate.getTime(),
  until: validToDate.getTime(),
});
export const keyOf = (certificate: ParsedCertificate): KeyObject | undefined =>
  unlessMalformed(() => certificate.publicKey);

/** The group orders are from FIPS 186-4, D.1.2. */
export const P256 = {
  name: 'prime256v1',
  hash: 'sha256',
  order: 0xffffffff00000000ffffffffffffffffbce6faada7179e84f3b9cac2fc632551n,
};
export const P384 = {
  name: 'secp384r1',
  hash: 'sha384',
  order: 0xffffffffffffffffffffffffffffffffffffffffffffffffc7634d81f4372ddf581a0db248b0a77aecec196accc52973n,
};
type Curve = typeof P256;

/** `point` is x || y. */
export const p256Key = (point: Uint8Array): KeyObject | undefined => {
  const half = (from: number): string => Buffer.from(point.subarray(from, from + 32)).toString('base64url');
  return unlessMalformed(() =>
    createPublicKey({ format: 'jwk', key: { kty: 'EC', crv: 'P-256', x: half(0), y: half(32) } }),
  );
};

/** `signature` is r || s, big-endian. */
export const verifyEcdsa = (
  curve: Curve,
  key: KeyObject | undefined,
  message: Uint8Array,
  signature: Uint8Array,
): boolean =>
  key?.asymmetricKeyDetails?.namedCurve === curve.name &&
  unlessMalformed(() => verify(curve.hash, message, { key, dsaEncoding: 'ieee-p1363' }, signature)) === true;

/** RSASSA-PKCS1-v1_5 with SHA-256. The key's numbers are in base64url, as in a JSON Web Key. */
export const verifyRsa = (key: { n: string; e: string }, message: Uint8Array, signature: Uint8Array): boolean =>
  unlessMalformed(() => verify('sha256', message, { format: 'jwk', key: { kty: 'RSA', ...key } }, signature)) === true;

/** Anybody can turn (r, s) into (r, n - s), and hardware gives either. The lower s is canonical. */
export const withLowS = ({ order }: Curve, signature: Uint8Array): Uint8Array => {
  const half = signature.length / 2;
  const s = BigInt(`0x0${hex(signature.subarray(half))}`);
  if (s <= order / 2n || s >= order) return signature;
  return concat(signature.subarray(0, half), fromHex((order - s).toString(16).padStart(2 * half, '0')));
};

const SEQUENCE = 0x30;
const BIT_STRING = 0x03;
const UTC_TIME = 0x17;
const ECDSA_WITH_SHA256 = fromHex('300a06082a8648ce3d040302');
const sequenceItems = (node: DerNode | undefined): readonly DerNode[] =>
  (node?.tag === SEQUENCE && derNodes(node.value)) || [];

/** Reads YYMMDDhhmmssZ or YYYYMMDDhhmmssZ as milliseconds since 1970. */
const timeOf = ({ tag, value }: DerNode): number =>
  Date.parse(
    `${tag === UTC_TIME ? '20' : ''}${Buffer.from(value).toString()}`.replace(
      /^(....)(..)(..)(..)(..)/,
      '$1-$2-$3T$4:$5:',
    ),
  );
const serial = (digits: string): string => digits.toLowerCase().replace(/^0+/, '');

export const serialOf = ({ serialNumber }: ParsedCertificate): string => serial(serialNumber);

/** Intel signs with ECDSA, and AMD with RSASSA-PSS and SHA-384. */
const signsList = (issuer: ParsedCertificate, algorithm: DerNode, body: DerNode, signature: Uint8Array): boolean =>
  unlessMalformed(() => {
    const key = issuer.publicKey;
    return key.asymmetricKeyType === 'ec'
      ? equalBytes(algorithm.whole, ECDSA_WITH_SHA256) && verify('sha256', body.whole, key, signature)
      : verify('sha384', body.whole, { key, padding: constants.RSA_PKCS1_PSS_PADDING }, signature);
  }) === true;

export interface RevocationList {
  readonly valid: ValidityPeriod;
  /** In hex, without leading zeros. */
  readonly serials: readonly string[];
  revokes(certificate: ParsedCertificate): boolean;
}
/** Parses a version 2 CRL in DER (RFC 5280, 5.1). Returns undefined unless `issuer` signed it. */
export const revocationList = (der: Uint8Array, issuer: ParsedCertificate): RevocationList | undefined => {
  const [outer, ...after] = derNodes(der) ?? [];
  const [body, algorithm, signature, ...more] = sequenceItems(outer);
  if (
    !body ||
    !algorithm ||
    signature?.tag !== BIT_STRING ||
    signature.value[0] !== 0 ||
    after.length + more.length > 0
  )
    return undefined;
  const [version, , , thisUpdate, nextUpdate, entries] = sequenceItems(body);
  // The issuer signs certificates too, and those begin with another tag.
  if (version?.tag !== 0x02 || !thisUpdate || !nextUpdate) return undefined;
  if (!signsList(issuer, algorithm, body, signature.value.subarray(1))) return undefined;
  const revoked = entries?.tag === SEQUENCE ? derNodes(entries.value) : [];
  const serials = revoked?.map((entry) => serial(hex(sequenceItems(entry)[0]?.value ?? new Uint8Array())));
  return (
    serials && {
      valid: { from: timeOf(thisUpdate), until: timeOf(nextUpdate) },
      serials,
      revokes: (certificate) => serials.includes(serialOf(certificate)),
    }
  );
};
