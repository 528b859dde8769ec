import { chmodSync } from 'node:fs';
import { afterEach, expect, test, vi } from 'vitest';
import { written } from '../testing/exports.ts';
import { addressOf } from './address.ts';
import { storedPassword, typedPassword } from './password.ts';

afterEach(() => vi.unstubAllEnvs());

const found = async (query: string, mode = 0o600) => {
  using home = written({ '.pgpass': 'localhost:*:*:*:near\ndb:*:*:*:far', other: '*:*:*:*:named' });
  vi.stubEnv('HOME', home.path);
  for (const path of home.data) chmodSync(path, mode);
  return await storedPassword(addressOf(`postgres://ann@db/x?${query.replace('~', home.path)}`, {}));
};

test.each([
  ['', 'far'],
  ['password=given', 'given'],
  ['host=~', 'near'],
  ['host=elsewhere', undefined],
  ['passfile=~/other', 'named'],
  ['passfile=~/absent', undefined],
  ['passfile=~', undefined],
])('with %j the password is %s', async (query, password) => expect(await found(query)).toBe(password));

test('a file that others may read is refused', () =>
  expect(found('', 0o640)).rejects.toMatchObject({ code: 'DatabaseRefused' }));

test('without a terminal nobody is asked', () =>
  expect(typedPassword(addressOf('postgres://ann@db/x', {}), new AbortController().signal)).rejects.toMatchObject({
    code: 'DatabaseRefused',
  }));
