/** Mutual TLS (rules N5, N10). Peers are identified by SAN URI and authority, not by host name. */
import { hash, X509Certificate } from 'node:crypto';
import { credentials, ServerCredentials, type ChannelCredentials, type ServerUnaryCall } from '@grpc/grpc-js';
import { BoundedMap } from '@scs/runtime';
import { withoutExpiry } from './trust-anchor.ts';

export interface TlsFiles {
  readonly certificatePem: string;
  readonly keyPem: string;
}
/** Maps each identity to the authority that may vouch for it. */
export type Authorities = ReadonlyMap<string, string>;

export const masterIdentity = (index: number): string => `scs://master/${index}`;
export const enterpriseIdentity = (address: string): string => `scs://enterprise/${address}`;

interface Registered {
  readonly masters: readonly { readonly tlsAuthority: string }[];
  readonly actors: readonly {
    readonly address: string;
    readonly enterprise?: { readonly tlsAuthority: string } | undefined;
  }[];
}
/** Returns the authority of each master and enterprise in a genesis. */
export const authoritiesOf = (genesis: Registered): Authorities =>
  new Map([
    ...genesis.masters.map((m, i): [string, string] => [masterIdentity(i), m.tlsAuthority]),
    ...genesis.actors.flatMap((a): [string, string][] =>
      a.enterprise ? [[enterpriseIdentity(a.address), a.enterprise.tlsAuthority]] : [],
    ),
  ]);

const bundle = (authorities: Authorities): Buffer =>
  Buffer.from([...authorities.values()].map(withoutExpiry).join('\n'));

export const serverCredentials = (tls: TlsFiles, authorities: Authorities): ServerCredentials =>
  ServerCredentials.createSsl(
    bundle(authorities),
    [{ cert_chain: Buffer.from(tls.certificatePem), private_key: Buffer.from(tls.keyPem) }],
    true,
  );

const fingerprintOf = ({ certificatePem }: TlsFiles): string => new X509Certificate(certificatePem).fingerprint256;

/**
 * Returns credentials for a client that accepts only the server identity `expected`. A pod of the
 * client's own enterprise must also show the client's certificate, as in `ownCallerCheck`.
 */
export const clientCredentials = (tls: TlsFiles, authorities: Authorities, expected: string): ChannelCredentials => {
  const authority = authorities.get(expected);
  if (!authority) throw new Error(`no authority is registered for ${expected}`);
  const isOwn = expected.startsWith(enterpriseIdentity('')) && expected === ownIdentity(tls);
  const anchor = Buffer.from(withoutExpiry(authority));
  return credentials.createSsl(anchor, Buffer.from(tls.keyPem), Buffer.from(tls.certificatePem), {
    checkServerIdentity: (_host, certificate) => {
      if (uriOf(certificate) !== expected)
        return new Error(`the server's certificate names ${uriOf(certificate) ?? 'nobody'}, expected ${expected}`);
      return isOwn && certificate.fingerprint256 !== fingerprintOf(tls)
        ? new Error('server has another certificate than this pod: after a change of Secret scs-tls, restart the agent')
        : undefined;
    },
  });
};

/** Returns the identity in a program's own certificate. */
export const ownIdentity = ({ certificatePem }: TlsFiles): string | undefined =>
  uriOf({ subjectaltname: new X509Certificate(certificatePem).subjectAltName });

const uriOf = (certificate: { readonly subjectaltname?: string | undefined }): string | undefined =>
  certificate.subjectaltname
    ?.split(', ')
    .find((name) => name.startsWith('URI:scs://'))
    ?.slice(4);

type Call = Pick<ServerUnaryCall<unknown, unknown>, 'getAuthContext'>;
/**
 * Returns the caller's SAN URI if that identity's own authority issued the certificate. An
 * enterprise's authority therefore cannot vouch for a master or for another enterprise.
 */
export const callerIdentity = (call: Call, authorities: Authorities): string | undefined => {
  const certificate = call.getAuthContext().sslPeerCertificate;
  if (!certificate) return undefined;
  const identity = uriOf(certificate);
  const authority = identity && authorities.get(identity);
  return authority && issuedByCached(certificate, authority) ? identity : undefined;
};

/**
 * Returns a check that a caller has this pod's certificate. All pods of an enterprise mount one
 * Secret, so they accept only their own certificate from each other. Replacing that Secret thus
 * shuts out a stolen copy, whatever the masters do.
 */
export const ownCallerCheck = (tls: TlsFiles): ((call: Call) => boolean) => {
  const ownFingerprint = fingerprintOf(tls);
  return (call) => call.getAuthContext().sslPeerCertificate?.fingerprint256 === ownFingerprint;
};

/**
 * Returns options for HTTPS between pods that accept only each other's exact certificates, in PEM.
 * A server must call `isPeer` itself.
 */
export const pinnedHttps = (tls: TlsFiles, peers: readonly string[]) => {
  const identity = { cert: tls.certificatePem, key: tls.keyPem };
  const pinned = new Set<string | undefined>(peers.map((pem) => new X509Certificate(pem).fingerprint256));
  const isPeer = (peer: { readonly fingerprint256?: string }): boolean => pinned.has(peer.fingerprint256);
  return {
    isPeer,
    server: { ...identity, requestCert: true, rejectUnauthorized: false },
    client: {
      ...identity,
      ca: [...peers],
      allowPartialTrustChain: true,
      checkServerIdentity: (_host: string, peer: { readonly fingerprint256: string }) =>
        isPeer(peer) ? undefined : new Error('server has another certificate than this pod expects'),
    },
  };
};

/** Names a certificate by its key, which another encoding of the certificate can't change. */
export const tlsKeyDigest = (certificate: X509Certificate): string =>
  hash('sha256', certificate.publicKey.export({ type: 'spki', format: 'der' }));

/** Caches verified certificates, because every call on a connection is checked. */
const issued = new BoundedMap<string, true>(4096);
const issuedByCached = (
  { raw, fingerprint256 }: { readonly raw: Buffer; readonly fingerprint256: string },
  authority: string,
): boolean => {
  const key = `${fingerprint256} ${authority}`;
  if (issued.has(key)) return true;
  if (!issuedBy(raw, authority)) return false;
  issued.set(key, true);
  return true;
};

/** TLS proves that some registered authority issued the certificate. This checks which one. */
const issuedBy = (der: Buffer, authorityPem: string): boolean =>
  new X509Certificate(der).verify(new X509Certificate(authorityPem).publicKey);
