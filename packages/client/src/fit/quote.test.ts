import { expect, test } from 'vitest';
import { planFit } from '@scs/planner';
import { loadPostgres } from '@scs/planner/postgres';
import { aSqlCatalogue } from '@scs/planner/internal/testing/catalogue.ts';
import { LOSS_AT_DELTA_9 } from '@scs/protocol/testing/privacy/opendp-losses.ts';
import { aPolicyWith } from '@scs/protocol/testing/privacy/shared-noise.ts';
import { costOf, quoteContextOf } from '../sql/asking/quote-context.ts';
import { withBars } from '../testing/made-up-answers.ts';
import { fitExplainLines, fitExplanationOf, forecastLines } from './output/explain.ts';
import { fitQuoteOf, fitTerms } from './quote.ts';

const catalogue = aSqlCatalogue();
const text = 'SELECT subject, least(count(*), 9) AS items, count(*) > 20 AS loyal FROM retail.purchase GROUP BY 1';
const options = { kind: 'trees', label: 'loyal' } as const;
const planned = planFit({ text, name: 'statement' }, options, catalogue, await loadPostgres());
const policy = aPolicyWith({ vaultsPerPerson: 2, deltaExponent: 9, leastMicroRhoPerTask: 10_000n });
const context = await quoteContextOf(planned.tables[0]!, policy, fitTerms(planned, options), undefined);

test('B7: a fit at epsilon 0.5 costs rho 1/8 in each of the two Vaults that may have a person', async () => {
  const quote = await fitQuoteOf(planned, { ...options, epsilon: '0.5' }, context, catalogue);
  expect(fitExplanationOf(quote)).toMatchObject({
    budget: { rho: 0.125, epochRho: 0.75, leftRho: 0.75 },
    privacyLoss: { ...LOSS_AT_DELTA_9[0.25], upToVaults: 2 },
  });
  expect(fitExplainLines(quote).join('\n')).toMatch(/^budget +16\.7% .*\nprivacy loss .* 4\.44 .* 2 of the 3 Vaults/m);
});

test('B7: the losses of several Tasks add up, and each costs at least the least charge', () => {
  // Epsilon 0.1 is rho 0.005, which is raised to 0.01. Epsilon 0.2 is rho 0.02.
  const plan = { ...planned.plan, statements: [] };
  const requests = [100_000n, 200_000n].map((epsilon) => ({ epsilon, plan }));
  expect(costOf(requests, context)).toMatchObject({
    rho: 0.03,
    privacyLoss: { ...LOSS_AT_DELTA_9[0.06], upToVaults: 2 },
  });
});

test('a forecast shows two digits of each width', () => {
  const intervals = [
    { of: 'age', halfWidth: 0.01234, withoutNoise: 0.00567 },
    { of: 'rare', halfWidth: Infinity, withoutNoise: 2 },
  ];
  const lines = forecastLines({ peopleNeeded: 12_000, forecasts: [{ people: 5000, intervals }], assumes: 'nothing' });
  expect(withBars(lines).slice(0, 5)).toEqual([
    expect.stringContaining('12,000'),
    '',
    'expected interval|5,000 people|without noise',
    'age|±0.012|±0.0057',
    'rare|unbounded|±2',
  ]);
});
