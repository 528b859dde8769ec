import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test, vi } from 'vitest';
import {
  postgresServersTrusted,
  revocationList,
  TEST_AUTHORITY,
  trustByDefault,
} from '@scs/proto/testing/tls-servers.ts';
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

test.each([
  [true, []],
  [false, ['genuine']],
])('if sslcrl revokes the certificate is %s, it logs in at %j', async (revokes, trusted) => {
  const list = join(home, 'list.crl');
  writeFileSync(list, revocationList(revokes));
  expect(await trustedWith(`sslmode=verify-full&sslrootcert=${authority}&sslcrl=${list}`)).toEqual(trusted);
});

const request = (code: number, rest = ''): Buffer =>
  Buffer.from([82, 0, 0, 0, 8 + rest.length, 0, 0, 0, code, ...Buffer.from(rest)]);
const WELCOME = Buffer.concat([request(0), Buffer.from('Z\0\0\0\x05I')]);
const REQUESTS = {
  none: WELCOME,
  password: request(3),
  md5: request(5, 'salt'),
  scram: request(10, 'SCRAM-SHA-256\0\0'),
};

test.each([
  ['password', '', /^in$/, true],
  ['password', 'require_auth=md5,password', /^in$/, true],
  ['md5', 'require_auth=!password', /^in$/, true],
  ['none', 'require_auth=none', /^in$/, false],
  ['password', 'require_auth=scram-sha-256', /method password, which require_auth/, false],
  ['md5', 'require_auth=!md5,!none', /method md5/, false],
  ['none', 'require_auth=password', /method none/, false],
  ['scram', 'require_auth=scram-sha-256', /has not proved/, true],
  ['password', 'channel_binding=require', /channel_binding=require demands/, false],
  ['scram', 'channel_binding=require', /channel_binding=require demands/, false],
  ['none', 'channel_binding=require', /channel_binding=require demands/, false],
  ['none', 'require_auth=md5,!none', /require_auth lists/, false],
] as const)('a server that asks for %s, under %s', async (method, query, outcome, isAnswered) => {
  let answered = false;
  const server = createServer((socket) =>
    socket
      .on('error', () => socket.destroy())
      .on('data', (message: Buffer) => {
        if (message[0] === 0) socket.write(REQUESTS[method]);
        if (message.toString().startsWith('p')) answered = socket.write(WELCOME);
      }),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const url = `postgres://ann:secret@127.0.0.1:${(server.address() as AddressInfo).port}/x?sslmode=disable&${query}`;
  const said = await connect(addressOf(url, {}), new AbortController().signal).then(
    (client) => client.end().then(() => 'in'),
    String,
  );
  await once(server.close(), 'close');
  expect(said).toMatch(outcome);
  expect(answered).toBe(isAnswered);
});
