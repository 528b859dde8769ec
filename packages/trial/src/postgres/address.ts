/**
 * Reads a PostgreSQL URL as libpq does. The URL may hold a password anywhere, so no message quotes
 * it.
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
const FORM =
  'Write a database as postgresql://USER@HOST:PORT/NAME, with one host, %40 for @, %2F for / and %25 for % inside a part. From other databases and from the web, save the tables as files first.';

/**
 * Whether the text is an address rather than a path. Addresses that will be refused count too,
 * because a message about a missing file would quote them.
 */
export const isDatabaseUrl = (given: string): boolean =>
  /^[a-z][\w+:.-]+:\/|^(jdbc|postgres(ql)?):|\b(password|pwd) *=|^\w+:.*@/i.test(given) && !existsSync(given);

/**
 * Splits a URL into named parameters. The library gets no parameters, because it would read their
 * files and give `sslmode` its own meanings. An @ in the wrong place is a sign of a password that
 * was not encoded.
 */
const partsOf = (url: string): (readonly [string, string])[] => {
  // [user[:password]@]host[:port], then /database, then ?parameters.
  const [, server, path = '', query = ''] =
    /^((?:[^:/?]*(?::[^/]*)?@)?[^/?@#,]*)(?:\/([^/?@&=;\s]*))?(?:\?([^@]*))?$/.exec(url.replace(SCHEME, '')) ?? [];
  if (server === undefined || !SCHEME.test(url)) throw new UsageError(FORM);
  try {
    // Unlike libpq, the library wants these signs encoded, and a host before a port.
    const [, login = '', lonePort] = /^(.*@)?:(\d+)$/.exec(server) ?? [];
    const { user, password, host, port } = parse(
      `postgres://${(lonePort ? login : server).replaceAll(/[?# ]/g, encodeURIComponent)}/`,
    );
    const parts = { user, password, host, port: lonePort ?? port, dbname: decodeURIComponent(path) };
    return [
      ...Object.entries(parts).map(([name, value]) => [name, value ?? ''] as const),
      ...new URLSearchParams(query.replaceAll('+', '%2B')),
    ];
  } catch {
    throw new UsageError(FORM);
  }
};

const sslModeOf = (url: string, parameter: Address['parameter']): Address['sslMode'] => {
  // JDBC's ssl=true checks the certificate and its name, and libpq's does not.
  const isStrictJdbc = /^jdbc:.*[?&]ssl(=true)?(&|$)/i.test(url) && !url.includes('sslmode=');
  if (isStrictJdbc || parameter('sslrootcert') === 'system') return 'verify-full';
  const mode =
    SSL_MODES.find((one) => one === parameter('sslmode')) ?? (parameter('requiressl') === '1' ? 'require' : 'prefer');
  if (parameter('sslnegotiation') === 'direct' && !/^(require|verify)/.test(mode))
    throw new UsageError('sslnegotiation=direct needs sslmode=require, verify-ca or verify-full.');
  return mode;
};

const defaultHost = (port: number): string =>
  ['/var/run/postgresql', '/tmp'].find((folder) => existsSync(`${folder}/.s.PGSQL.${port}`)) ?? 'localhost';

/** Throws UsageError. */
export const addressOf = (url: string, env = process.env): Address => {
  const parameter = parametersOf(partsOf(url), env);
  const sslMode = sslModeOf(url, parameter);
  const port = Number(parameter('port') ?? 5432);
  if (!Number.isInteger(port) || port < 1 || port > 65_535) throw new UsageError(FORM);
  const user = parameter('user') ?? userInfo().username;
  const host = parameter('host')?.replace(/^\[(.*)\]$/, '$1') ?? defaultHost(port);
  return { host, port, database: parameter('dbname') ?? user, user, sslMode, parameter };
};

export const isSocket = ({ host }: Address): boolean => host.startsWith('/');
export const serverOf = ({ host, port }: Address): string => `PostgreSQL at ${host}:${port}`;
