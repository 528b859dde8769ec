import { expect, test } from 'vitest';
import { planReport, type SqlSource } from '@scs/planner';
import { aHistogram } from '@scs/statistics/internal/answer/testing/made-up.ts';
import { ScsError } from '../errors.ts';
import { context, postgres } from '../study/testing/a-study.ts';
import type { AskOptions, FitOptions } from '../api/options.ts';
import { withTableFile } from '../tables/table-file.ts';
import { LOGISTIC } from '../testing/made-up-answers.ts';
import { clippedFit } from './clip.ts';

const catalogue = withTableFile(
  `table: person
rows: one-per-subject
columns:
  cost: integer
  dose: { type: decimal, places: 1, range: [1, 5] }
  debt: { type: integer, range: [-1000000, -10] }
  ill: boolean`,
  'tables.yaml',
  'Usage',
);

// Everybody's size is just below 64.
const CLEAR = aHistogram({ 12: 100_000 }, 1);

/** The fit is quoted at rho 0.5. Returns what was asked of the group. */
const clipped = async (
  columns: string,
  options: FitOptions,
  { histogram = CLEAR, isStored = false, obstacle = undefined as ScsError | undefined } = {},
) => {
  const asked: Record<string, { text: string; options: AskOptions }> = {};
  const prepared = (source: SqlSource) => ({
    report: planReport(source, catalogue, postgres),
    known: { histograms: { get: () => histogram } },
    bounds: isStored ? undefined : {},
  });
  const fitter = {
    quoteFit: async () => ({ cost: { rho: 0.5 }, quoteContext: context, obstacle }),
    quote: async (source: SqlSource) => ({ preparation: prepared(source) }),
    findBounds: async (source: SqlSource, given: AskOptions) => {
      asked['search'] = { text: source.text.replaceAll('"', ''), options: given };
      return { bounded: prepared(source), paid: [{ task: 'search' }] };
    },
    fit: async ({ text }: SqlSource, given: AskOptions) => {
      asked['fit'] = { text: text.replaceAll('"', ''), options: given };
      return LOGISTIC;
    },
  } as unknown as Parameters<typeof clippedFit>[0];
  const answer = await clippedFit(
    fitter,
    [{ name: 'statement', text: `SELECT subject, ${columns} FROM person` }, options, catalogue, postgres],
    { ...options, clip: true },
  );
  return { ...answer, search: asked['search'], fitted: asked['fit']! };
};
const OF_ILL = { kind: 'logistic', label: 'ill' } as const;

test('sizes count from the end nearest to zero, and the limits stand in the statement', async () => {
  const { search, fitted, warnings, tasks } = await clipped('cost, dose, debt, ill', OF_ILL);
  expect(search!.text.match(/sum.*\)/g)).toEqual([
    'sum(1.0 * (cost - (0)))',
    'sum(10.0 * (dose - (1)))',
    'sum(1.0 * (debt - (-10)))',
  ]);
  expect(fitted.text).toContain(
    'subject,\n  CASE WHEN cost IS NOT NULL THEN least(greatest(cost, -64), 64) END AS cost,\n  dose,',
  );
  // A range on one side of zero is centred, so twice the limit gives it the same noise.
  expect(warnings).toMatchObject([
    {
      code: 'features-clipped',
      about: { columns: ['cost', 'debt'] },
      text: expect.stringContaining(': cost from -64 to 64, debt from -138 to -10.'),
    },
  ]);
  expect(tasks).toEqual([{ task: 'search', purpose: 'bounds', stored: false, domains: [] }]);
  // A search takes a fifth of its question's budget, so 15 % of the fit's.
  expect([search!.options, fitted.options]).toMatchObject([
    { epsilon: '0.866025', usage: 'analytics' },
    { epsilon: '0.921954', clip: false },
  ]);
});

test.each<[FitOptions, string | undefined]>([
  [{ kind: 'linear', label: 'cost' }, 'cost,dose'],
  [{ kind: 'poisson', label: 'cost', time: 'Dose' }, 'cost'],
  [{ kind: 'logistic', label: 'cost' }, 'dose'],
  [{ kind: 'linear', formula: 'cost ~ ill' }, 'cost'],
  [{ kind: 'logistic', formula: 'ill ~ C(dose)' }, undefined],
])('%j seeks limits for %s', async (options, columns) => {
  const { search } = await clipped('cost, dose, ill, 1 AS one', options);
  expect(search?.text.match(/\w+(?= - )/g)!.join()).toBe(columns);
});

test('where noise hides the sizes, a column keeps its range, or must get one', async () => {
  const histogram = aHistogram({}, 100);
  expect((await clipped('debt, ill', OF_ILL, { histogram })).warnings).toMatchObject([{ code: 'nothing-clipped' }]);
  await expect(clipped('cost, ill', OF_ILL, { histogram })).rejects.toMatchObject({ code: 'TooFewPeople' });
});

test("a fit's obstacle stops a search that would be paid, but not a stored one", async () => {
  const obstacle = new ScsError('BudgetExhausted', 'Spent.');
  await expect(clipped('cost, ill', OF_ILL, { obstacle })).rejects.toBe(obstacle);
  expect(await clipped('cost, ill', { ...OF_ILL, maxFee: '3' }, { obstacle, isStored: true })).toMatchObject({
    search: undefined,
    tasks: [],
    fitted: { options: { maxFee: '3' } },
  });
});
