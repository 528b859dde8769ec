import type { CheckName, Guest } from '@scs/protocol/attestation';
import { expect, test } from 'vitest';
import { remedyFor, unlistedByVault } from './remedies.ts';

const chip = 'c2'.repeat(8).padEnd(128, '0');

test.each<[CheckName, string, Partial<Guest>, string]>([
  ['paravisor', '', {}, 'under "Azure"'],
  ['isolated', '', {}, 'tdx.serviceTds'],
  ['fresh', '', {}, 'guest components'],
  ['measured', '', {}, 'group propose NAME --reason TEXT --allow MEASUREMENT.'],
  ['initdata', '', {}, 'group propose NAME --reason TEXT --allow HOST_DATA.'],
  ['up to date', 'TCB 47 is too low', {}, "Update the machine's firmware"],
  ['up to date', 'AMD has revoked its signing key 1', {}, 'scs-collateral'],
  ['up to date', 'the TCB info expired', {}, 'scs-collateral'],
  ['up to date', 'TCB evaluation 17 is too low', {}, 'files of that evaluation'],
  ['genuine', 'the collateral is no VCEK', {}, 'scs-collateral'],
  ['genuine', '', {}, 'enclave.roots'],
  ['registered', '', {}, 'Turn off the masking'],
  ['registered', '', { chip }, '--add-chip c2c2c2c2c2c2c2c2.'],
  ['registered', '', { chip, cloud: 'CN=cloud' }, '--add-chip cloud:CN=cloud.'],
])('the remedy for %s, with "%s" and %j', (check, problem, guest, words) => {
  expect(remedyFor(check, problem, guest as Guest)).toContain(words);
});

test("a Vault's empty list refuses no guest", () => {
  const lists = [[], ['other', 'own'], ['other']];
  expect(lists.map((list) => unlistedByVault(list, { measurement: 'own' } as Guest))).toEqual([
    undefined,
    undefined,
    expect.stringContaining('spec.measurements lacks'),
  ]);
});
