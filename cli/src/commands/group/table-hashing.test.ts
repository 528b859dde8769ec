import { hash } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { symphony } from '../../testing/cli.ts';

const folder = mkdtempSync(join(tmpdir(), 'scs-table-hashing-'));
afterAll(() => rmSync(folder, { recursive: true }));

const { out: testFile } = await symphony(['table', 'hashing']);
const rows = testFile
  .trim()
  .split('\n')
  .slice(1)
  .map((line) => line.split(','));

const lower = (address: string): string => address.toLowerCase();
const dotless = (address: string): string =>
  lower(address).replace(/^([^+@]+).*(?=@gmail\.com$)/, (_, mailbox: string) => mailbox.replaceAll('.', ''));
const ofAddresses = (export_: (address: string) => string): string => rows.map((row) => export_(row[1]!)).join('\n');

const EXPORTS = {
  plain: testFile,
  meta: ofAddresses((address) => hash('sha256', lower(address)).toUpperCase()),
  uid2: ofAddresses((address) => JSON.stringify({ hem: hash('sha256', dotless(address), 'base64') })),
  asWritten: ofAddresses((address) => hash('sha256', address)),
  md5: ofAddresses((address) => hash('md5', dotless(address))),
  salted: ofAddresses((address) => hash('sha256', `pepper${lower(address)}`)),
  digits: rows.map((row) => hash('sha256', row[2]!.replaceAll(/\D/g, ''))).join('\n'),
};
type Name = keyof typeof EXPORTS;

test.each<[Name[], number, RegExp]>([
  [['plain', 'meta'], 0, /by Meta's rules\.\n.*match with email: \{ identifier: email, normalization: meta \}/s],
  [['uid2', 'uid2'], 0, /normalization: uid2 \} in the table file, and hashed: uid2/],
  [['uid2', 'meta'], 1, /without Gmail's dots.*with Gmail's dots.*would miss people/s],
  [['plain', 'asWritten'], 1, /as written/],
  [['md5'], 1, /with MD5 in place of SHA-256/],
  [['plain', 'salted'], 1, /salted has neither .* A salt/],
  [['salted', 'salted'], 0, /equal hashes.*identifier: hash/],
  [['plain', 'digits'], 1, /phone numbers are hashed as the digits that were written/],
  [['meta', 'digits'], 1, /A join needs one kind/],
])('%j ends with %i', async (names, exitCode, said) => {
  for (const name of names) writeFileSync(join(folder, name), EXPORTS[name]);
  const { out, err, code } = await symphony(['table', 'hashing', ...names.map((name) => join(folder, name))]);
  expect(out + err).toMatch(said);
  expect(code).toBe(exitCode);
});
