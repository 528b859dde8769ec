import { expect, test } from 'vitest';
import { quoteFor } from '../../testing/small-reports.ts';
import { forecast, likelyRho } from './forecast.ts';

const BY_AGE = 'SELECT count(*) FROM person WHERE age < 16 GROUP BY age';
const BY_N = 'SELECT count(*) FROM sale WHERE n BETWEEN 1 AND 16 GROUP BY n';

// 16 cells of 20 need 320 people, and 16 cells of ±19.6 need 314.
test.each([
  [BY_AGE, 320, []],
  [BY_AGE, 314, ['suppression']],
  [BY_AGE, 313, ['noise', 'suppression']],
  [BY_AGE, undefined, []],
  [BY_N, 450, []],
  [BY_N, 400, ['noise']],
  [BY_N, 160, ['noise']],
  [BY_N, 159, ['noise', 'suppression']],
])('%s of %s people warns of %j', async (text, people, kinds) => {
  const { preparation } = await quoteFor(text, { budget: 1, ...(text === BY_N && { bounds: { 'count(*)': 4 } }) });
  expect(forecast(preparation, people)[0]!.warnings).toMatchObject(
    kinds.map((kind) => ({
      code: `${kind}-expected`,
      text: expect.stringMatching(`at most ${people} people .* 16 cells`),
    })),
  );
});

test('an accuracy is promised to sums, and not to means', async () => {
  const { preparation } = await quoteFor('SELECT sum(n), avg(x), 2 * sum(n) FROM sale', { within: 500 });
  expect(
    forecast(preparation)[0]!.columns.map(({ isSum, sums }) => [isSum, sums[0]!.halfWidth, sums[0]!.bound]),
  ).toEqual([
    [true, 500, undefined],
    [false, undefined, undefined],
    [false, 500, undefined],
  ]);
});

test('the likely cost needs earlier sizes, and has the least charge of both Tasks', async () => {
  const { preparation } = await quoteFor(BY_AGE, { within: '5%' });
  const earlier = new Map([[preparation.budgets[0]!.aggregate.sumKeys[0]!, { cellSize: 1e6 }]]);
  expect(likelyRho(preparation)).toBeUndefined();
  expect(likelyRho({ ...preparation, earlier, pricing: { ...preparation.pricing!, leastCharge: 0.03 } })).toBeCloseTo(
    0.06,
    5,
  );
});
