/**
 * Makes a registered authority a trust anchor that does not expire (rule N10;
 * docs/design/governance.md, "Certificates"). An anchor is a name and a key (RFC 5280, 6.1.1), but
 * OpenSSL also checks its dates. An enterprise can't register another authority, so that check
 * would end its membership.
 */
import { X509Certificate } from 'node:crypto';
import { derNodes } from '@scs/protocol/core';

const SEQUENCE = 0x30;
/** A GeneralizedTime of 15 bytes. */
const NO_EXPIRY = Buffer.from('\x18\x0f99991231235959Z', 'latin1');
/** It follows the version, the serial number, the algorithm and the issuer. */
const VALIDITY_FIELD = 4;

const lengthOf = (length: number): number[] => {
  if (length < 0x80) return [length];
  return length < 0x100 ? [0x81, length] : [0x82, length >> 8, length & 0xff];
};
const sequenceOf = (items: readonly Uint8Array[]): Buffer => {
  const value = Buffer.concat(items);
  return Buffer.concat([Uint8Array.of(SEQUENCE, ...lengthOf(value.length)), value]);
};
const itemsOf = (sequence: Uint8Array): Uint8Array[] =>
  derNodes(derNodes(sequence)![0]!.value)!.map(({ whole }) => whole);

/**
 * Returns the authority with another end date. That breaks its signature of itself, which OpenSSL
 * does not check in an anchor. So the result must only be trusted, and never be shown to a peer.
 */
export const withoutExpiry = (authorityPem: string): string => {
  try {
    const [body, ...signature] = itemsOf(new X509Certificate(authorityPem).raw);
    const fields = itemsOf(body!);
    const [notBefore] = itemsOf(fields[VALIDITY_FIELD]!);
    const undated = fields.with(VALIDITY_FIELD, sequenceOf([notBefore!, NO_EXPIRY]));
    return new X509Certificate(sequenceOf([sequenceOf(undated), ...signature])).toString();
  } catch {
    return authorityPem; // One damaged authority must not keep a server from starting.
  }
};
