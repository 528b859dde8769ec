import { expect, test } from 'vitest';
import { aPolicy } from '@scs/protocol/testing/genesis.ts';
import { paceWarning } from './pace-warning.ts';
import type { QuoteContext } from '../quote-context.ts';

const now = new Date('2027-02-10');
const privacy = { ...aPolicy().privacy, yearlyLimit: { epsilon: 5_000_000n, shares: { analytics: 10_000 } } };
const yearly = { policy: { ...aPolicy(), privacy }, epochRho: 1, leftRho: 0.7 } as QuoteContext;
const tenth = { most: 0.1, likely: () => undefined };

test('B4: under a yearly limit, a quote says how many such questions are left until when', () => {
  expect(paceWarning(tenth, yearly, {}, now)?.text).toBe(
    "This takes up to 10% of this quarter's budget, which is renewed on 2027-04-01. The 70% that is left covers at least 7 such questions, this one included. Give --questions to make it last.",
  );
  expect(paceWarning({ ...tenth, likely: () => 0.02 }, yearly, {}, now)?.text).toMatch(/about 2% .* about 35 such/);
});

test.each([
  ['--questions is given', tenth, yearly, { questions: 15 }],
  ['the policy has no yearly limit', tenth, { ...yearly, policy: aPolicy() }, {}],
  ['the answer is stored', { ...tenth, most: 0 }, yearly, {}],
  ['plenty is left', { ...tenth, likely: () => 0.001 }, yearly, {}],
  ['the question is refused', { ...tenth, most: 0.8 }, yearly, {}],
])('it says nothing where %s', (_, cost, quoteContext, options) => {
  expect(paceWarning(cost, quoteContext, options, now)).toBeUndefined();
});
