/** The parameters of libpq and of other drivers. Each is heeded, harmless or refused. */
import { UsageError } from '@scs/client/errors';
import { serviceProtection } from './service.ts';

interface Parameter {
  /** The environment variable that gives the default. */
  readonly variable?: string;
  /** Any other value is refused. */
  readonly values?: readonly string[];
  /** The way out of a refusal. */
  readonly advice?: string;
}

export const SSL_MODES = ['disable', 'allow', 'prefer', 'require', 'verify-ca', 'verify-full'] as const;
export const TLS_VERSIONS = ['TLSv1', 'TLSv1.1', 'TLSv1.2', 'TLSv1.3'] as const;
const USE_TLS = 'Connect with sslmode=verify-full instead.';

const PARAMETERS = {
  host: { variable: 'PGHOST' },
  hostaddr: { variable: 'PGHOSTADDR', values: [], advice: 'Give the address as the host.' },
  port: { variable: 'PGPORT' },
  dbname: { variable: 'PGDATABASE' },
  user: { variable: 'PGUSER' },
  password: { variable: 'PGPASSWORD' },
  passfile: { variable: 'PGPASSFILE' },
  service: { values: [], advice: "Write the service's settings into the URL instead." },
  require_auth: { variable: 'PGREQUIREAUTH' },
  channel_binding: { variable: 'PGCHANNELBINDING', values: ['disable', 'prefer', 'require'] },
  sslmode: { variable: 'PGSSLMODE', values: SSL_MODES },
  requiressl: { variable: 'PGREQUIRESSL', values: ['0', '1'] },
  ssl: { values: ['true', '1', 'require', 'false', '0'] },
  sslnegotiation: { variable: 'PGSSLNEGOTIATION', values: ['postgres', 'direct'] },
  sslrootcert: { variable: 'PGSSLROOTCERT' },
  sslcrl: { variable: 'PGSSLCRL' },
  sslcrldir: { variable: 'PGSSLCRLDIR', values: [], advice: 'Put the lists into one file, and give it as sslcrl.' },
  sslcert: { variable: 'PGSSLCERT' },
  sslkey: { variable: 'PGSSLKEY' },
  sslpassword: {},
  sslcertmode: { variable: 'PGSSLCERTMODE', values: ['disable', 'allow'] },
  sslsni: { variable: 'PGSSLSNI', values: ['1'] },
  ssl_min_protocol_version: { variable: 'PGSSLMINPROTOCOLVERSION', values: TLS_VERSIONS },
  ssl_max_protocol_version: { variable: 'PGSSLMAXPROTOCOLVERSION', values: TLS_VERSIONS },
  min_protocol_version: { variable: 'PGMINPROTOCOLVERSION', values: ['3.0'] },
  gssencmode: { variable: 'PGGSSENCMODE', values: ['disable', 'prefer'], advice: USE_TLS },
  requirepeer: { variable: 'PGREQUIREPEER', values: [], advice: USE_TLS },
  target_session_attrs: {
    variable: 'PGTARGETSESSIONATTRS',
    values: ['any', 'read-write', 'read-only', 'primary', 'standby', 'prefer-standby'],
  },
  options: { variable: 'PGOPTIONS' },
  connect_timeout: { variable: 'PGCONNECT_TIMEOUT' },
  application_name: { variable: 'PGAPPNAME' },
  timezone: { variable: 'PGTZ' },
  currentSchema: {},
  schema: {},
  tables: {},
} satisfies Record<string, Parameter>;
export type ParameterName = keyof typeof PARAMETERS;

/** JDBC and the drivers of Go spell these otherwise. */
const SYNONYMS = new Map(
  Object.entries<ParameterName>({
    channelBinding: 'channel_binding',
    gssEncMode: 'gssencmode',
    ApplicationName: 'application_name',
    connectTimeout: 'connect_timeout',
    search_path: 'currentSchema',
    TimeZone: 'timezone',
  }),
);

/** Ignored parameters. They tune sockets, pools or Kerberos, and don't protect this connection. */
const HARMLESS = new Set(
  `keepalives keepalives_idle keepalives_interval keepalives_count tcp_user_timeout client_encoding sslcompression
   fallback_application_name load_balance_hosts max_protocol_version krbsrvname gsslib gssdelegation
   pgbouncer connection_limit pool_timeout socket_timeout statement_cache_size pool_mode supa uselibpqcompat
   tcpKeepAlive socketTimeout loginTimeout prepareThreshold reWriteBatchedInserts`.split(/\s+/),
);

const KNOWN: readonly [string, Parameter][] = Object.entries(PARAMETERS);

const checkNames = (given: ReadonlyMap<string, string>): void => {
  if (given.keys().every((name) => Object.hasOwn(PARAMETERS, name) || HARMLESS.has(name))) return;
  const usable = KNOWN.filter(([, { values }]) => values === undefined || values.length > 0);
  const names = usable.map(([name]) => name);
  throw new UsageError(`The database's URL has an unknown parameter. Leave out all but ${names.join(', ')}.`);
};

/** Adds the security settings of PGSERVICE where the URL has none. */
const addServiceProtection = (given: Map<string, string>, env: NodeJS.ProcessEnv): void => {
  if (env['PGSERVICE'] && !given.get('host'))
    throw new UsageError("PGSERVICE does not choose the server here. Write that into the database's URL.");
  for (const [name, value] of serviceProtection(env)) if (!given.get(name)) given.set(name, value);
};

/** Turns the older ways to demand TLS into `sslmode`. Like all of the URL, they beat PGSSLMODE. */
const applyOlderTlsFlags = (given: Map<string, string>, env: NodeJS.ProcessEnv): void => {
  const demandsTls = ['ssl', 'requiressl'].some((name) => /^(true|1|require)$/.test(given.get(name) ?? ''));
  const sslMode = given.get('sslmode') ?? env['PGSSLMODE'] ?? '';
  if (demandsTls && !/^(require|verify)/.test(sslMode)) given.set('sslmode', 'require');
};

/** Takes each parameter from `given` or else from its variable, and checks the value. */
const checkedValues = (given: ReadonlyMap<string, string>, env: NodeJS.ProcessEnv): Map<string, string> => {
  const checked = new Map<string, string>();
  for (const [name, { variable = '', values, advice = '' }] of KNOWN) {
    const value = given.get(name) || env[variable];
    if (!value) continue;
    if (values && !values.includes(value)) {
      const limit = values.length > 0 ? `can only be ${values.join(', ')} here` : "can't be heeded here";
      throw new UsageError(`${given.get(name) ? name : variable} ${limit}. ${advice}`.trim());
    }
    checked.set(name, value);
  }
  return checked;
};

/**
 * Reads and checks the parameters of a connection. An unknown name or value may be a part of a
 * password, so none is quoted. Throws UsageError.
 */
export const parametersOf = (
  pairs: readonly (readonly [string, string])[],
  env: NodeJS.ProcessEnv,
): ((name: ParameterName) => string | undefined) => {
  const given = new Map(pairs.map(([name, value]) => [SYNONYMS.get(name) ?? name, value]));
  checkNames(given);
  addServiceProtection(given, env);
  applyOlderTlsFlags(given, env);
  const checked = checkedValues(given, env);
  return (name) => checked.get(name);
};
