import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test, vi } from 'vitest';
import { postgresServersTrusted, TEST_AUTHORITY, trustByDefault } from '@scs/proto/testing/tls-servers.ts';
import { addressOf } from './address.ts';
import { connect } from './connect.ts';

const home = mkdtempSync(join(tmpdir(), 'scs-connect-'));
const authority = join(home, 'ca.crt');
writeFileSync(authority, TEST_AUTHORITY);
afterAll(() => rmSync(home, { recursive: true }));

const trustedWith = (query: string): Promise<string[]> => {
  vi.stubEnv('HOME', home);
  return postgresServersTrusted((port) =>
    connect(addressOf(`postgresql://ann@127.0.0.1:${port}/shop?${query}`, {}), new AbortController().signal),
  );
};

test.each([
  ['verify-full', ['genuine']],
  ['verify-ca', ['genuine', 'misnamed']],
  ['require', ['genuine', 'misnamed']],
])('with its own authority, sslmode=%s logs in at %j', async (mode, trusted) => {
  expect(await trustedWith(`sslmode=${mode}&sslrootcert=${authority}`)).toEqual(trusted);
});

test.each([
  ['sslmode=verify-full', ['genuine']],
  ['sslmode=verify-ca', ['genuine']],
  ['sslrootcert=system', ['genuine']],
  ['sslmode=require', ['genuine', 'foreign', 'misnamed', 'expired']],
  ['sslmode=prefer', ['genuine', 'foreign', 'misnamed', 'expired', 'plain']],
])('with the public authorities, %s logs in at %j', async (query, trusted) => {
  trustByDefault();
  expect(await trustedWith(query)).toEqual(trusted);
});
