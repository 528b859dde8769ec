import { expect, test } from 'vitest';
import { ScsError } from '../errors.ts';
import { aRun, aStudy, context, COUNT, CRUDE, MODEL, SITES } from './testing/a-study.ts';
import type { FitQuote } from '../fit/quote.ts';
import { unitsOf } from './budget.ts';
import { ordersOf, totalObstacle, vaultsFor, type StudyQuote } from './quote.ts';
import { Run } from './runs.ts';
import { microRhoOf } from '../sql/asking/sites/charge.ts';
import { aQuote } from './testing/a-quote.ts';
import { lostAmong } from './lost-sites.ts';

const OTHER = { ...MODEL, formula: 'died ~ age' };
const study = aStudy({ first: MODEL, second: OTHER });
const sharesIn = ({ steps }: StudyQuote) =>
  steps.map(({ state, percent, orders }) => [state, percent, microRhoOf(orders)]);

test('equal steps share nine tenths of the budget, and ask all sites', async () => {
  const quote = await aQuote(study);
  expect(sharesIn(quote)).toEqual([
    ['new', 9, 45_000],
    ['new', 9, 45_000],
  ]);
  expect(ordersOf(quote)[0]).toMatchObject({
    tasks: 7,
    options: { usage: 'analytics', epsilon: '0.3', quorum: 2 },
    note: {
      step: 'first',
      sites: SITES,
      format: 9,
      shares: [
        ['first', 9],
        ['second', 9],
      ],
    },
  });
  expect([quote.obstacles, quote.warnings]).toEqual([[], []]);
});

test.each<[Partial<Run>, string, number]>([
  [{}, 'interrupted', 44_000],
  [{ state: 'failed' }, 'interrupted', 45_000],
  [{ attempt: 'other' }, 'changed', 45_000],
])('after a search for 1,000 with %j, a step keeps its share, is %s and needs %i', async (change, state, microRho) => {
  const { note } = ordersOf(await aQuote(study))[0]!;
  const runs = [
    aRun(study.steps[0]!, { ...note, answers: undefined, microRho: 1000, ...change }),
    aRun(study.steps[0]!, { step: 'free', state: 'failed', microRho: 0, shares: [] }),
  ];
  expect(sharesIn(await aQuote(study, { runs }))).toEqual([
    [state, 9, microRho],
    ['new', 9, 45_000],
  ]);
});

test.each(['done', 'running'] as const)(
  'a step that is %s needs nothing, and leaves the rest to the other',
  async (state) => {
    const runs = [aRun(study.steps[0]!, { state, shares: [['first', 15]], microRho: 75_000 })];
    expect(sharesIn(await aQuote(study, { runs }))).toEqual([
      [state, 15, 0],
      ['new', 4.5, 22_500],
    ]);
  },
);

test.each([
  [{ people: 900 }, [9, 9]],
  [{ expect: { people: 900 } }, [6, 12]],
])('in a cohort with %j, a step and one on half its people get %j', async (cohort, percents) => {
  const { steps } = await aQuote(
    aStudy({ all: MODEL, half: { ...MODEL, where: 'age > 50', expect: { people: 450 } } }, cohort),
  );
  expect(steps.map(({ percent }) => percent)).toEqual(percents);
});

test.each([
  [{}, 300, 900, ''],
  [{ expect: { people: 450 } }, 300, 450, ''],
  [{ where: 'age > 50' }, 300, 300, ''],
  [{ where: 'age > 50' }, 0, 900, 'its subgroup has all people of the cohort; '],
])(
  'among 900 people, a step with %j that a rehearsal counted at %i is forecast for %i',
  async (step, counted, people, guess) => {
    const quote = await aQuote(aStudy({ model: { ...MODEL, ...step } }, { people: 900 }), {
      sizes: new Map([['model', counted]]),
    });
    expect(ordersOf(quote)).toMatchObject([
      {
        precision: [`sex[M] ±0.2 with ${people} people (±0.1 without noise)`],
        assumes: `${guess}the field expect is right`,
      },
    ]);
  },
);

const refusal = (code: string, message: RegExp) => ({ code, message: expect.stringMatching(message) });

test.each<[string, Partial<FitQuote>, object[]]>([
  [
    'just enough budget',
    { quoteContext: { ...context, leftRho: 0.09 }, obstacle: new ScsError('BudgetExhausted', '') },
    [],
  ],
  [
    'too little budget',
    { quoteContext: { ...context, leftRho: 0.0899 } },
    [refusal('BudgetExhausted', /budget: .* 18% .* 17\.9% /)],
  ],
  [
    'no quorum',
    { quoteContext: { ...context, leftRho: 0, quorum: 3 }, obstacle: new ScsError('QuorumUnreachable', '') },
    [/steps\.first/, /steps\.second/].map((place) => refusal('QuorumUnreachable', place)),
  ],
])('%s has its obstacles', async (_, change, obstacles) =>
  expect((await aQuote(study, {}, change)).obstacles).toMatchObject(obstacles),
);

test('the total may be reached, and stops only a study that has something to pay', async () => {
  const orders = ordersOf(await aQuote(study));
  const after = (microRho: number, open = orders) =>
    totalObstacle(study.file, [aRun(study.steps[0]!, { microRho })], open, unitsOf(context));
  expect([after(10_000), after(200_000, []), after(10_001)]).toMatchObject([
    undefined,
    undefined,
    refusal('StudyExhausted', /budget: .* 2%.* 18% more for first, second\..* 21%/),
  ]);
});

test('a step for which nothing is left is refused', async () => {
  await expect(aQuote(aStudy({ first: { ...MODEL, budget: '20%' }, second: OTHER }))).rejects.toMatchObject(
    refusal('BudgetTooSmall', /steps\.second/),
  );
});

test('only a step on the cohort, with known sites, needs all of them', () => {
  const studies = [study, aStudy({ count: COUNT }), { ...study, sites: [] }];
  expect(studies.map((one) => vaultsFor({ study: one, context, runs: [] }, one.steps[0]!, undefined))).toEqual([
    { quorum: 2 },
    {},
    {},
  ]);
});

test('each site is asked alone for its part of the people, and a statement forecasts its sums', async () => {
  const steps = { sites: { kind: 'sites', variables: ['sex'] }, count: COUNT, crude: CRUDE };
  const planned = aStudy(steps, { people: 900 });
  const ofSite = (site: string) => ({
    site,
    tasks: 1,
    options: { vaults: site },
    precision: [expect.stringContaining('group of 450')],
    warnings: [],
  });
  expect(ordersOf(await aQuote(planned))).toMatchObject([
    ...SITES.map(ofSite),
    { tasks: 1, precision: [expect.stringMatching(/^count.* ±\d/)], warnings: [] },
    { note: { step: 'crude' } },
  ]);
});

test('a lost site is the only obstacle', async () => {
  const { obstacles } = await aQuote(
    study,
    { lost: lostAmong(['birch/main'], undefined) },
    { obstacle: new ScsError('TooFewPeople', '') },
  );
  expect(obstacles).toMatchObject([{ code: 'QuorumUnreachable' }]);
});
