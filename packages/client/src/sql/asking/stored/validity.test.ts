import { expect, test } from 'vitest';
import { spellOut } from '@scs/protocol/core';
import type { AskedVault } from '../../../task/vault-availability.ts';
import { isDataUnchanged, lastDaysAnnotation, laterImports, laterPeriodWarning } from './validity.ts';

const until = (...days: number[]): AskedVault[] =>
  days.map((day, i) => ({
    vault: `v/${i}`,
    sizeBand: 0,
    ...(day > 0 && { period: { first: '2024-01-01', last: `2024-01-${day}` } }),
  }));

test.each([
  [[10, 0], [10, 20, 0], undefined],
  [[10, 11], [11, 11], ['v/0']],
  [[], [20, 21], ['v/1']],
  [[], [21, 21, 21], ['v/0', 'v/1', 'v/2']],
  [[], [21, 21, 21, 21], ['v/0', 'v/1', 'v/2', '1 more']],
])('asked on the 20th with data until %j, and now until %j', (before, now, named) => {
  const metadata = { name: 't', namespace: 'n', annotations: lastDaysAnnotation(until(...before)) };
  const warning = laterPeriodWarning({ metadata }, new Date('2024-01-20'), until(...now));
  expect(warning && spellOut(warning).match(/v\/\d|\d more/g)).toEqual(named);
});

const counted = (counts: readonly (number | undefined)[]) => counts.map((imports, i) => ({ vault: `v/${i}`, imports }));

test.each([
  ['the same counts', [0, 3], [0, 3], [], []],
  ['a further Vault', [2], [2, 7], [], []],
  ['a higher count', [0, 3], [0, 4], ['v/1'], []],
  ['an offer that lags behind', [0, 3], [0, 2], [], ['v/1']],
  ['an older answer', [undefined, undefined], [0, 3], [], ['v/0', 'v/1']],
  ['an offer without a count', [0, 3], [1, undefined], ['v/0'], ['v/1']],
  ['a Vault that is gone', [0, 3], [0], [], ['v/1']],
])('with %s, data is unchanged only if that is known of each Vault', (_, then, now, imported, unknown) => {
  const result = { importCounts: counted(then) };
  expect(laterImports(result, counted(now))).toEqual({ imported, unknown });
  expect(isDataUnchanged(result, counted(now))).toBe(imported.length + unknown.length === 0);
});

test('a result without a certified record is not known to be unchanged', () => {
  expect(isDataUnchanged({}, counted([0]))).toBe(false);
});
