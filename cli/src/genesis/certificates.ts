/**
 * Validates the certificates that a genesis names (rules A5, G7). Otherwise a bad one would surface
 * only when enclaves or masters are rejected.
 */
import { anyCertificate, issuedBy, pemsIn } from '@scs/protocol/attestation';
import type { Genesis } from '@scs/protocol/governance';
import { ScsError, type PublicFile } from '@scs/client/core';

export const invalidGenesis = (message: string): ScsError => new ScsError('GenesisInvalid', message);

export const isIntelRoot = (root: string): boolean =>
  anyCertificate(root)?.subject.includes('CN=Intel SGX Root CA') ?? false;

export const MILAN_IS_BROKEN =
  "enclave.roots has the root of EPYC Milan. A published attack forges that processor's reports for any firmware, so minimumTcb is no defence.";
export const trustsMilan = (enclave: Genesis['enclave']): boolean =>
  enclave.kind === 'hardware' && enclave.roots.some((root) => anyCertificate(root)?.subject.includes('CN=ARK-Milan'));

/**
 * Returns the only self-signed certificate of a file, in the form that attestations are checked
 * against. Vendors publish the root together with its intermediates. Throws ScsError.
 */
export const vendorRoot = (text: string, path: string): string => {
  const certificates = pemsIn(text)
    .map(anyCertificate)
    .filter((found) => found !== undefined);
  if (certificates.length === 0)
    throw invalidGenesis(
      `enclave.roots names ${path}, which holds no certificate in PEM. Give the vendor's root certificate (AMD's ARK, Intel's SGX Root CA).`,
    );
  const [root, ...more] = certificates.filter((one) => issuedBy(one, one));
  if (!root)
    throw invalidGenesis(
      `enclave.roots names ${path}, which holds no root: ${certificates[0]!.subject.split('\n').at(-1)} is signed by another certificate. Give AMD's ARK or Intel's SGX Root CA.`,
    );
  if (more.length > 0)
    throw invalidGenesis(`enclave.roots names ${path}, which holds several roots. Give each in a file of its own.`);
  return root.toString();
};

/**
 * Checks that the TLS authority of a master or an enterprise is a certificate of its registered
 * key. Throws ScsError.
 */
export const checkAuthority = ({ tlsAuthority, publicKey }: PublicFile, path: string): void => {
  const certificate = tlsAuthority === undefined ? undefined : anyCertificate(tlsAuthority);
  const key = certificate?.publicKey.export({ format: 'jwk' }).x;
  if (key !== Buffer.from(publicKey, 'hex').toString('base64url'))
    throw invalidGenesis(
      `${path} is damaged: tlsAuthority is not a certificate of its key. Copy public.json from the key folder again.`,
    );
};
