/**
 * Loopback servers for testing a TLS client. One certificate is genuine, and each other has one
 * fault. The servers note who talks to them, so a test does not depend on the client's errors.
 */
import { generateKeyPairSync } from 'node:crypto';
import { createServer as createHttpServer } from 'node:http';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { pipeline } from 'node:stream';
import { createServer as createTlsServer, getCACertificates, setDefaultCACertificates } from 'node:tls';
import { expect, onTestFinished, vi } from 'vitest';
import {
  AUTHORITY,
  certificate,
  der,
  extension,
  FOR_YEARS,
  revocations,
  sequence,
} from '@scs/protocol/testing/enclaves/x509.ts';
import { listen } from '@scs/runtime';

const aParty = (name: string) => ({ name, serial: 1, ...generateKeyPairSync('ec', { namedCurve: 'P-256' }) });
const issuer = aParty('test authority');
const stranger = aParty('another authority');
const holder = aParty('server');

/** It issued every certificate but the foreign one. */
export const TEST_AUTHORITY = certificate(issuer, issuer, [AUTHORITY]);
/** The authority's revocation list, with all of its certificates or with none. */
export const revocationList = (revokes: boolean): string => {
  const list = revocations(issuer, [{ ...holder, serial: revokes ? holder.serial : 99 }], FOR_YEARS);
  return `-----BEGIN X509 CRL-----\n${Buffer.from(list).toString('base64')}\n-----END X509 CRL-----\n`;
};
/** The only name in the misnamed certificate. */
export const OTHER_NAME = 'other.invalid';

const alternativeName = (name: Uint8Array) => [extension('2.5.29.17', false, sequence(name))];
const certificatesFor = (loopback: ReturnType<typeof alternativeName>) => ({
  genuine: certificate(holder, issuer, loopback),
  foreign: certificate(holder, stranger, loopback),
  misnamed: certificate(holder, issuer, alternativeName(der(0x82, Buffer.from(OTHER_NAME)))),
  expired: certificate(holder, issuer, loopback, { ...FOR_YEARS, until: Date.UTC(2021, 0) }),
});
const CERTIFICATES = {
  '127.0.0.1': certificatesFor(alternativeName(der(0x87, Uint8Array.of(127, 0, 0, 1)))),
  localhost: certificatesFor(alternativeName(der(0x82, Buffer.from('localhost')))),
};
type Host = keyof typeof CERTIFICATES;
const key = holder.privateKey.export({ format: 'pem', type: 'pkcs8' });

/** The options of a server at 127.0.0.1 that the test authority vouches for. */
export const GENUINE_SERVER = { cert: CERTIFICATES['127.0.0.1'].genuine, key };

/** Until the test ends, this process trusts the test authority in place of the public ones. */
export const trustByDefault = (): void => {
  const before = getCACertificates();
  setDefaultCACertificates([TEST_AUTHORITY]);
  onTestFinished(() => setDefaultCACertificates(before));
};

const portOf = (server: Server): Promise<number> => {
  onTestFinished(() => void server.close());
  return listen(server, { host: '127.0.0.1', port: 0 });
};

/** Serves one connection, and calls `onRequest` if the client goes on to its first request. */
type Serve = (socket: Socket, onRequest: () => void) => void;

const serversTrusted = async (servers: [string, Serve][], ask: (port: number) => Promise<unknown>) => {
  const trusted = new Set<string>();
  for (const [name, serve] of servers) {
    const sockets: Socket[] = [];
    const server = createServer((socket) => {
      // A client that refuses a certificate may reset the connection.
      sockets.push(socket.on('error', () => socket.destroy()));
      serve(socket, () => trusted.add(name));
    });
    const outcome = await ask(await portOf(server)).then(() => 'no error', String);
    expect(sockets.length, `connections to the ${name} server (${outcome})`).toBeGreaterThan(0);
    for (const socket of sockets) socket.destroy();
  }
  return [...trusted];
};

const tlsServers = (reply: string, host: Host = '127.0.0.1'): [string, Serve][] =>
  Object.entries(CERTIFICATES[host]).map(([name, cert]) => [
    name,
    (socket, onRequest) =>
      createTlsServer({ cert, key }, (secure) => {
        secure.on('error', () => secure.destroy());
        secure.once('data', onRequest).once('data', () => secure.end(reply));
      }).emit('connection', socket),
  ]);

const FORBIDDEN = 'HTTP/1.1 403 Forbidden\r\nconnection: close\r\ncontent-length: 0\r\n\r\n';

/** Calls `ask` for each server, and names those that got a request. They all answer 403. */
export const httpsServersTrusted = (
  ask: (url: string) => Promise<unknown>,
  host: Host = '127.0.0.1',
): Promise<string[]> => {
  // The machine's own proxy must not get these requests.
  for (const name of Object.keys(process.env)) if (/^(https?|all)_proxy$/i.test(name)) vi.stubEnv(name, undefined);
  onTestFinished(() => void vi.unstubAllEnvs());
  return serversTrusted(tlsServers(FORBIDDEN, host), (port) => ask(`https://${host}:${port}`));
};

/** As `httpsServersTrusted`, but the client must use a proxy. The chart's variables name it too. */
export const proxiedServersTrusted = async (
  ask: (url: string, proxy: string) => Promise<unknown>,
  host: Host = '127.0.0.1',
): Promise<string[]> => {
  const tunnelled = new Set<string>();
  const trusted = await httpsServersTrusted(async (url) => {
    const server = createHttpServer().on('connect', (_, socket) => {
      tunnelled.add(url);
      socket.write('HTTP/1.1 200 OK\r\n\r\n');
      pipeline(socket, connect(Number(new URL(url).port), '127.0.0.1'), socket, () => socket.destroy());
    });
    const proxy = `http://127.0.0.1:${await portOf(server)}`;
    vi.stubEnv('NODE_USE_ENV_PROXY', '1');
    vi.stubEnv('https_proxy', proxy);
    for (const name of ['NO_PROXY', 'no_proxy']) vi.stubEnv(name, undefined);
    return ask(url, proxy);
  }, host);
  expect(tunnelled.size, 'servers asked through the proxy').toBe(Object.keys(CERTIFICATES[host]).length);
  return trusted;
};

const SSL_REQUEST = 80_877_103;

/** Answers PostgreSQL's SSLRequest. Any other message is a login in the clear. */
const asPostgres =
  (tls?: Serve): Serve =>
  (socket, onRequest) =>
    socket.once('data', (message: Buffer) => {
      if (message.readInt32BE(4) !== SSL_REQUEST) {
        onRequest();
        socket.end();
        return;
      }
      socket.write(tls ? 'S' : 'N');
      (tls ?? asPostgres())(socket, onRequest);
    });

/** Names the servers at which the client began to log in. The fifth, `plain`, declines TLS. */
export const postgresServersTrusted = (ask: (port: number) => Promise<unknown>): Promise<string[]> => {
  const secure = tlsServers('').map(([name, tls]): [string, Serve] => [name, asPostgres(tls)]);
  return serversTrusted([...secure, ['plain', asPostgres()]], ask);
};
