import { expect, test } from 'vitest';
import { planFit } from '@scs/planner';
import { loadPostgres } from '@scs/planner/postgres';
import { aSqlCatalogue } from '@scs/planner/internal/testing/catalogue.ts';
import { LOSS_AT_DELTA_9 } from '@scs/protocol/testing/privacy/opendp-losses.ts';
import { aPolicyWith } from '@scs/protocol/testing/privacy/shared-noise.ts';
import { ScsError } from '../errors.ts';
import { costOf, quoteContextOf } from '../sql/asking/quote-context.ts';
import { withBars } from '../testing/made-up-answers.ts';
import { fitExplainLines, fitExplanationOf, forecastLines } from './output/explain.ts';
import { fitQuoteOf, fitTerms, vaultNamesOf } from './quote.ts';
import type { FitOptions } from '../api/options.ts';
import type { VaultAvailability } from '../task/vault-availability.ts';

const catalogue = aSqlCatalogue();
const text = 'SELECT subject, least(count(*), 9) AS items, count(*) > 20 AS loyal FROM retail.purchase GROUP BY 1';
const options = { kind: 'predictor', label: 'loyal' } as const;
const planned = planFit({ text, name: 'statement' }, options, catalogue, await loadPostgres());
const policy = aPolicyWith({ vaultsPerPerson: 2, deltaExponent: 9, leastMicroRhoPerTask: 10_000n });
const context = await quoteContextOf(planned.tables[0]!, policy, fitTerms(planned, options), undefined);

test('B7: a fit at epsilon 0.5 costs rho 1/8 in each of the two Vaults that may have a person', async () => {
  const withoutLeastCharge = { ...context, policy: aPolicyWith({ vaultsPerPerson: 2, deltaExponent: 9 }) };
  const quote = await fitQuoteOf(planned, { ...options, epsilon: '0.5' }, withoutLeastCharge, catalogue);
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

const quoteWith = (more: Partial<FitOptions>, most?: number) =>
  fitQuoteOf(planned, { ...options, ...more }, context, catalogue, most ? { fewest: 0, most } : undefined);

test.each([
  [1, undefined, []],
  [0.99, undefined, ['too-few-people']],
  [0.11, undefined, ['too-few-people']],
  [0.09, 'TooFewPeople', []],
])('with %d of the people that it needs, a fit has the obstacle %s and the warnings %j', async (share, code, codes) => {
  const people = Math.round(share * (await quoteWith({})).forecast.peopleNeeded);
  for (const { obstacle, warnings } of [await quoteWith({}, people), await quoteWith({ expect: { people } }, 1e9)])
    expect([obstacle?.code, warnings.slice(planned.warnings.length).map((one) => one.code)]).toEqual([code, codes]);
});

test('a named budget is spent however few the people are', async () => {
  // A sixth of rho 0.75 is epsilon 0.5, and 6 % is epsilon 0.3.
  expect(await quoteWith({ epsilon: '0.5' }, 1)).toMatchObject({
    obstacle: undefined,
    forecast: { peopleNeeded: 570, forecasts: [] },
    spec: { class: 'train', usage: 'training' },
  });
  expect(Number((await quoteWith({ budget: 6 }, 1)).spec.privacy.epsilon)).toBeCloseTo(0.3, 4);
  expect(fitTerms(planned, { kind: 'cox' })).toMatchObject({ class: 'train', usage: 'analytics' });
  await expect(quoteWith({ clip: true })).rejects.toThrow('--clip');
});

test('an explanation says more where a cluster shows the Vaults', async () => {
  const quote = { ...(await quoteWith({ epsilon: '0.5' })), warnings: [] };
  const availability = { able: [{ vault: 'b/x' }, { vault: 'a/x' }] } as unknown as VaultAvailability;
  const shown = {
    ...quote,
    storedIn: 'old',
    obstacle: new ScsError('NoResult', 'Gone.'),
    quoteContext: { ...context, availability, leftRho: 0.3 },
  };
  expect(withBars(fitExplainLines(quote)).join('\n')).toMatch(
    /^rounds\|\d+\nVaults.*\nprice\|at most [\d.]+ SYM\nbudget.* training\nprivacy.*\npeople needed\|about 570, .*model\n\nThis assumes.*$/,
  );
  expect(withBars(fitExplainLines(shown)).join('\n')).toMatch(
    /^stored\|task\/old [^]*\nprice\|[\d.]+ SYM\n.*; 40% is left\n.*\nwarning\|Gone\.\n/,
  );
  expect([fitExplanationOf(shown).vaults, vaultNamesOf(shown.quoteContext), vaultNamesOf(context)]).toEqual([
    ['b/x', 'a/x'],
    ['a/x', 'b/x'],
    [],
  ]);
});
