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
const parsedCertificates = new RecentCache<ParsedCertificate>(128);
/** Accepts only the exact PEM that OpenSSL would write, so that no byte can differ unnoticed. */
export const readCertificate = (pem: string): ParsedCertificate | undefined => {
  const cached = parsedCertificates.get(pem);
  if (cached) return cached;
  const certificate = anyCertificate(pem);
  return certificate?.toString() === pem ? parsedCertificates.keep(pem, certificate) : undefined;
};
export const pemsIn = (text: string): readonly string[] =>
  text.match(/-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----\n?/g) ?? [];

/** Caches the verified issuer of each certificate. */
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

// Tags of DER nodes.
const INTEGER = 0x02;
const SEQUENCE = 0x30;
const BIT_STRING = 0x03;
const UTC_TIME = 0x17;

/** The algorithm's identifier, in DER. */
const ECDSA_WITH_SHA256 = fromHex('300a06082a8648ce3d040302');

/** Returns no items for anything but a well-formed sequence. */
const sequenceItems = (node: DerNode | undefined): readonly DerNode[] => {
  if (node?.tag !== SEQUENCE) return [];
  return derNodes(node.value) ?? [];
};

/** Reads YYMMDDhhmmssZ or YYYYMMDDhhmmssZ as milliseconds since 1970. */
const timeOf = ({ tag, value }: DerNode): number => {
  const century = tag === UTC_TIME ? '20' : '';
  const compact = `${century}${Buffer.from(value).toString()}`;
  const iso8601 = compact.replace(/^(....)(..)(..)(..)(..)/, '$1-$2-$3T$4:$5:');
  return Date.parse(iso8601);
};
const normalizeSerial = (digits: string): string => digits.toLowerCase().replace(/^0+/, '');

export const serialOf = ({ serialNumber }: ParsedCertificate): string => normalizeSerial(serialNumber);

interface SignedList {
  readonly body: DerNode;
  readonly algorithm: DerNode;
  readonly signature: Uint8Array;
}
/** Returns undefined unless the bytes are one sequence of a body, an algorithm and a signature. */
const parseSignedList = (der: Uint8Array): SignedList | undefined => {
  const [outer, ...trailingNodes] = derNodes(der) ?? [];
  const [body, algorithm, signature, ...extraItems] = sequenceItems(outer);
  if (!body || !algorithm || signature?.tag !== BIT_STRING) return undefined;
  const unusedBits = signature.value[0];
  if (unusedBits !== 0 || trailingNodes.length > 0 || extraItems.length > 0) return undefined;
  return { body, algorithm, signature: signature.value.subarray(1) };
};

/** Intel signs with ECDSA, and AMD with RSASSA-PSS and SHA-384. */
const signsList = (issuer: ParsedCertificate, { body, algorithm, signature }: SignedList): boolean =>
  unlessMalformed(() => {
    const key = issuer.publicKey;
    return key.asymmetricKeyType === 'ec'
      ? equalBytes(algorithm.whole, ECDSA_WITH_SHA256) && verify('sha256', body.whole, key, signature)
      : verify('sha384', body.whole, { key, padding: constants.RSA_PKCS1_PSS_PADDING }, signature);
  }) === true;

/** Returns undefined if the entries are malformed. A list that revokes nothing leaves them out. */
const revokedSerials = (entries: DerNode | undefined): string[] | undefined => {
  if (entries?.tag !== SEQUENCE) return [];
  return derNodes(entries.value)?.map((entry) => {
    const [serial] = sequenceItems(entry);
    return serial ? normalizeSerial(hex(serial.value)) : '';
  });
};

export interface RevocationList {
  readonly valid: ValidityPeriod;
  /** In hex, without leading zeros. */
  readonly serials: readonly string[];
  revokes(certificate: ParsedCertificate): boolean;
}
/** Parses a version 2 CRL in DER (RFC 5280, 5.1). Returns undefined unless `issuer` signed it. */
export const revocationList = (der: Uint8Array, issuer: ParsedCertificate): RevocationList | undefined => {
  const list = parseSignedList(der);
  if (!list) return undefined;
  const [version, _algorithm, _issuerName, thisUpdate, nextUpdate, entries] = sequenceItems(list.body);
  // The issuer signs certificates too, and those begin with another tag.
  if (version?.tag !== INTEGER || !thisUpdate || !nextUpdate) return undefined;
  if (!signsList(issuer, list)) return undefined;
  const serials = revokedSerials(entries);
  if (!serials) return undefined;
  return {
    valid: { from: timeOf(thisUpdate), until: timeOf(nextUpdate) },
    serials,
    revokes: (certificate) => serials.includes(serialOf(certificate)),
  };
};

/** The object identifier of a name's CN, in DER. */
const COMMON_NAME = fromHex('0603550403');

/** Reads a CRL's issuer and dates without checking its signature, so nothing may trust them. */
export const listHeading = (der: Uint8Array): { readonly issuer: string; readonly until: number } | undefined => {
  const [version, _algorithm, issuerName, _thisUpdate, nextUpdate] = sequenceItems(parseSignedList(der)?.body);
  if (version?.tag !== INTEGER || !nextUpdate) return undefined;
  const [, name] =
    sequenceItems(issuerName)
      .map(({ value }) => sequenceItems(derNodes(value)?.[0]))
      .find(([type]) => type && equalBytes(type.whole, COMMON_NAME)) ?? [];
  const until = timeOf(nextUpdate);
  return name && !Number.isNaN(until) ? { issuer: Buffer.from(name.value).toString(), until } : undefined;
};
