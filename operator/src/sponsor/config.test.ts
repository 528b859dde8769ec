import { expect, test } from 'vitest';
import { readEnvironment } from './config.ts';

const ENVIRONMENT = {
  SCS_GENESIS: '/genesis.bin',
  SCS_KEYS: '/keys',
  SCS_TLS: '/tls',
  SCS_DATA: '/data',
  SCS_CHAIN_URL: 'https://node.example/v1',
  SCS_MINIMUM_SYM: '0.00000025',
  SCS_APT_PER_DAY: '12',
  SCS_TRANSACTIONS_PER_YEAR: '24',
  SCS_HEALTH_PORT: '9000',
};

test('amounts are read in base units', () => {
  expect(readEnvironment(ENVIRONMENT)).toMatchObject({
    SCS_MINIMUM_SYM: 25n,
    SCS_APT_PER_DAY: 1_200_000_000n,
    SCS_TRANSACTIONS_PER_YEAR: 24,
    SCS_PORT: 7447,
    SCS_HEALTH_PORT: 9000,
  });
});

test.each([
  ['SCS_APT_PER_DAY', undefined],
  ['SCS_APT_PER_DAY', '12345678'],
  ['SCS_MINIMUM_SYM', '0.123456789'],
  ['SCS_TRANSACTIONS_PER_YEAR', '0'],
  ['SCS_PORT', '65536'],
])('%s=%s is refused by name', (name, value) => {
  expect(() => readEnvironment({ ...ENVIRONMENT, [name]: value })).toThrow(`at ${name}`);
});
