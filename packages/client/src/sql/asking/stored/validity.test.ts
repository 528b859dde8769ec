import { expect, test } from 'vitest';
import { spellOut } from '@scs/protocol/core';
import type { AskedVault } from '../../../task/vault-availability.ts';
import { lastDaysAnnotation, laterPeriodWarning } from './validity.ts';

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
