import fc from 'fast-check';
import { expect, test } from 'vitest';
import { addressOf, isDatabaseUrl } from './address.ts';
import { passwordIn } from './password.ts';

const ENV = { PGHOST: 'usual', PGUSER: 'ann' };

test.each([
  ['postgresql://bob@db:6543/clinic', { host: 'db', port: 6543, user: 'bob', database: 'clinic', sslMode: 'prefer' }],
  ['postgres:///', { host: 'usual', port: 5432, user: 'ann', database: 'ann' }],
  ['postgresql+psycopg://a%40b@[::1]/my%20db', { host: '::1', user: 'a@b', database: 'my db' }],
  ['jdbc:postgresql:///x?host=/run/pg&sslmode=require', { host: '/run/pg', sslMode: 'require' }],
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

test('no part of a password is taken for a part that messages name', () => {
  const passwords = fc.string({ unit: fc.constantFrom(...':/@?#&=% 1'.split(''), 'SECRET', 'host=') });
  const shown = (password: string): string => {
    try {
      return JSON.stringify(addressOf(`postgres://ann:${password}@db/x`, ENV));
    } catch (cause) {
      return String(cause);
    }
  };
  fc.assert(
    fc.property(passwords, (password) => !shown(password).includes('SECRET')),
    { numRuns: 2000 },
  );
});

test('the first matching line of a password file counts', () => {
  const text = '#db:*:*:*:old\ndb:1:*:*:port\n\\*:*:*:*:star\r\ndb:5432:*:ann:a\\:b\\\\\r\n*:*:*:*:any';
  expect(passwordIn(text, addressOf('postgres://db/x', ENV))).toBe('a:b\\');
});
