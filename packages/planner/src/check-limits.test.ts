import { afterEach, expect, test } from 'vitest';
import { checkLimits } from './check-limits.ts';
import { planReport } from './plan-report.ts';
import { catalogue, postgres } from './testing/few-rows.ts';

// Later files of this worker hold the same instance, and need a running server.
afterEach(() => postgres.whenReady(() => undefined));

const counting = (condition: string): string => `WITH RECURSIVE c AS (SELECT count(DISTINCT subject) AS n FROM sale),
  r(i) AS (SELECT n::numeric FROM c UNION ALL SELECT i + 1 FROM r ${condition}) SELECT max(i) FROM r`;

const check = (text: string, seconds?: number): Promise<void> =>
  postgres.whenReady(() => {
    const report = planReport({ text, name: 'The statement' }, catalogue, postgres);
    postgres.limited(() => checkLimits(report, postgres), seconds);
  });

test.each([
  ['ends for some numbers', counting('WHERE i <> 1000')],
  ['fails only on NULL', 'SELECT 1 / coalesce(count(DISTINCT subject), 0) AS n FROM sale'],
])('a statement that %s may be paid for', async (_, text) => {
  await expect(check(text)).resolves.toBeUndefined();
});

test('a recursion without a condition is refused before it is paid for', async () => {
  await expect(check(counting(''), 0.2)).rejects.toMatchObject({ code: 'ComputeLimitExceeded' });
});
