import { expect, test } from 'vitest';
import type { AskOptions } from '../../api/options.ts';
import { budgetRequestOf } from './budget-request.ts';
import type { QuoteContext } from './quote-context.ts';

const CONTEXT: object = {
  epochRho: 100,
  leftRho: 40,
  taskRho: 50,
  vaults: [],
  terms: {},
  policy: { privacy: { leastMicroRhoPerTask: 1_000_000n } },
};
const request = (options: AskOptions, more: Partial<QuoteContext>) =>
  budgetRequestOf(options, { ...CONTEXT, ...more } as QuoteContext);

test.each<[AskOptions, Partial<QuoteContext>, number, number, object?]>([
  [{}, {}, 10, 10, { error: 0.08, isRequired: false, leastCharge: 1, partOfLimit: 1 }],
  [{}, { taskRho: 3 }, 3, 3, {}],
  [{ budget: 50 }, {}, 50, 50],
  [{ epsilon: '4' }, {}, 8, 8],
  [{ within: 7 }, {}, 10, 40],
  [{ within: 7 }, { leftRho: 0 }, 10, 10],
  [{ within: 7, budget: 5 }, {}, 5, 5],
  [{ within: 7, questions: 20 }, {}, 4, 4],
  [{ within: '2%', budget: 20, questions: 80 }, {}, 20, 20, { error: 0.02, isRequired: true }],
  [{ questions: 20 }, {}, 2, 4, { questions: 20, partOfLimit: 2 }],
  [{ questions: 5 }, {}, 8, 10, { partOfLimit: 1.25 }],
  [{ questions: 1 }, { leftRho: 3 }, 3, 3, { partOfLimit: 1 }],
  [{ questions: 5 }, { leftRho: 0 }, 2, 4, {}],
])('%j under %j takes %d, and at most %d', (options, more, rho, maxRho, target) =>
  expect({ target: undefined, ...request(options, more) }).toMatchObject({ rho, maxRho, target, fresh: false }),
);

test.each([
  [{ budget: 51 }, {}, 'EpsilonAboveMaximum'],
  [{}, { epochRho: 0 }, 'BudgetExhausted'],
])('%j under %j is refused as %s', (options, more, code) =>
  expect(() => request(options, more)).toThrow(expect.objectContaining({ code })),
);

test.each<[AskOptions, number | undefined]>([
  [{}, 1],
  [{ within: '2%' }, undefined],
])('under %j, the part of the limit for large Vaults is %s', (options, part) =>
  expect(request(options, {}).target?.partOfLimit).toBe(part),
);

test('a question can keep to its own period', () => {
  expect([{}, { ownPeriodOnly: true }].map((options) => request(options as AskOptions, {}).ownPeriodOnly)).toEqual([
    undefined,
    true,
  ]);
});
