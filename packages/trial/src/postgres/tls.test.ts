import { chmodSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, test, vi } from 'vitest';
import { written } from '../testing/exports.ts';
import { addressOf } from './address.ts';
import { tlsOf } from './tls.ts';

afterEach(() => vi.unstubAllEnvs());

const LISTS = ['a', 'b'].map((body) => `-----BEGIN X509 CRL-----\n${body}\n-----END X509 CRL-----`);
const IDENTITY = { 'postgresql.crt': 'cert', 'postgresql.key': 'key' };
const CHECKED = { rejectUnauthorized: true };
const optionsOf = (files: Record<string, string>, query: string, mode = 0o600) => {
  const inHome = Object.entries(files).map(([name, text]) => [`.postgresql/${name}`, text] as const);
  using home = written(Object.fromEntries(inHome));
  vi.stubEnv('HOME', home.path);
  for (const [name] of inHome) chmodSync(join(home.path, name), mode);
  return tlsOf(addressOf(`postgres://ann@localhost/x?${query.replaceAll('~', join(home.path, '.postgresql'))}`, {}));
};

test.each<[Record<string, string>, string, object]>([
  [{ 'root.crl': 'list' }, '', {}],
  [{ 'root.crt': 'ca' }, '', { ...CHECKED, ca: Buffer.from('ca'), checkServerIdentity: expect.any(Function) }],
  [{ 'root.crt': 'ca' }, 'sslmode=verify-full', { ...CHECKED, ca: Buffer.from('ca') }],
  [{ 'root.crt': 'ca', 'root.crl': LISTS.join('\n') }, 'sslrootcert=system', { ...CHECKED, crl: LISTS }],
  [{ own: 'damaged' }, 'sslcrl=~/own', { ...CHECKED, crl: ['damaged'] }],
  [IDENTITY, 'sslpassword=p', { cert: Buffer.from('cert'), key: Buffer.from('key'), passphrase: 'p' }],
  [{ ...IDENTITY, a: 'A', b: 'B' }, 'sslcert=~/a&sslkey=~/b', { cert: Buffer.from('A'), key: Buffer.from('B') }],
  [IDENTITY, 'sslcertmode=disable', {}],
  [
    {},
    'ssl_min_protocol_version=TLSv1.2&ssl_max_protocol_version=TLSv1.3',
    { minVersion: 'TLSv1.2', maxVersion: 'TLSv1.3' },
  ],
])('the files %j with %j', (files, query, options) =>
  expect(optionsOf(files, query)).toEqual({ host: 'localhost', rejectUnauthorized: false, ...options }),
);

test('a key that anybody may read is refused', () =>
  expect(() => optionsOf(IDENTITY, '', 0o604)).toThrow(expect.objectContaining({ code: 'DatabaseRefused' })));
