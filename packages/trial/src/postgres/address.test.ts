import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { written } from '../testing/exports.ts';
import { addressOf, isDatabaseUrl } from './address.ts';
import { passwordIn } from './password.ts';

const ENV = { PGHOST: 'usual', PGUSER: 'ann' };

test.each([
  [
    'postgresql://bob@db:6543/clinic',
    { host: 'db', port: 6543, user: 'bob', database: 'clinic', sslMode: 'verify-full' },
  ],
  ['postgresql://db/x?sslmode=prefer', { sslMode: 'prefer' }],
  ['postgresql://localhost/x', { sslMode: 'prefer' }],
  ['postgresql://localhost.example/x', { sslMode: 'verify-full' }],
  ['postgresql://127.0.0.1.example/x', { sslMode: 'verify-full' }],
  ['postgres:///', { host: 'usual', port: 5432, user: 'ann', database: 'ann' }],
  ['postgresql+psycopg://a%40b@[::1]/my%20db', { host: '::1', user: 'a@b', database: 'my db' }],
  ['jdbc:postgresql:///x?host=/run/pg&sslmode=require', { host: '/run/pg', sslMode: 'require' }],
  ['postgres://ann@:6543/x', { host: 'usual', port: 6543, user: 'ann' }],
  ['postgres://%2Frun%2Fpg/x', { host: '/run/pg' }],
  ['postgresql://a@ep.example/x?sslmode=require&channel_binding=require&options=endpoint%3Dep', { sslMode: 'require' }],
  ['postgres://postgres.ref@pool.example:6543/x?pgbouncer=true&connection_limit=1', { user: 'postgres.ref' }],
  ['postgres://db/x?target_session_attrs=any&gssencmode=disable&keepalives=1', { sslMode: 'verify-full' }],
  ['jdbc:postgresql://db/x?ssl=true&currentSchema=shop&user=bob', { sslMode: 'verify-full', user: 'bob' }],
  ['jdbc:postgresql://db/x?ssl=true&sslmode=require', { sslMode: 'require' }],
  ['postgres://db/x?ssl=true', { sslMode: 'require' }],
  ['postgres://db/x?requiressl=1&sslmode=verify-ca', { sslMode: 'verify-ca' }],
  ['postgres://db/x?sslrootcert=system', { sslMode: 'verify-full' }],
])('%s', (url, address) => expect(addressOf(url, ENV)).toMatchObject(address));

test.each([
  'mysql://ann:SECRET@db/x',
  'host=db password=SECRET',
  'ann:SECRET@db/x',
  'postgres://db/x?password=a&SECRET',
])('%s is refused, and not quoted', (url) => {
  expect(isDatabaseUrl(url)).toBe(true);
  expect(() => addressOf(url, ENV)).toThrow(/^(?!.*SECRET)/);
});

test('no part of a password is taken for a part that messages name', async () => {
  const passwords = fc.string({ unit: fc.constantFrom(...':/@?#&=% 1'.split(''), 'SECRET', 'host=') });
  const shown = (password: string): string => {
    try {
      return JSON.stringify(addressOf(`postgres://ann:${password}@db/x`, ENV));
    } catch (cause) {
      return String(cause);
    }
  };
  await fc.assert(
    fc.property(passwords, (password) => !shown(password).includes('SECRET')),
    { numRuns: 2000 },
  );
});

test('the first matching line of a password file counts', () => {
  const text = '#db:*:*:*:old\ndb:1:*:*:port\n\\*:*:*:*:star\r\ndb:5432:*:ann:a\\:b\\\\\r\n*:*:*:*:any';
  expect(passwordIn(text, addressOf('postgres://db/x', ENV))).toBe('a:b\\');
});

test.each([
  ['postgres://ann:a#b?c%2Fd e@f@db/x', 'a#b?c/d e@f'],
  ['postgres://db/x?password=a+b%26', 'a+b&'],
])('the password of %s', (url, password) => expect(addressOf(url, ENV).parameter('password')).toBe(password));

test('the oldest variable demands TLS too', () => {
  expect(addressOf('postgres://db/x', { PGREQUIRESSL: '1' }).sslMode).toBe('require');
});

test.each([
  ['hostaddr', 'PGHOSTADDR', '127.0.0.1'],
  ['gssencmode', 'PGGSSENCMODE', 'require'],
  ['requirepeer', 'PGREQUIREPEER', 'postgres'],
  ['sslcrldir', 'PGSSLCRLDIR', 'lists'],
  ['sslcertmode', 'PGSSLCERTMODE', 'require'],
  ['sslsni', 'PGSSLSNI', '0'],
  ['sslmode', 'PGSSLMODE', 'verify'],
  ['channel_binding', 'PGCHANNELBINDING', 'yes'],
  ['min_protocol_version', 'PGMINPROTOCOLVERSION', '3.2'],
])('%s and %s are refused with the value %s', (name, variable, value) => {
  expect(() => addressOf(`postgres://db/x?${name}=${value}`, {})).toThrow(new RegExp(`^${name} `));
  expect(() => addressOf('postgres://db/x', { [variable]: value })).toThrow(new RegExp(`^${variable} `));
});

test('beside a host, PGSERVICE gives its protection and no address', () => {
  using files = written({
    'services.conf':
      '[plain]\n#sslmode=require\n[shop]\r\nport=1\n sslmode=verify-full\r\nsslmode=allow\n[gss]\ngssencmode=require\n[far]\nldap://x',
  });
  const env = { PGSERVICEFILE: files.data[0], PGSYSCONFDIR: '/nonexistent', PGSSLMODE: 'disable' };
  const under = (service: string, url = 'postgres://db/x') => addressOf(url, { ...env, PGSERVICE: service });
  expect(under('shop')).toMatchObject({ host: 'db', port: 5432, sslMode: 'verify-full' });
  expect(under('shop', 'postgres://db/x?sslmode=require').sslMode).toBe('require');
  expect([under('plain').sslMode, under('unknown').sslMode]).toEqual(['disable', 'disable']);
  expect(() => under('gss')).toThrow(/^gssencmode /);
  expect(() => under('far')).toThrow('LDAP');
  expect(() => under('shop', 'postgres:///x')).toThrow(/^PGSERVICE /);
  expect(() => under('', 'postgres://db/x?service=shop')).toThrow(/^service /);
});
