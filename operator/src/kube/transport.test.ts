import { KubeConfig, type Cluster } from '@kubernetes/client-node';
import { expect, test } from 'vitest';
import {
  httpsServersTrusted,
  OTHER_NAME,
  proxiedServersTrusted,
  TEST_AUTHORITY,
} from '@scs/proto/testing/tls-servers.ts';
import { realClock } from '@scs/runtime';
import { createTransport } from './transport.ts';

const caData = btoa(TEST_AUTHORITY);
const ask = (server: string, cluster: Partial<Cluster>) => {
  const config = new KubeConfig();
  config.loadFromClusterAndUser({ name: 'one', server, skipTLSVerify: false, ...cluster }, { name: 'one', token: 't' });
  const transport = createTransport(config, { userAgent: 'test', requestTimeoutMs: 5_000, clock: realClock });
  return transport.send({ method: 'GET', path: '/version' });
};

test.each([
  ['an authority', ['genuine'], { caData }],
  ['no authority', [], {}],
  ['tls-server-name', ['misnamed'], { caData, tlsServerName: OTHER_NAME }],
  ['an address as tls-server-name', ['genuine'], { caData, tlsServerName: '127.0.0.1' }],
  ['another address as tls-server-name', [], { caData, tlsServerName: '127.0.0.2' }],
  ['insecure-skip-tls-verify', ['genuine', 'foreign', 'misnamed', 'expired'], { skipTLSVerify: true }],
])('with %s, the token goes to %j', async (_, trusted, cluster) => {
  expect(await httpsServersTrusted((url) => ask(url, cluster))).toEqual(trusted);
});

test('the certificate is checked behind proxy-url too', async () => {
  expect(await proxiedServersTrusted((url, proxyUrl) => ask(url, { caData, proxyUrl }))).toEqual(['genuine']);
});
