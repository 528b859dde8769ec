import { expect, test } from 'vitest';
import { flowOf, planFlow } from './flow.ts';
import type { ReportAnswer } from '../sql/asking/report-answer.ts';

const criteria = ['a', 'b'].map((label) => ({ label, condition: label }));

test('the chart adds up, and the totals before a suppressed count allow for it', () => {
  expect(flowOf(criteria, { counts: [100, null, 500], deviation: 0, threshold: 60 })).toMatchObject({
    assessed: { value: 600, low: 600, high: 660 },
    stages: [
      { excluded: { value: 100, high: 100 }, remaining: { value: 500, high: 560 } },
      { excluded: null, remaining: { value: 500, high: 500 } },
    ],
    warnings: [expect.objectContaining({ code: 'cells-suppressed', text: expect.stringContaining('below 60') })],
  });
});

test("a total's interval grows with the root of its counts", () => {
  const { assessed, included } = flowOf(criteria, { counts: [100, 200, 500], deviation: 10, threshold: 60 });
  expect([assessed?.high, included?.high]).toEqual([834, 520]);
});

test('a criterion that nobody can fail excludes nobody', () => {
  const { sql, read, precision } = planFlow(
    'R',
    'subject',
    ['a', 'b'].map((label) => ({ label, condition: label })),
  );
  const answer = {
    planned: { dimensions: [{ cells: ['1', '2'] }] },
    sums: [{ values: [100, 900], deviation: 0 }],
    release: { threshold: 60 },
  };
  expect(sql).toContain('WHEN (a) IS NOT TRUE THEN 0 WHEN (b) IS NOT TRUE THEN 1 ELSE 2 END');
  expect(read({ statements: [{ answers: [answer] }] } as unknown as ReportAnswer)).toMatchObject({
    assessed: { value: 1000 },
    stages: [{ excluded: { value: 0 } }, { excluded: { value: 100 } }],
    included: { value: 900 },
    warnings: [],
    methods: { length: 1 },
  });
  expect(precision({ rho: 0.02, draws: 4, people: undefined })).toContain('±19.6 ');
});
