/** Issues X.509 certificates (RFC 5280) over P-256, for a cluster that lives on one machine. */
import {
  createPrivateKey,
  createPublicKey,
  generateKeyPairSync,
  randomBytes,
  sign,
  X509Certificate,
} from 'node:crypto';
import { isIP } from 'node:net';
import { bits, explicit, integer, octets, oid, sequence, setOf, tagged, time, utf8, yes } from './der.ts';

/** A certificate and its private key, both in PEM. */
export type Certificate = { certificate: string; key: string };

export type Subject = { user: string; groups?: readonly string[] };

const validityMs = 365 * 24 * 3600 * 1000;
const backdateMs = 3600 * 1000;

/** The object identifiers, by their names in the standards. */
const OIDS = {
  commonName: oid('2.5.4.3'),
  organizationName: oid('2.5.4.10'),
  keyUsage: oid('2.5.29.15'),
  subjectAltName: oid('2.5.29.17'),
  basicConstraints: oid('2.5.29.19'),
  extKeyUsage: oid('2.5.29.37'),
  serverAuth: oid('1.3.6.1.5.5.7.3.1'),
  clientAuth: oid('1.3.6.1.5.5.7.3.2'),
  ecdsaWithSha256: oid('1.2.840.10045.4.3.2'),
};
const SIGNATURE_ALGORITHM = sequence(OIDS.ecdsaWithSha256);
/** Versions count from zero. */
const VERSION_3 = integer(Buffer.from([2]));

/** Each value is a bit string: one byte of flags, and the number of unused bits at its end. */
const KEY_USAGES = {
  digitalSignature: bits(Buffer.from([0b1000_0000]), 7),
  keyCertSignAndCrlSign: bits(Buffer.from([0b0000_0110]), 1),
};

const VERSION_TAG = 0;
const EXTENSIONS_TAG = 3;
const DNS_NAME_TAG = 0x82;
const IP_ADDRESS_TAG = 0x87;

const nameAttribute = (id: Buffer, value: string): Buffer => setOf(sequence(id, utf8(value)));

const distinguishedName = ({ user, groups = [] }: Subject): Buffer =>
  sequence(...groups.map((group) => nameAttribute(OIDS.organizationName, group)), nameAttribute(OIDS.commonName, user));

const alternativeName = (host: string): Buffer => {
  const ipVersion = isIP(host);
  if (ipVersion === 6) throw new Error(`IPv6 is not used here: ${host}`);
  if (ipVersion === 4) return tagged(IP_ADDRESS_TAG, Buffer.from(host.split('.').map(Number)));
  return tagged(DNS_NAME_TAG, Buffer.from(host, 'latin1'));
};

const extension = (id: Buffer, value: Buffer): Buffer => sequence(id, octets(value));
const criticalExtension = (id: Buffer, value: Buffer): Buffer => sequence(id, yes, octets(value));

type Kind = { authority: true } | { authority: false; hosts: readonly string[] };

const extensionsOf = (kind: Kind): Buffer[] => {
  if (kind.authority) {
    const authorityMark = criticalExtension(OIDS.basicConstraints, sequence(yes));
    return [authorityMark, criticalExtension(OIDS.keyUsage, KEY_USAGES.keyCertSignAndCrlSign)];
  }
  const keyUsage = criticalExtension(OIDS.keyUsage, KEY_USAGES.digitalSignature);
  if (kind.hosts.length === 0) return [keyUsage, extension(OIDS.extKeyUsage, sequence(OIDS.clientAuth))];
  return [
    keyUsage,
    extension(OIDS.extKeyUsage, sequence(OIDS.serverAuth, OIDS.clientAuth)),
    extension(OIDS.subjectAltName, sequence(...kind.hosts.map(alternativeName))),
  ];
};

const pem = (label: string, der: Buffer): string => {
  const lines = der.toString('base64').match(/.{1,64}/g) ?? [];
  return `-----BEGIN ${label}-----\n${lines.join('\n')}\n-----END ${label}-----\n`;
};

/** The leading 1 keeps the number positive. */
const randomSerialNumber = (): Buffer => integer(Buffer.concat([Buffer.from([1]), randomBytes(15)]));

const validityFromNow = (): Buffer => {
  const notBefore = new Date(Date.now() - backdateMs);
  const notAfter = new Date(Date.now() + validityMs);
  return sequence(time(notBefore), time(notAfter));
};

/** Makes a key and its certificate, which is self-signed if there is no issuer. */
const build = (subject: Subject, kind: Kind, issuer?: Certificate): Certificate => {
  const pair = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const key = pair.privateKey.export({ type: 'pkcs8', format: 'pem' }).toString();
  const signingKey = issuer === undefined ? pair.privateKey : createPrivateKey(issuer.key);
  const issuerSubject = issuer === undefined ? subject : { user: commonName(issuer) };
  const toBeSigned = sequence(
    explicit(VERSION_TAG, VERSION_3),
    randomSerialNumber(),
    SIGNATURE_ALGORITHM,
    distinguishedName(issuerSubject),
    validityFromNow(),
    distinguishedName(subject),
    pair.publicKey.export({ type: 'spki', format: 'der' }),
    explicit(EXTENSIONS_TAG, sequence(...extensionsOf(kind))),
  );
  const signature = sign('sha256', toBeSigned, signingKey);
  return { certificate: pem('CERTIFICATE', sequence(toBeSigned, SIGNATURE_ALGORITHM, bits(signature))), key };
};

const commonName = (issuer: Certificate): string => {
  const line = new X509Certificate(issuer.certificate).subject.split('\n').find((part) => part.startsWith('CN='));
  if (line === undefined) throw new Error('the issuing certificate has no common name');
  return line.slice('CN='.length);
};

/** A new certificate authority, valid for a year. */
export const newAuthority = (name: string): Certificate => build({ user: name }, { authority: true });

/**
 * A certificate for a server (with `hosts`) or a client (without): Kubernetes reads CN as the user
 * and O as its groups.
 */
export const issue = (authority: Certificate, subject: Subject, hosts: readonly string[] = []): Certificate =>
  build(subject, { authority: false, hosts }, authority);

/** A new key and its certificate request (RFC 2986), both in PEM. */
export const newRequest = (subject: Subject): { request: string; key: string } => {
  const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const version1 = integer(Buffer.from([0]));
  const noAttributes = explicit(0, Buffer.alloc(0));
  const keyInfo = publicKey.export({ type: 'spki', format: 'der' });
  const toBeSigned = sequence(version1, distinguishedName(subject), keyInfo, noAttributes);
  const signature = sign('sha256', toBeSigned, privateKey);
  return {
    request: pem('CERTIFICATE REQUEST', sequence(toBeSigned, SIGNATURE_ALGORITHM, bits(signature))),
    key: privateKey.export({ type: 'pkcs8', format: 'pem' }).toString(),
  };
};

/** Key pair that signs service-account tokens. */
export const newServiceAccountKeys = (): { privateKey: string; publicKey: string } => {
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  return {
    privateKey: privateKey.export({ type: 'sec1', format: 'pem' }).toString(),
    publicKey: createPublicKey(privateKey).export({ type: 'spki', format: 'pem' }).toString(),
  };
};
