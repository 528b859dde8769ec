/**
 * Reads a PostgreSQL URL as libpq does, but for the default of `sslmode`. The URL may hold a password anywhere, so no
 * message quotes it.
 */
import { existsSync } from 'node:fs';
import { userInfo } from 'node:os';
import { parse } from 'pg-connection-string';
import { UsageError } from '@scs/client/errors';
import { parametersOf, SSL_MODES, type ParameterName } from './parameters.ts';

export interface Address {
  /** It may be the folder of a Unix socket. */
  readonly host: string;
  readonly port: number;
  readonly database: string;
  readonly user: string;
  readonly sslMode: (typeof SSL_MODES)[number];
  readonly parameter: (name: ParameterName) => string | undefined;
}

const SCHEME = /^(jdbc:)?postgres(ql)?(\+\w+)?:\/\//i;
/** Captures [user[:password]@]host[:port], /database and ?parameters. */
const URL_PARTS = /^((?:[^:/?]*(?::[^/]*)?@)?[^/?@#,]*)(?:\/([^/?@&=;\s]*))?(?:\?([^@]*))?$/;
/** Captures the login and the port of `user@:5432`. */
const PORT_WITHOUT_HOST = /^(.*@)?:(\d+)$/;
const JDBC_WITH_SSL = /^jdbc:.*[?&]ssl(=true)?(&|$)/i;
const BRACKETED_IPV6 = /^\[(.*)\]$/;
const SIGNS_OF_ADDRESS = [
  /^[a-z][\w+:.-]+:\//i, // mysql://host
  /^(jdbc|postgres(ql)?):/i, // postgres:name
  /\b(password|pwd) *=/i, // host=db password=secret
  /^\w+:.*@/, // user:secret@host
];
const FORM =
  'Write a database as postgresql://USER@HOST:PORT/NAME, with one host, %40 for @, %2F for / and %25 for % inside a part. From other databases and from the web, save the tables as files first.';

/**
 * Whether the text is an address rather than a path. Addresses that will be refused count too,
 * because a message about a missing file would quote them.
 */
export const isDatabaseUrl = (given: string): boolean =>
  SIGNS_OF_ADDRESS.some((sign) => sign.test(given)) && !existsSync(given);

/** Splits [user[:password]@]host[:port]. */
const serverParts = (server: string): Record<'user' | 'password' | 'host' | 'port', string | null | undefined> => {
  // Unlike libpq, the library wants a host before a port, and these signs encoded.
  const [, login = '', lonePort] = PORT_WITHOUT_HOST.exec(server) ?? [];
  const encoded = (lonePort ? login : server).replaceAll(/[?# ]/g, encodeURIComponent);
  const { user, password, host, port } = parse(`postgres://${encoded}/`);
  return { user, password, host, port: lonePort ?? port };
};

/**
 * Splits a URL into named parameters. The library gets no parameters, because it would read their
 * files and give `sslmode` its own meanings. An @ in the wrong place is a sign of a password that
 * was not encoded.
 */
const partsOf = (url: string): (readonly [string, string])[] => {
  const [, server, path = '', query = ''] = URL_PARTS.exec(url.replace(SCHEME, '')) ?? [];
  if (server === undefined || !SCHEME.test(url)) throw new UsageError(FORM);
  try {
    const parts = { ...serverParts(server), dbname: decodeURIComponent(path) };
    return [
      ...Object.entries(parts).map(([name, value]) => [name, value ?? ''] as const),
      // For libpq, a + is no space.
      ...new URLSearchParams(query.replaceAll('+', '%2B')),
    ];
  } catch {
    throw new UsageError(FORM);
  }
};

/** Whether no network lies between the plugin and this host. */
export const isLocalHost = (host: string): boolean => /^(\/.*|localhost|127\.[\d.]+|::1)$/.test(host);

const sslModeOf = (url: string, host: string, parameter: Address['parameter']): Address['sslMode'] => {
  // JDBC's ssl=true checks the certificate and its name, and libpq's does not.
  const isStrictJdbc = JDBC_WITH_SSL.test(url) && !url.includes('sslmode=');
  if (isStrictJdbc || parameter('sslrootcert') === 'system') return 'verify-full';
  // With libpq's default, anybody on the way could pass for the server, and take the password.
  const safeMode = isLocalHost(host) ? 'prefer' : 'verify-full';
  const defaultMode = parameter('requiressl') === '1' ? 'require' : safeMode;
  const mode = SSL_MODES.find((known) => known === parameter('sslmode')) ?? defaultMode;
  if (parameter('sslnegotiation') === 'direct' && !/^(require|verify)/.test(mode))
    throw new UsageError('sslnegotiation=direct needs sslmode=require, verify-ca or verify-full.');
  return mode;
};

const defaultHost = (port: number): string =>
  ['/var/run/postgresql', '/tmp'].find((folder) => existsSync(`${folder}/.s.PGSQL.${port}`)) ?? 'localhost';

/** Throws UsageError. */
export const addressOf = (url: string, env = process.env): Address => {
  const parameter = parametersOf(partsOf(url), env);
  const port = Number(parameter('port') ?? 5432);
  if (!Number.isInteger(port) || port < 1 || port > 65_535) throw new UsageError(FORM);
  const user = parameter('user') ?? userInfo().username;
  const host = parameter('host')?.replace(BRACKETED_IPV6, '$1') ?? defaultHost(port);
  const sslMode = sslModeOf(url, host, parameter);
  return { host, port, database: parameter('dbname') ?? user, user, sslMode, parameter };
};

export const isSocket = ({ host }: Address): boolean => host.startsWith('/');
export const serverOf = ({ host, port }: Address): string => `PostgreSQL at ${host}:${port}`;
