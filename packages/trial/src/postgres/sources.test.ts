import { expect, test } from 'vitest';
import { sourceAdvice } from './sources.ts';

const SOURCE = { port: 5432, database: 'shop', secret: 'shop-reader', query: 'TABLE sale' };

test.each([
  ['db', 'verify-ca', []],
  ['db', 'verify-full', ['private authority']],
  ['localhost.example', 'require', ['sslMode: require']],
  ['10.127.0.1', 'disable', ['unencrypted']],
  ['127.0.0.1', 'verify-ca', ['Replace the host 127.0.0.1']],
] as const)('%s with %s needs the advice %j', (host, sslMode, advice) => {
  const [, create, label, ...rest] = sourceAdvice({ ...SOURCE, host, sslMode });
  expect(create).toMatch(sslMode === 'verify-ca' ? /shop-reader .*=password --from-file=ca.crt$/ : /=password$/);
  expect(label).toContain('shop-reader scp.symphony.foundation/source=true');
  expect(rest.slice(0, -2)).toEqual(advice.map((part) => expect.stringContaining(part)));
});
