/** The client must behave as kubectl does. The API server and the proxy are on loopback. */
import { generateKeyPairSync } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer as createProxy, type IncomingMessage } from 'node:http';
import { createServer } from 'node:https';
import { connect as dial, createServer as createTcpServer, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { pipeline } from 'node:stream';
import { createServer as createTlsServer, type TlsOptions } from 'node:tls';
import { afterAll, afterEach, beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import {
  GENUINE_SERVER,
  httpsServersTrusted,
  OTHER_NAME,
  proxiedServersTrusted,
  TEST_AUTHORITY,
  trustByDefault,
} from '@scs/proto/testing/tls-servers.ts';
import { AUTHORITY, certificate } from '@scs/protocol/testing/enclaves/x509.ts';
import { close, listen } from '@scs/runtime';
import type { Settings } from '../settings.ts';
import { apiCaller, connect } from '../kube/client.ts';
import { kubeConfig } from './kubeconfig.ts';

const folder = mkdtempSync(join(tmpdir(), 'scs-kubeconfig-'));
const put = (name: string, content: object | string): string => {
  const path = join(folder, name);
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, typeof content === 'string' ? content : JSON.stringify(content), { mode: 0o755 });
  return path;
};

const party = { name: 'cluster.invalid', serial: 1, ...generateKeyPairSync('ec', { namedCurve: 'P-256' }) };
const cert = certificate(party, party, [AUTHORITY]);
let seen = undefined as IncomingMessage | undefined;
let status = 200;
let port = 0;
let proxyPort = 0;
const server = createServer(
  { cert, key: party.privateKey.export({ format: 'pem', type: 'pkcs8' }) },
  (request, response) => {
    seen = request;
    response.writeHead(status, { 'content-type': 'application/json' }).end('{}');
  },
);
const tunnels: string[] = [];
const proxy = createProxy().on('connect', (request, socket) => {
  tunnels.push(`${request.url} ${request.headers['proxy-authorization']}`);
  socket.write('HTTP/1.1 200 OK\r\n\r\n');
  socket.pipe(dial(port, '127.0.0.1').on('error', () => socket.destroy())).pipe(socket);
});
beforeAll(async () => {
  put('ca.pem', cert);
  [port, proxyPort] = [
    await listen(server, { host: '127.0.0.1', port: 0 }),
    await listen(proxy, { host: '127.0.0.1', port: 0 }),
  ];
});
afterEach(() => {
  vi.unstubAllEnvs();
  status = 200;
});
afterAll(async () => {
  await close(server);
  proxy.close();
  rmSync(folder, { recursive: true });
});

const aFile = (user: object, cluster: object = {}) => ({
  'current-context': 'one',
  contexts: [{ name: 'one', context: { cluster: 'one', user: 'one', namespace: 'retail' } }],
  clusters: [
    {
      name: 'one',
      cluster: {
        server: `https://127.0.0.1:${port}`,
        'tls-server-name': party.name,
        'certificate-authority': 'ca.pem',
        ...cluster,
      },
    },
  ],
  users: [{ name: 'one', user }],
});
const settings = (texts: Record<string, string> = {}) =>
  ({ text: (name) => texts[name], variable: (_name) => undefined, signal: new AbortController().signal }) as Settings;
/** Returns the headers that the API server saw. */
const ask = async (...files: string[]) => {
  vi.stubEnv('KUBECONFIG', files.join(':'));
  await connect(settings()).configMap('retail', 'x');
  return seen!.headersDistinct;
};

test('files are merged, the first with a name wins, and missing or empty ones are skipped', async () => {
  const { clusters, users, ...contexts } = aFile({ token: 'first' });
  const files = [
    join(folder, 'gone'),
    put('comment', '# nothing yet\n'),
    put('deep/contexts', { ...contexts, users, clusters: null }),
    put('clusters', { clusters, 'current-context': 'other' }),
    put('twin', aFile({ token: 'second' }, { server: 'https://127.0.0.1:1' })),
  ];
  expect((await ask(...files))['authorization']).toEqual(['Bearer first']);
  expect(connect(settings()).namespace).toBe('retail');
});

test.each([
  [{ 'current-context': '' }, 'ContextUnknown', 'no current context'],
  [{ 'current-context': 'gone' }, 'ContextUnknown', 'no context gone'],
  [{ clusters: [] }, 'KubeconfigInvalid', 'names no cluster'],
  [{ users: 7 }, 'KubeconfigInvalid', 'at users'],
])('%j is refused with %s', async (change, code, words) => {
  await expect(ask(put('wrong', { ...aFile({}), ...change }))).rejects.toMatchObject({
    code,
    message: expect.stringContaining(words),
  });
});

test('a token file and an impersonated user reach the API server', async () => {
  put('token', 'from-file\n');
  expect(await ask(put('as', aFile({ tokenFile: 'token', as: 'ann', 'as-groups': ['a', 'b'] })))).toMatchObject({
    authorization: ['Bearer from-file'],
    'impersonate-user': ['ann'],
    'impersonate-group': ['a', 'b'],
  });
});

test('HTTPS_PROXY carries the requests, and the certificate is still checked', async () => {
  vi.stubEnv('HTTPS_PROXY', `http://me:secret@127.0.0.1:${proxyPort}`);
  vi.stubEnv('NO_PROXY', 'other.invalid');
  const far = { server: 'https://cluster.invalid:6443', 'tls-server-name': '' };
  await ask(put('far', aFile({}, far)));
  expect(tunnels).toEqual([`cluster.invalid:6443 Basic ${btoa('me:secret')}`]);
  await expect(ask(put('far', aFile({}, { ...far, 'certificate-authority': '' })))).rejects.toThrow('self-signed');
});

const pinned = { 'certificate-authority-data': btoa(TEST_AUTHORITY) };
const askCluster = (cluster: object) =>
  ask(put('tls', { ...aFile({ token: 't' }), clusters: [{ name: 'one', cluster }] }));

test.each([
  ['an authority', ['genuine'], pinned],
  ['no authority', [], {}],
  ['tls-server-name', ['misnamed'], { ...pinned, 'tls-server-name': OTHER_NAME }],
  ['an address as tls-server-name', ['genuine'], { ...pinned, 'tls-server-name': '127.0.0.1' }],
  ['another address as tls-server-name', [], { ...pinned, 'tls-server-name': '127.0.0.2' }],
  ['insecure-skip-tls-verify', ['genuine', 'foreign', 'misnamed', 'expired'], { 'insecure-skip-tls-verify': true }],
])('with %s, the token goes to %j', async (_, trusted, cluster) => {
  expect(await httpsServersTrusted((url) => askCluster({ server: url, ...cluster }))).toEqual(trusted);
});

/** A proxy that takes every tunnel to the port of `url`. Each `replies` entry answers one message of the handshake. */
const proxyTo = async (url: string, replies: readonly Uint8Array[], tls?: TlsOptions): Promise<number> => {
  const serve = async (socket: Socket): Promise<void> => {
    onTestFinished(() => void socket.destroy());
    for (const reply of replies) {
      await once(socket, 'data');
      socket.write(reply);
    }
    pipeline(socket, dial(Number(new URL(url).port), '127.0.0.1'), socket, () => socket.destroy());
  };
  const onSocket = (socket: Socket): void => void serve(socket);
  const server = tls ? createTlsServer(tls, onSocket) : createTcpServer(onSocket);
  onTestFinished(() => void server.close());
  return listen(server, { host: '127.0.0.1', port: 0 });
};

test.each([
  ['socks5', [Uint8Array.of(5, 0), Uint8Array.of(5, 0, 0, 1, 0, 0, 0, 0, 0, 0)], undefined],
  ['https', [Buffer.from('HTTP/1.1 200 OK\r\n\r\n')], GENUINE_SERVER],
])(
  'behind a proxy of %s at an IP address, the token goes to the genuine server alone',
  async (scheme, replies, tls) => {
    trustByDefault();
    const trusted = await httpsServersTrusted(async (url) =>
      askCluster({ server: url, 'proxy-url': `${scheme}://127.0.0.1:${await proxyTo(url, replies, tls)}`, ...pinned }),
    );
    expect(trusted).toEqual(['genuine']);
  },
);

test('behind proxy-url, the token goes to the genuine server alone', async () => {
  const trusted = await proxiedServersTrusted((url, via) => askCluster({ server: url, 'proxy-url': via, ...pinned }));
  expect(trusted).toEqual(['genuine']);
});

/** The plugin notes each run with the information that it got. */
const aPlugin = (name: string, script: string, more: object = {}): string => {
  put(`bin/${name}`, `#!/bin/sh\necho "$KUBERNETES_EXEC_INFO" >> "$0.runs"\n${script}`);
  const exec = { apiVersion: 'client.authentication.k8s.io/v1', command: `./bin/${name}`, interactiveMode: 'Never' };
  return put(name, aFile({ exec: { ...exec, env: [{ name: 'WHO', value: 'ann' }], ...more } }));
};
const runsOf = (name: string): string[] =>
  readFileSync(join(folder, `bin/${name}.runs`), 'utf8')
    .trim()
    .split('\n');
const answer = (more = '') => `echo '{"status":{"token":"'$WHO'"${more}}}'`;

test('a credential plugin runs once, with the cluster, and again after a refusal', async () => {
  const file = aPlugin('once', answer(), { provideClusterInfo: true });
  await Promise.all([ask(file), ask(file)]);
  expect((await ask(file))['authorization']).toEqual(['Bearer ann']);
  expect(runsOf('once').map((line) => JSON.parse(line) as unknown)).toMatchObject([
    { kind: 'ExecCredential', spec: { interactive: false, cluster: { 'certificate-authority-data': btoa(cert) } } },
  ]);
  status = 401;
  await expect(ask(file)).rejects.toThrow('log in again');
  status = 200;
  await ask(file);
  expect(runsOf('once')).toHaveLength(2);
});

test('an expired credential is renewed', async () => {
  const file = aPlugin('expired', answer(',"expirationTimestamp":"2020-01-01T00:00:00Z"'));
  await ask(file);
  const before = runsOf('expired').length;
  await ask(file);
  expect(runsOf('expired').length).toBeGreaterThan(before);
});

test('the time to sign in does not count against the API server', async () => {
  const config = kubeConfig(settings({ kubeconfig: aPlugin('slow', answer()) }));
  const call = apiCaller(new AbortController().signal, config);
  expect(await call('x', async () => config.getCurrentUser()?.token, 0)).toBe('ann');
});

test.each([
  ['exit 3', {}, 'ended with exit code 3'],
  ['echo secret', {}, 'printed no ExecCredential'],
  ['', { command: 'no-such-login', installHint: 'Ask IT.' }, "can't be started: spawn no-such-login ENOENT. Ask IT."],
])('a credential plugin that fails is named: %s %j', async (script, more, words) => {
  await expect(ask(aPlugin('fails', script, more))).rejects.toMatchObject({
    code: 'CredentialPluginFailed',
    message: expect.stringContaining(words),
  });
});
