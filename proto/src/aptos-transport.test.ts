import { expect, test } from 'vitest';
import { aptosTransport } from './aptos-transport.ts';
import { httpsServersTrusted, proxiedServersTrusted, trustByDefault } from './testing/tls-servers.ts';

const ask = (url: string, proxy?: string) => aptosTransport(5_000, proxy).provider({ url, method: 'GET' });

test('a fullnode needs a valid certificate, also behind a proxy', async () => {
  trustByDefault();
  expect(await httpsServersTrusted(ask)).toEqual(['genuine']);
  expect(await proxiedServersTrusted(ask)).toEqual(['genuine']);
});
