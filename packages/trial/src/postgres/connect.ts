/** Connects to PostgreSQL with the meanings that libpq gives to its settings. */
import { Client } from 'pg';
import { ScsError } from '@scs/client/errors';
import { printable } from '@scs/ingest';
import { isSocket, serverOf, type Address } from './address.ts';
import { guardLogin } from './login.ts';
import { storedPassword, typedPassword } from './password.ts';
import { tlsOf } from './tls.ts';

/** On a busy machine, the start of the embedded PostgreSQL can hold this thread for ten seconds. */
const CONNECT_SECONDS = 30;

const SESSION_KINDS = `SELECT CASE WHEN pg_is_in_recovery() THEN 'standby' ELSE 'primary' END AS role,
  CASE current_setting('transaction_read_only') WHEN 'on' THEN 'read-only' ELSE 'read-write' END AS access`;

const checkSessionKind = async (client: Client, address: Address): Promise<void> => {
  const wanted = address.parameter('target_session_attrs') ?? 'any';
  if (wanted === 'any' || wanted === 'prefer-standby') return;
  const { role, access } = (await client.query<Record<'role' | 'access', string>>(SESSION_KINDS)).rows[0]!;
  if (wanted !== role && wanted !== access)
    throw new ScsError(
      'DatabaseRefused',
      `${serverOf(address)} is a ${access} ${role}, but target_session_attrs is ${wanted}. Name another host.`,
    );
};

class PasswordNeeded extends Error {}

const connectOnce = async (address: Address, hasTls: boolean, enteredPassword?: string): Promise<Client> => {
  const { host, port, database, user, parameter } = address;
  const password = async (): Promise<string> => {
    const found = enteredPassword ?? (await storedPassword(address));
    if (!found) throw new PasswordNeeded();
    return found;
  };
  const client = new Client({
    host,
    port,
    database,
    user,
    password,
    ssl: hasTls && tlsOf(address),
    sslnegotiation: hasTls && parameter('sslnegotiation') === 'direct' ? 'direct' : 'postgres',
    enableChannelBinding: hasTls && parameter('channel_binding') !== 'disable',
    options: parameter('options'),
    application_name: parameter('application_name') ?? 'kubectl-symphony',
    connectionTimeoutMillis: 1000 * Number(parameter('connect_timeout') ?? CONNECT_SECONDS),
    keepAlive: true,
  });
  // A connection that breaks while it is idle fails its next query.
  client.on('error', () => undefined);
  guardLogin(client.connection, address, hasTls);
  try {
    await client.connect();
    await checkSessionKind(client, address);
    return client;
  } catch (cause) {
    client.connection.stream.destroy();
    throw cause;
  }
};

/** The server has no TLS, or its pg_hba.conf does not let this connection in. */
const MAY_WORK_WITHOUT_TLS = /does not support SSL|pg_hba\.conf/;
/** OpenSSL's errors, and Node's for a certificate or key file that it can't open. */
const TLS_FAILURE = /certificate|SSL|CRL|decrypt|, (open|stat) '/;

const connectPreferringTls = async (address: Address, enteredPassword?: string): Promise<Client> => {
  const { sslMode } = address;
  const hasTls = sslMode !== 'disable' && !isSocket(address);
  try {
    return await connectOnce(address, hasTls, enteredPassword);
  } catch (cause) {
    const mayBePlain = sslMode === 'prefer' || sslMode === 'allow';
    if (mayBePlain && MAY_WORK_WITHOUT_TLS.test(String(cause))) return connectOnce(address, false, enteredPassword);
    throw cause;
  }
};

const connectAskingForPassword = async (address: Address, signal: AbortSignal): Promise<Client> => {
  try {
    return await connectPreferringTls(address);
  } catch (cause) {
    if (!(cause instanceof PasswordNeeded)) throw cause;
    return connectPreferringTls(address, await typedPassword(address, signal));
  }
};

const tlsAdvice = ({ parameter, sslMode }: Address): string =>
  parameter('sslmode') === undefined && sslMode === 'verify-full'
    ? "No password was sent. Add ?sslrootcert=FILE with the server's authority to the URL, or ?sslmode=prefer if you trust the whole network."
    : 'Check sslmode and sslrootcert in the URL.';

const asScsError = (address: Address, cause: unknown): unknown => {
  if (cause instanceof ScsError || !(cause instanceof Error)) return cause;
  const server = serverOf(address);
  // If all addresses of a host fail, the error has only a code.
  const why = printable(cause.message || String('code' in cause && cause.code));
  if ('severity' in cause) return new ScsError('DatabaseRefused', `${server} says: ${why}.`);
  if (TLS_FAILURE.test(why))
    return new ScsError('DatabaseRefused', `TLS with ${server} failed: ${why}. ${tlsAdvice(address)}`);
  return new ScsError('SourceUnavailable', `${server} does not answer (${why}). Check its host and port.`);
};

/**
 * Connects, falling back to no TLS where `sslmode` allows, and asks for a password if needed. The
 * caller ends the client. Throws ScsError.
 */
export const connect = async (address: Address, signal: AbortSignal): Promise<Client> => {
  try {
    return await connectAskingForPassword(address, signal);
  } catch (cause) {
    signal.throwIfAborted();
    throw asScsError(address, cause);
  }
};
