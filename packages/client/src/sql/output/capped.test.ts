import { expect, test } from 'vitest';
import { textsOf } from '@scs/protocol/core';
import { unitsOf } from '@scs/protocol/sql';
import { planOf, scan } from '@scs/protocol/testing/sql/sql.ts';
import { cappedPeople, cappedWarning } from './capped.ts';

/** The count's noise has a standard deviation of 4. */
const RELEASE = {
  task: 't',
  createdAt: new Date(0),
  plan: planOf([scan()]),
  epsilon: 500_000n,
  vaults: 4,
  threshold: 1,
};

test.for([
  { count: -9n, value: 0, warning: /^$/ },
  { count: 24n, value: 24, warning: /^$/ },
  { count: 25n, value: 25, warning: /^About 25 people \(17 to 33\) are left out.* 100,000 records/ },
])('B4: the warning for a noised count of $count capped people', ({ count, value, warning }) => {
  const release = { ...RELEASE, recordCap: 100_000, numbers: [null, count * unitsOf('1').bound] };
  expect(cappedPeople(release)?.value).toBe(value);
  expect(textsOf(cappedWarning(release)).join()).toMatch(warning);
});

test('X4: a result without a cap has no count', () =>
  expect(cappedPeople({ ...RELEASE, numbers: [2n ** 40n] })).toBeUndefined());
