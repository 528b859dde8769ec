import { expect, test } from 'vitest';
import { grpcProxyFor, grpcProxyVariables, proxyFor } from './proxy.ts';

test.each([
  ['https://api.example.com', '', true],
  ['https://api.example.com', 'example.com', false],
  ['https://example.com', ' other.org , EXAMPLE.com', false],
  ['https://example.com', '.example.com', true],
  ['https://api.example.com', '*.example.com', false],
  ['https://myexample.com', 'example.com', true],
  ['https://example.com:6443', 'example.com:443', true],
  ['https://example.com', 'example.com:443', false],
  ['https://example.com', '*', false],
  ['https://10.1.2.3:6443', '10.0.0.0/8', false],
  ['https://11.1.2.3', '10.0.0.0/8,2.3,11.0.0.0/99,11.0.0.0/x', true],
  ['https://[fd00::1]:6443', 'fd00::/8', false],
  ['https://[fd00::1]:6443', '[fd00:0::1]:6443', false],
  ['https://[fd00::1]', 'fd00::2,10.0.0.0/8', true],
  ['https://127.0.0.2', '', false],
  ['https://[::1]', '', false],
  ['https://localhost', '', false],
  ['http://example.com', '', false],
])('%s with NO_PROXY=%s goes through HTTPS_PROXY: %s', (url, NO_PROXY, isProxied) => {
  expect(proxyFor(new URL(url), { HTTPS_PROXY: 'proxy:3128', NO_PROXY })).toBe(
    isProxied ? 'http://proxy:3128' : undefined,
  );
});

test('the names may be in lower case', () => {
  expect(proxyFor(new URL('http://example.com'), { http_proxy: 'socks5://proxy' })).toBe('socks5://proxy');
});

test.each([
  [{}, {}],
  [{ HTTPS_PROXY: 'proxy:3128' }, { grpc_proxy: 'http://proxy:3128', no_grpc_proxy: 'localhost,127.0.0.1' }],
  [{ https_proxy: 'proxy:3128', NO_PROXY: 'example' }, { no_grpc_proxy: 'localhost,a.example,127.0.0.1' }],
  [{ HTTPS_PROXY: 'proxy:3128', grpc_proxy: 'http://other' }, {}],
])('with %j, gRPC is given %j', (environment, added) => {
  expect(grpcProxyVariables(['a.example:443', '127.0.0.1:7001'], environment)).toEqual(added);
});

test.each([
  ['master-0.corp.example:443', {}, undefined],
  ['othercorp.example:443', {}, 'http://proxy'],
  ['master-0.corp.example:443', { grpc_proxy: 'http://own', no_grpc_proxy: 'other' }, 'http://own'],
  ['master-0.corp.example:443', { https_proxy: 'socks5://proxy' }, undefined],
  ['unix:/run/executor.sock', {}, undefined],
])('except for corp.example, gRPC reaches %s with %j through %s', (address, more, proxy) => {
  expect(grpcProxyFor(address, { https_proxy: 'http://proxy', no_proxy: 'corp.example', ...more })).toBe(proxy);
});

test.each(['https', 'socks5'])('a proxy with %s is refused, without showing its password', (scheme) => {
  expect(() => grpcProxyFor('a.example:443', { https_proxy: `${scheme}://me:secret@proxy` })).toThrow(
    `with ${scheme}://. Give`,
  );
});
