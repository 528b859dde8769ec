import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { createSecureServer } from 'node:http2';
import { connect, type AddressInfo, type Server } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import { expect, onTestFinished, test, vi } from 'vitest';
import { masterIdentity } from '@scs/proto';
import { certify } from '@scs/proto/testing/parties.ts';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import { reachMaster } from '@scs/runtime';
import { freePort } from '@scs/runtime/testing/ports.ts';
import { probe, problemOf } from './probe.ts';

const { genesis, identities } = await certify(aGenesis());
const portOf = async (server: Server): Promise<number> => {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return (server.address() as AddressInfo).port;
};
const masterZero = (): Promise<number> => {
  const { certificatePem: cert, keyPem: key } = identities.get(masterIdentity(0))!;
  return portOf(createSecureServer({ cert, key, requestCert: true, rejectUnauthorized: true }));
};
const problemAt = (port: number, master: number): Promise<string> =>
  problemOf(() => reachMaster(`127.0.0.1:${port}`, genesis.masters[master]!.tlsAuthority), []);

test('a master is told from another one, and from a closed port, without a client certificate', async () => {
  const port = await masterZero();
  expect(await problemAt(port, 0)).toBe('');
  expect(await problemAt(port, 1)).toContain('certificate');
  expect(await problemAt(await freePort(), 0)).toContain('ECONNREFUSED');
});

test("a master is reached through the chart's proxy", async () => {
  const port = await masterZero();
  const proxy = createServer().on('connect', (_, socket) => {
    socket.write('HTTP/1.1 200 OK\r\n\r\n');
    pipeline(socket, connect(port, '127.0.0.1'), socket, () => undefined);
  });
  onTestFinished(() => void vi.unstubAllEnvs());
  vi.stubEnv('NODE_USE_ENV_PROXY', '1');
  vi.stubEnv('https_proxy', `http://127.0.0.1:${await portOf(proxy)}`);
  vi.stubEnv('no_proxy', '.svc');
  expect(await problemOf(() => reachMaster('master.invalid:443', genesis.masters[0]!.tlsAuthority), [])).toBe('');
});

test('a check passes if a later attempt does', async () => {
  const check = vi.fn<() => Promise<void>>().mockRejectedValueOnce(new Error('not yet'));
  expect(await problemOf(check, [0])).toBe('');
});

test("a pod that can't reach the API server reports that it is isolated", async () => {
  const folder = mkdtempSync(join(tmpdir(), 'scs-probe-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, 'log'), '');
  vi.stubEnv('SCS_TERMINATION_LOG', join(folder, 'log'));
  vi.stubEnv('KUBERNETES_SERVICE_HOST', '127.0.0.1');
  vi.stubEnv('KUBERNETES_SERVICE_PORT', String(await freePort()));
  await probe('isolated', []);
  expect(readFileSync(join(folder, 'log'), 'utf8')).toBe('{"isolation":""}');
});
