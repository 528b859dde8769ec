/** Connects to PostgreSQL with the meanings that libpq gives to `sslmode`. */
import { existsSync, readFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import type { ConnectionOptions } from 'node:tls';
import { Client } from 'pg';
import { ScsError } from '@scs/client/errors';
import { printable } from '@scs/ingest';
import { isSocket, serverOf, type Address } from './address.ts';
import { storedPassword, typedPassword } from './password.ts';

const CONNECT_SECONDS = 10;

const pemFile = (given: string | undefined, name: string): Buffer | undefined => {
  const usual = join(homedir(), '.postgresql', name);
  return given === undefined && !existsSync(usual) ? undefined : readFileSync(given ?? usual);
};

const tlsOf = ({ host, sslMode, parameter }: Address): ConnectionOptions => {
  const trustsSystem = parameter('sslrootcert') === 'system';
  const ca = trustsSystem ? undefined : pemFile(parameter('sslrootcert'), 'root.crt');
  const key = pemFile(parameter('sslkey'), 'postgresql.key');
  return {
    host,
    ca,
    ...(key && { key, cert: pemFile(parameter('sslcert'), 'postgresql.crt') }),
    rejectUnauthorized: sslMode.startsWith('verify') || trustsSystem || ca !== undefined,
    // Anybody can get a certificate from a public authority, so its name is always checked.
    ...(ca && sslMode !== 'verify-full' && { checkServerIdentity: () => undefined }),
  };
};

class PasswordNeeded extends Error {}

const attempt = async (address: Address, hasTls: boolean, typed?: string): Promise<Client> => {
  const { host, port, database, user, parameter } = address;
  const password = async (): Promise<string> => {
    const found = typed ?? (await storedPassword(address));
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
    options: parameter('options'),
    application_name: parameter('application_name') ?? 'kubectl-symphony',
    connectionTimeoutMillis: 1000 * Number(parameter('connect_timeout') ?? CONNECT_SECONDS),
    keepAlive: true,
  });
  // A connection that breaks while it is idle fails its next query.
  client.on('error', () => undefined);
  try {
    await client.connect();
    return client;
  } catch (cause) {
    client.connection.stream.destroy();
    throw cause;
  }
};

const explained = (address: Address, cause: unknown): unknown => {
  if (cause instanceof ScsError || !(cause instanceof Error)) return cause;
  const server = serverOf(address);
  const why = printable(cause.message || String('code' in cause && cause.code));
  if ('severity' in cause) return new ScsError('DatabaseRefused', `${server} says: ${why}.`);
  if (/certificate|SSL|, open '/.test(why))
    return new ScsError(
      'DatabaseRefused',
      `TLS with ${server} failed: ${why}. Check sslmode and sslrootcert in the URL.`,
    );
  return new ScsError('SourceUnavailable', `${server} does not answer (${why}). Check its host and port.`);
};

/** The caller ends the client. Throws ScsError. */
export const connect = async (address: Address, signal: AbortSignal): Promise<Client> => {
  const { sslMode, parameter } = address;
  const mayBePlain = (sslMode === 'prefer' || sslMode === 'allow') && parameter('sslrootcert') !== 'system';
  const withPassword = (typed?: string): Promise<Client> =>
    attempt(address, sslMode !== 'disable' && !isSocket(address), typed).catch((cause: unknown) => {
      if (mayBePlain && /does not support SSL|pg_hba\.conf/.test(String(cause))) return attempt(address, false, typed);
      throw cause;
    });
  try {
    return await withPassword().catch(async (cause: unknown) => {
      if (cause instanceof PasswordNeeded) return withPassword(await typedPassword(address, signal));
      throw cause;
    });
  } catch (cause) {
    signal.throwIfAborted();
    throw explained(address, cause);
  }
};
