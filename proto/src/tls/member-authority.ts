/**
 * TLS authorities of enterprises that joined after the genesis (rules N3, N10;
 * docs/design/governance.md, "Membership").
 */
import { X509Certificate } from 'node:crypto';
import { addressOf } from '@scs/protocol/core';
import { isPilot, type Genesis } from '@scs/protocol/governance';
import { authoritiesOf, enterpriseIdentity, ownIdentity, type Authorities, type TlsFiles } from './tls.ts';

/**
 * Returns whether the PEM is one certificate, self-signed by the enterprise's key, with the name
 * that keygen gives. TLS finds an authority by name, so using another member's name could lock that
 * member out.
 */
export const isAuthorityOf = (pem: string, address: string): boolean => {
  try {
    const certificate = new X509Certificate(pem);
    const key = Buffer.from(certificate.publicKey.export({ format: 'jwk' }).x ?? '', 'base64url').toString('hex');
    return (
      certificate.toString().trim() === pem.trim() &&
      certificate.subject === `CN=${`enterprise-${address}`.slice(0, 40)} authority` &&
      addressOf(key) === address &&
      certificate.ca &&
      certificate.verify(certificate.publicKey)
    );
  } catch {
    return false; // It is not a certificate, or it has another key type.
  }
};

/** Returns the address of the enterprise that a pod's certificate identifies. */
export const ownEnterprise = (tls: TlsFiles): string | undefined =>
  /^scs:\/\/enterprise\/(.+)$/.exec(ownIdentity(tls) ?? '')?.[1];

/**
 * Returns the authorities that an enterprise's pods trust. If the genesis lacks the enterprise, its
 * authority is taken from the pod's own certificate chain. The same holds in a pilot, whose founder
 * could list an authority of its own under a member's address.
 */
export const authoritiesFor = (genesis: Genesis, tls: TlsFiles): Authorities => {
  const address = ownEnterprise(tls);
  const known = authoritiesOf(isPilot(genesis) ? { ...genesis, actors: [] } : genesis);
  if (address === undefined || known.has(enterpriseIdentity(address))) return known;
  const last = tls.certificatePem.slice(tls.certificatePem.lastIndexOf('-----BEGIN CERTIFICATE-----'));
  return isAuthorityOf(last, address) ? new Map([...known, [enterpriseIdentity(address), last]]) : known;
};
