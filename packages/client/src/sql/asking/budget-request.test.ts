import { expect, test } from 'vitest';
import type { AskOptions } from '../../api/options.ts';
import { stub } from '../../testing/stubs.ts';
import { budgetRequestOf, DEFAULT_ERROR, type QuoteRequest } from './budget-request.ts';
import type { QuoteContext } from './quote-context.ts';

const CONTEXT: object = {
  epochRho: 100,
  leftRho: 40,
  taskRho: 50,
  vaults: [],
  terms: {},
  policy: { privacy: { leastMicroRhoPerTask: 1_000_000n } },
};
const request = (options: QuoteRequest, more: Partial<QuoteContext>, now?: Date) =>
  budgetRequestOf(options, { ...CONTEXT, ...more } as QuoteContext, now);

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

test('the help names both default errors', () => expect(DEFAULT_ERROR).toBe('5 to 8%'));

test.each([
  [0, undefined],
  [40, 40],
  [100, undefined],
])('with %d of 100 left, the advice goes by %s', (leftRho, known) =>
  expect(request({}, { leftRho }).target?.leftRho).toBe(known),
);

test('a budget by hand keeps its weights, and has the default target only to be judged by', () => {
  const { target, ...named } = request({ budget: 5, sumWeights: [1, 3] }, {});
  expect(target).toBeUndefined();
  expect(named).toMatchObject({ sumWeights: [1, 3], defaultTarget: { error: 0.08, isRequired: false } });
});

const MANIFEST = stub();

test.each<[QuoteRequest, rho: number, questions: number | undefined]>([
  [{}, 20, undefined],
  [{ manifest: MANIFEST }, 4, 10],
])('a budget of 20 for one of 10 questions under %j takes %d', (more, rho, questions) => {
  const asked = request({ budget: 20, questions: 10, ...more }, {});
  expect([asked.rho, asked.target?.questions]).toEqual([rho, questions]);
});

const [TODAY, EARLIER] = [[{ vault: 'a/a', imports: 2 }], [{ vault: 'a/a', imports: 1 }]];

test.each<[QuoteRequest, object | undefined]>([
  [{}, TODAY],
  [{ fresh: true }, undefined],
  [{ fresh: true, addsAt: EARLIER }, EARLIER],
  [{ ownPeriodOnly: true }, undefined],
  [{ sumWeights: [1] }, undefined],
])('under %j, a question adds to the answers from the imports %j', (options, vaults) =>
  expect(request(options, { vaults: stub(TODAY) }).adding).toEqual(
    vaults && expect.objectContaining({ vaults, epochRho: 100 }),
  ),
);

/** Vaults of over 32,768 people get a fifth of the usual limit of 10. On a quarter's last day, 40 would lapse. */
const LARGE: Partial<QuoteContext> = stub({
  policy: { economy: { dividends: { subjectBits: [15, 16] } }, privacy: { yearlyLimit: {} } },
  vaults: [{ sizeBand: 1 }],
  availability: { able: [{ sizeBand: 1 }] },
  setting: {},
});
const LAST_DAY = new Date('2027-03-31');

test.each<[QuoteRequest, Partial<QuoteContext>, Date | undefined, limit: number]>([
  [{}, {}, LAST_DAY, 7],
  [{}, { leftRho: 100 }, LAST_DAY, 10],
  [{}, {}, undefined, 2],
  [{ keepsLimit: true }, {}, LAST_DAY, 2],
  [{ manifest: MANIFEST }, {}, LAST_DAY, 2],
  [{ ownPeriodOnly: true }, {}, LAST_DAY, 2],
  [{}, { setting: stub({ savesFees: true }) }, LAST_DAY, 2],
])('under %j and %j, on %s, the default limit of 2 becomes %d', (options, more, now, limit) =>
  expect(request(options, { ...LARGE, ...more }, now).target).toMatchObject({
    partOfLimit: expect.closeTo(limit / 10),
    growth: expect.closeTo(limit / 2),
  }),
);

test('a lower default budget is not exceeded by the limit for large Vaults', () =>
  expect(request({ maxDefaultRho: 1 }, LARGE).target).toMatchObject({ partOfLimit: 1, growth: 1 }));
