/** Certificates and revocation lists as AMD (RSA-PSS) and Intel (ECDSA) sign them, for tests. */
import { constants, sign, X509Certificate, type KeyObject } from 'node:crypto';
import { concat, fromHex, hex, utf8 } from '../../core/encoding/bytes.ts';
import type { ValidityPeriod } from '../../attestation/guest.ts';

export const der = (tag: number, ...parts: readonly Uint8Array[]): Uint8Array => {
  const value = concat(...parts);
  const length =
    value.length < 0x80
      ? [value.length]
      : value.length < 0x100
        ? [0x81, value.length]
        : [0x82, value.length >> 8, value.length & 0xff];
  return concat(Uint8Array.of(tag, ...length), value);
};
export const sequence = (...parts: readonly Uint8Array[]) => der(0x30, ...parts);
export const oid = (dotted: string): Uint8Array => {
  const [a = 0, b = 0, ...rest] = dotted.split('.').map(Number);
  const base128 = (n: number): number[] => (n < 128 ? [n] : [...base128(n >> 7).map((x) => x | 0x80), n & 0x7f]);
  return der(0x06, Uint8Array.from([a * 40 + b, ...rest.flatMap(base128)]));
};
export const integer = (n: number) => der(0x02, n < 128 ? Uint8Array.of(n) : Uint8Array.of(0, n));
export const extension = (id: string, critical: boolean, value: Uint8Array) =>
  sequence(oid(id), ...(critical ? [der(0x01, Uint8Array.of(0xff))] : []), der(0x04, value));
const commonName = (name: string) => sequence(der(0x31, sequence(oid('2.5.4.3'), der(0x0c, utf8(name)))));

const sha384 = sequence(oid('2.16.840.1.101.3.4.2.2'), der(0x05));
/** RSASSA-PSS with SHA-384, MGF1 with SHA-384, salt of 48 bytes. */
const pss = sequence(
  oid('1.2.840.113549.1.1.10'),
  sequence(der(0xa0, sha384), der(0xa1, sequence(oid('1.2.840.113549.1.1.8'), sha384)), der(0xa2, integer(48))),
);

export interface Party {
  readonly name: string;
  readonly serial: number;
  readonly publicKey: KeyObject;
  readonly privateKey: KeyObject;
}
const isRsa = ({ publicKey }: Party): boolean => publicKey.asymmetricKeyType === 'rsa';
const algorithmOf = (issuer: Party) => (isRsa(issuer) ? pss : sequence(oid('1.2.840.10045.4.3.2')));
const signed = (issuer: Party, ...fields: readonly Uint8Array[]): Uint8Array => {
  const body = sequence(...fields);
  const key = issuer.privateKey;
  const signature = isRsa(issuer)
    ? sign('sha384', body, { key, padding: constants.RSA_PKCS1_PSS_PADDING, saltLength: 48 })
    : sign('sha256', body, key);
  return sequence(body, algorithmOf(issuer), der(0x03, Uint8Array.of(0), signature));
};
const time = (ms: number) => der(0x17, utf8(`${new Date(ms).toISOString().slice(2, 19).replaceAll(/\D/g, '')}Z`));
const dates = ({ from, until }: ValidityPeriod) => concat(time(from), time(until));
export const FOR_YEARS: ValidityPeriod = { from: Date.UTC(2020, 0), until: Date.UTC(2049, 0) };

export const AUTHORITY = extension('2.5.29.19', true, sequence(der(0x01, Uint8Array.of(0xff))));
/** Returns a certificate in PEM. */
export const certificate = (
  subject: Party,
  issuer: Party,
  extensions: readonly Uint8Array[],
  valid = FOR_YEARS,
): string =>
  new X509Certificate(
    signed(
      issuer,
      der(0xa0, integer(2)),
      integer(subject.serial),
      algorithmOf(issuer),
      commonName(issuer.name),
      sequence(dates(valid)),
      commonName(subject.name),
      subject.publicKey.export({ format: 'der', type: 'spki' }),
      der(0xa3, sequence(...extensions)),
    ),
  ).toString();

/** Returns a revocation list in DER. */
export const revocations = (issuer: Party, revoked: readonly Party[], valid: ValidityPeriod): Uint8Array => {
  const entries = revoked.map(({ serial }) => sequence(integer(serial), time(valid.from)));
  const number = der(0xa0, sequence(extension('2.5.29.20', false, integer(1))));
  return signed(
    issuer,
    integer(1),
    algorithmOf(issuer),
    commonName(issuer.name),
    dates(valid),
    ...(entries.length > 0 ? [sequence(...entries)] : []),
    number,
  );
};

/** Returns n - s, big-endian. */
export const otherS = (order: bigint, s: Uint8Array): Uint8Array =>
  fromHex((order - BigInt(`0x${hex(s)}`)).toString(16).padStart(2 * s.length, '0'));
