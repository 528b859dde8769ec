/** Finds a password where psql does: in the URL, PGPASSWORD or ~/.pgpass, or at the terminal. */
import { readFile, stat } from 'node:fs/promises';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline/promises';
import pgpass from 'pgpass/lib/helper.js';
import { ScsError } from '@scs/client/errors';
import { isSocket, serverOf, type Address } from './address.ts';

/** A line is host:port:database:user:password, and the first that matches counts. */
export const passwordIn = (text: string, address: Address): string | undefined => {
  const hosts = isSocket(address) ? [address.host, 'localhost'] : [address.host];
  const entries = text.split(/\r?\n/).flatMap((line) => pgpass.parseLine(line) ?? []);
  return entries.find((entry) => hosts.some((host) => pgpass.match({ ...address, host }, entry)))?.password;
};

/** The password from the URL, the environment or the password file. Throws ScsError. */
export const storedPassword = async (address: Address): Promise<string | undefined> => {
  const given = address.parameter('password');
  if (given !== undefined) return given;
  const path = address.parameter('passfile') ?? join(homedir(), '.pgpass');
  const stats = await stat(path).catch(() => undefined);
  if (!stats?.isFile()) return undefined;
  if (stats.mode & 0o077)
    throw new ScsError('DatabaseRefused', `Other users may read ${path}, so it is not used. Run chmod 600 ${path}`);
  return passwordIn(await readFile(path, 'utf8'), address);
};

/** Asks for the password at the terminal. Throws ScsError if there is none. */
export const typedPassword = async (address: Address, signal: AbortSignal): Promise<string> => {
  const { stdin, stderr } = process;
  const noPassword = new ScsError(
    'DatabaseRefused',
    `${serverOf(address)} wants the password of ${address.user}. Put it into ~/.pgpass or PGPASSWORD.`,
  );
  if (!stdin.isTTY || !stderr.isTTY) throw noPassword;
  // Without an output, nothing that is typed shows.
  using lines = createInterface({ input: stdin, terminal: true, historySize: 0, signal });
  stderr.write(`Password of ${address.user} for ${serverOf(address)}: `);
  const typed = await lines[Symbol.asyncIterator]().next();
  stderr.write('\n');
  if (!typed.value) throw noPassword;
  return typed.value;
};
