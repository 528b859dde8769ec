/**
 * A dividend must not reveal whether another producer knows the person (K6). The test also detects
 * a count that does.
 */
import { expect, test } from 'vitest';
import { countedOf, countedOnce } from './dividends.ts';

test('K6: a producer is paid for its person whether or not another knows her', async () => {
  expect([await countedOf(true), await countedOf(false)]).toEqual([1n, 1n]);
});
test('a Vault where each person counts for one producer alone is found out', async () => {
  expect([await countedOf(true, countedOnce), await countedOf(false, countedOnce)]).toEqual([0n, 1n]);
});
