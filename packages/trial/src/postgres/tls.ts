/** Gives Node's TLS the files and limits that libpq would use. */
import { existsSync, readFileSync, statSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import type { ConnectionOptions } from 'node:tls';
import { ScsError } from '@scs/client/errors';
import type { Address } from './address.ts';
import { TLS_VERSIONS } from './parameters.ts';

const fileOf = (given: string | undefined, name: string): string | undefined =>
  given ?? [join(homedir(), '.postgresql', name)].find((usual) => existsSync(usual));

/** The file of the user's own certificate authority, if there is one. */
export const authorityOf = ({ parameter }: Address): string | undefined =>
  parameter('sslrootcert') === 'system' ? undefined : fileOf(parameter('sslrootcert'), 'root.crt');

const clientCertificateOf = ({ parameter }: Address): ConnectionOptions => {
  const cert = fileOf(parameter('sslcert'), 'postgresql.crt');
  if (cert === undefined || parameter('sslcertmode') === 'disable') return {};
  const key = parameter('sslkey') ?? join(homedir(), '.postgresql', 'postgresql.key');
  const { mode, uid } = statSync(key);
  // As for libpq, a group may read a key that belongs to root.
  if (mode & (uid === 0 ? 0o037 : 0o077))
    throw new ScsError('DatabaseRefused', `Other users may read ${key}, so it is not used. Run chmod 600 ${key}`);
  return { cert: readFileSync(cert), key: readFileSync(key), passphrase: parameter('sslpassword') };
};

/**
 * Splits a file into its revocation lists. Node reads only the first list of a text. It refuses a
 * text that has none.
 */
const revocationsIn = (path: string): string[] => {
  const text = readFileSync(path, 'utf8');
  return text.match(/-+BEGIN X509 CRL[^]+?END X509 CRL-+/g) ?? [text];
};

export const tlsOf = (address: Address): ConnectionOptions => {
  const { host, sslMode, parameter } = address;
  const authority = authorityOf(address);
  const isChecked = sslMode.startsWith('verify') || (authority ?? parameter('sslcrl')) !== undefined;
  const revocations = isChecked ? fileOf(parameter('sslcrl'), 'root.crl') : undefined;
  return {
    host,
    ...clientCertificateOf(address),
    ...(authority && { ca: readFileSync(authority) }),
    ...(revocations && { crl: revocationsIn(revocations) }),
    minVersion: TLS_VERSIONS.find((version) => version === parameter('ssl_min_protocol_version')),
    maxVersion: TLS_VERSIONS.find((version) => version === parameter('ssl_max_protocol_version')),
    rejectUnauthorized: isChecked,
    // The host name goes unchecked only under the user's own authority, because anybody can get a
    // certificate from a public one.
    ...(authority && sslMode !== 'verify-full' && { checkServerIdentity: () => undefined }),
  };
};
