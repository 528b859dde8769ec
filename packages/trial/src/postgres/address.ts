/**
 * Reads a PostgreSQL URL as libpq does. The URL may hold a password anywhere, so no message quotes
 * it.
 */
import { existsSync } from 'node:fs';
import { userInfo } from 'node:os';
import { UsageError } from '@scs/client/errors';

const SSL_MODES = ['disable', 'allow', 'prefer', 'require', 'verify-ca', 'verify-full'] as const;
/** Each parameter, with the variable that gives its default. The last two are not libpq's. */
const PARAMETERS = {
  host: 'PGHOST',
  port: 'PGPORT',
  dbname: 'PGDATABASE',
  user: 'PGUSER',
  password: 'PGPASSWORD',
  passfile: 'PGPASSFILE',
  sslmode: 'PGSSLMODE',
  sslrootcert: 'PGSSLROOTCERT',
  sslcert: 'PGSSLCERT',
  sslkey: 'PGSSLKEY',
  options: 'PGOPTIONS',
  connect_timeout: 'PGCONNECT_TIMEOUT',
  application_name: 'PGAPPNAME',
  timezone: 'PGTZ',
  currentSchema: '',
  schema: '',
  tables: '',
};

export interface Address {
  /** It may be the folder of a Unix socket. */
  readonly host: string;
  readonly port: number;
  readonly database: string;
  readonly user: string;
  readonly sslMode: (typeof SSL_MODES)[number];
  readonly parameter: (name: keyof typeof PARAMETERS) => string | undefined;
}

const URL_PARTS =
  /^(?:jdbc:)?postgres(?:ql)?(?:\+\w+)?:\/\/(?:(?<user>[^:/?]*)(?::(?<password>[^/]*))?@)?(?<host>\[[\da-f:.]+\]|[\w.%-]*)(?::(?<port>\d*))?(?:\/(?<dbname>[^/?@&=;\s]*))?(?:\?(?<query>[^@]*))?$/i;
const FORM =
  'Write a database as postgresql://USER@HOST:PORT/NAME, with %40 for @, %2F for / and %25 for % inside a part. From other databases and from the web, save the tables as files first.';

/** It also holds for addresses that are refused, which a message about a file would quote. */
export const isDatabaseUrl = (given: string): boolean =>
  /^[a-z][\w+:.-]+:\/|^(jdbc|postgres(ql)?):|\b(password|pwd) *=|^\w+:.*@/i.test(given) && !existsSync(given);

const decoded = (text: string): string => {
  try {
    return decodeURIComponent(text);
  } catch {
    throw new UsageError(FORM);
  }
};

const defaultHost = (port: number): string =>
  ['/var/run/postgresql', '/tmp'].find((folder) => existsSync(`${folder}/.s.PGSQL.${port}`)) ?? 'localhost';

/** Throws UsageError. */
export const addressOf = (url: string, env = process.env): Address => {
  const groups = URL_PARTS.exec(url)?.groups;
  if (!groups) throw new UsageError(FORM);
  const { query = '', ...parts } = groups;
  const pairs = (query.match(/[^&]+/g) ?? []).map((pair) => pair.split(/=(.*)/s));
  const given = new Map([...Object.entries(parts), ...pairs].map(([name = '', value = '']) => [name, decoded(value)]));
  if (given.keys().some((name) => !Object.hasOwn(PARAMETERS, name)))
    throw new UsageError(`A database's URL takes only the parameters ${Object.keys(PARAMETERS).join(', ')}.`);
  if (env['PGSERVICE'] && !given.get('host'))
    throw new UsageError("PGSERVICE is not read. Write the server into the database's URL.");
  const parameter: Address['parameter'] = (name) => [given.get(name), env[PARAMETERS[name]]].find(Boolean);
  const sslMode = SSL_MODES.find((mode) => mode === (parameter('sslmode') ?? 'prefer'));
  if (!sslMode) throw new UsageError(`sslmode is one of ${SSL_MODES.join(', ')}.`);
  const port = Number(parameter('port') ?? 5432);
  if (!Number.isInteger(port) || port < 1 || port > 65_535) throw new UsageError(FORM);
  const user = parameter('user') ?? userInfo().username;
  const host = parameter('host')?.replace(/^\[(.*)\]$/, '$1') ?? defaultHost(port);
  return { host, port, database: parameter('dbname') ?? user, user, sslMode, parameter };
};

export const isSocket = ({ host }: Address): boolean => host.startsWith('/');
export const serverOf = ({ host, port }: Address): string => `PostgreSQL at ${host}:${port}`;
