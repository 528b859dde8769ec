import { expect, test } from 'vitest';
import { noteOf } from '@scs/protocol/core';
import { flowOf } from './flow.ts';

const criteria = ['a', 'b'].map((label) => ({ label, condition: label }));

test('the chart adds up, and the totals before a suppressed count allow for it', () => {
  expect(flowOf(criteria, { counts: [100, null, 500], deviation: 0, threshold: 60 })).toMatchObject({
    assessed: { value: 600, low: 600, high: 660 },
    stages: [
      { excluded: { value: 100, high: 100 }, remaining: { value: 500, high: 560 } },
      { excluded: null, remaining: { value: 500, high: 500 } },
    ],
    warnings: [noteOf('cells-suppressed', expect.stringContaining('below 60'))],
  });
});

test("a total's interval grows with the root of its counts", () => {
  const { assessed, included } = flowOf(criteria, { counts: [100, 200, 500], deviation: 10, threshold: 60 });
  expect([assessed?.high, included?.high]).toEqual([834, 520]);
});
