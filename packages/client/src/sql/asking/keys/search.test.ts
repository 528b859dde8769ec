import { assert, expect, test } from 'vitest';
import { rhoFor } from '@scs/protocol/core';
import { Z95 } from '@scs/statistics/numbers';
import { quoteFor, storedWith } from '../../../testing/small-reports.ts';
import { stub } from '../../../testing/stubs.ts';
import { newQuestion, nextStep } from '../next-step.ts';
import { findingOf } from '../preliminary.ts';

const BY_CODE = 'SELECT code, count(DISTINCT subject) FROM sale GROUP BY 1';

test('a search takes half of the budget, in two Tasks', async () => {
  const { requests } = await quoteFor(BY_CODE, { budget: 10 });
  expect(requests.slice(0, 2).map(({ purpose, epsilon }) => [purpose, rhoFor(epsilon)])).toEqual([
    ['keys', 0.02],
    ['keys', 0.03],
  ]);
});

test.each([
  [{ budget: 39 }, false],
  [{ budget: 41 }, true],
  [{ budget: 10, fresh: true }, true],
])('after an empty search with a budget of 10, %j searches again: %s', async (options, again) => {
  const stored = storedWith((await quoteFor(BY_CODE, { budget: 10 })).requests[0]!, [[1000]]);
  const { requests, cost } = await quoteFor(BY_CODE, options, [stored]);
  expect([requests[0]!.purpose === 'keys', 100 * cost.rho]).toEqual([again, expect.closeTo(options.budget, 2)]);
});

test('nothing is spelled where no fingerprint was found', async () => {
  const { preparation, requests } = await quoteFor(BY_CODE, { budget: 10 });
  const observation = { stored: async () => [] };
  const sketch = await nextStep(newQuestion(preparation), observation, []);
  assert(sketch.kind === 'sign');
  const value = (await storedWith(requests[0]!, [[1000]]).open())!;
  const next = await nextStep(sketch.question, observation, [
    { key: sketch.key, outcome: { status: 'fulfilled', value } },
  ]);
  expect(next).toMatchObject({ request: { purpose: 'answer' } });
});

test.each([
  [
    [39, 41, 90],
    ['1', '2'],
  ],
  [[10, 30, 20], ['1']],
])('of bins with %j people and a noise of 10, a preliminary question keeps %j', (counts, kept) => {
  const rows = [...counts, 500].map((people, bin) => [
    { text: bin < 3 ? String(bin) : null },
    { text: String(people), interval: { high: people + 10 * Z95 } },
  ]);
  expect(findingOf(stub({ purpose: 'keys', statement: { blocks: [{ keyCount: 1 }] } }), stub({ rows }))).toEqual({
    rows: [kept],
  });
});
