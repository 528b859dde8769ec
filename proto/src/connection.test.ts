import { createServer as createProxy } from 'node:http';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { once } from 'node:events';
import { Server, status } from '@grpc/grpc-js';
import { afterAll, expect, test, vi } from 'vitest';
import { createAuthority, issueCertificate } from './tls/authority.ts';
import { ReconnectingChannel } from './connection.ts';
import { clientCredentials, masterIdentity, serverCredentials } from './tls/tls.ts';

const ends: (() => void)[] = [];
afterAll(() => {
  for (const end of ends) end();
});

const aMaster = async () => {
  const identity = masterIdentity(0);
  const seed = 'ab'.repeat(32);
  const from = new Date(Date.UTC(2026, 0, 1));
  const authority = await createAuthority(seed, identity, from, 10);
  const tls = await issueCertificate(authority, seed, identity, from, 10);
  const known = new Map([[identity, authority.certificatePem]]);
  const server = new Server();
  ends.push(() => server.forceShutdown());
  const port = await new Promise<number>((resolve, reject) => {
    server.bindAsync('127.0.0.1:0', serverCredentials(tls, known), (error, bound) =>
      error ? reject(error) : resolve(bound),
    );
  });
  return { port, credentials: clientCredentials(tls, known, identity) };
};
const bytes = (b: Buffer): Buffer => b;
const statusOf = (connection: ReconnectingChannel): Promise<status | undefined> =>
  new Promise((resolve) => {
    connection.client().makeUnaryRequest('/none/none', bytes, bytes, Buffer.alloc(0), (error) => resolve(error?.code));
  });

test('an attempt that gets no answer is given up, and another is made', async () => {
  const { port, credentials } = await aMaster();
  const sockets: Socket[] = [];
  const door = createServer((socket) => {
    sockets.push(socket);
    socket.on('error', () => {}); // the client gives it up
    if (sockets.length > 1) socket.pipe(connect(port, '127.0.0.1')).pipe(socket);
  }).listen(0, '127.0.0.1');
  await once(door, 'listening');
  const address = `127.0.0.1:${(door.address() as AddressInfo).port}`;
  const connection = new ReconnectingChannel(address, credentials, {}, 2_000);
  ends.push(() => {
    connection.close();
    for (const socket of sockets) socket.destroy();
    door.close();
  });
  const ask = () => statusOf(connection);
  expect(await ask()).toBe(status.UNAVAILABLE);
  while ((await ask()) === status.UNAVAILABLE);
  expect(await ask()).toBe(status.UNIMPLEMENTED);
  expect(sockets.length).toBeGreaterThan(1);
});

test("the proxy that the chart names carries a master's TLS", async () => {
  const { port, credentials } = await aMaster();
  const tunnels = new Set<string | undefined>();
  const proxy = createProxy().on('connect', ({ url }, socket) => {
    tunnels.add(url);
    socket.on('error', () => {}).write('HTTP/1.1 200 OK\r\n\r\n');
    socket.pipe(connect(port, '127.0.0.1').on('error', () => {})).pipe(socket);
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  vi.stubEnv('https_proxy', `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`);
  // The last entry is a suffix of the master's name, but no domain of it.
  vi.stubEnv('no_proxy', '.svc,.cluster.local,localhost,ter.invalid');
  const connection = new ReconnectingChannel('master.invalid:7444', credentials, {}, 30_000);
  ends.push(() => {
    connection.close();
    proxy.close();
    vi.unstubAllEnvs();
  });
  expect(await statusOf(connection)).toBe(status.UNIMPLEMENTED);
  expect([...tunnels]).toEqual(['master.invalid:7444']);
});

test('a connection on which the proxy refused a tunnel is closed', async () => {
  const { credentials } = await aMaster();
  const closed = Promise.withResolvers<string>();
  const proxy = createProxy().on('connect', (_, socket) => {
    socket.on('error', () => {}).on('end', () => closed.resolve('closed'));
    socket.resume().write('HTTP/1.1 407 Proxy Authentication Required\r\n\r\n');
    ends.push(() => socket.destroy());
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  vi.stubEnv('https_proxy', `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`);
  vi.stubEnv('no_proxy', '.svc');
  const connection = new ReconnectingChannel('master.invalid:443', credentials, {}, 30_000);
  ends.push(() => {
    connection.close();
    proxy.close();
    vi.unstubAllEnvs();
  });
  expect(await statusOf(connection)).toBe(status.UNAVAILABLE);
  expect(await closed.promise).toBe('closed');
});
