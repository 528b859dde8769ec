/** Finds a password where psql does: in the URL, PGPASSWORD or ~/.pgpass, or at the terminal. */
import { readFile, stat } from 'node:fs/promises';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline/promises';
import { ScsError } from '@scs/client/errors';
import { isSocket, serverOf, type Address } from './address.ts';

const FIELD = '((?:\\\\.|[^\\\\:])*)';
const ENTRY = new RegExp(`^(?!#)${Array.from({ length: 5 }, () => FIELD).join(':')}`);
const unescaped = (field: string): string => field.replaceAll(/\\(.)/g, '$1');

/** A line is host:port:database:user:password, and the first that matches counts. */
export const passwordIn = (text: string, address: Address): string | undefined => {
  const { host, port, database, user } = address;
  const wanted = [isSocket(address) ? [host, 'localhost'] : [host], [String(port)], [database], [user]];
  const entry = text
    .split(/\r?\n/)
    .map((line) => ENTRY.exec(line)?.slice(1))
    .find((fields) => fields && wanted.every((own, i) => fields[i] === '*' || own.includes(unescaped(fields[i]!))));
  return entry && unescaped(entry[4]!);
};

/** Throws ScsError. */
export const storedPassword = async (address: Address): Promise<string | undefined> => {
  const given = address.parameter('password');
  if (given !== undefined) return given;
  const path = address.parameter('passfile') ?? join(homedir(), '.pgpass');
  const found = await stat(path).catch(() => undefined);
  if (!found?.isFile()) return undefined;
  if (found.mode & 0o077)
    throw new ScsError('DatabaseRefused', `Other users may read ${path}, so it is not used. Run chmod 600 ${path}`);
  return passwordIn(await readFile(path, 'utf8'), address);
};

/** Throws ScsError without a terminal. */
export const typedPassword = async (address: Address, signal: AbortSignal): Promise<string> => {
  const { stdin, stderr } = process;
  const lacking = new ScsError(
    'DatabaseRefused',
    `${serverOf(address)} wants the password of ${address.user}. Put it into ~/.pgpass or PGPASSWORD.`,
  );
  if (!stdin.isTTY || !stderr.isTTY) throw lacking;
  // Without an output, nothing that is typed shows.
  using lines = createInterface({ input: stdin, terminal: true, historySize: 0, signal });
  stderr.write(`Password of ${address.user} for ${serverOf(address)}: `);
  const typed = await lines[Symbol.asyncIterator]().next();
  stderr.write('\n');
  if (!typed.value) throw lacking;
  return typed.value;
};
