import { expect, test } from 'vitest';
import { quoteOfChosen, type Method } from './in-group.ts';
import type { TrainingQuote } from './quote.ts';

const FITS = { 6: { method: 'weighted', revision: 2 }, 5: { method: 'weighted' }, 4: {} };

test.each([
  { approved: [5, 6], stored: [], asked: 6 },
  { approved: [5], stored: [], asked: 5, why: 'its approval lacks those sums' },
  { approved: [5], stored: [], asked: 5, ownersOfNone: 1, why: 'its approval lacks those sums' },
  { approved: [], stored: [], asked: 6 },
  { approved: [5, 6], stored: [5], asked: 5, why: 'it is stored' },
  { approved: [5, 6], stored: [5, 6], asked: 6 },
  { approved: [6], stored: [4], asked: 4, why: 'it is stored' },
  { approved: [4], stored: [], asked: 4, why: 'the owners have approved only that' },
  { approved: [4], stored: [], asked: 6, ownersOfNone: 1 },
  { approved: [4, 5, 6], stored: [], maxFee: 5n, asked: 4, why: 'above your limit' },
  { approved: [5], stored: [], maxFee: 5n, asked: 5, why: 'its approval lacks those sums' },
  { approved: [4, 5, 6], stored: [], maxFee: 3n, asked: 6 },
])(
  'with the methods of planners $approved approved and $stored stored, a fit has that of $asked (%#)',
  async ({ approved, stored, asked, ownersOfNone = 0, maxFee, why }) => {
    const methodOf = (planner: keyof typeof FITS): Method => {
      const isAmong = (planners: readonly number[]): boolean => planners.includes(planner);
      const missing = ownersOfNone + (isAmong(approved) ? 0 : 2);
      const ruleWarnings = Array.from({ length: missing }, () => ({ code: 'approval-lacking' }));
      const quote = {
        planned: { fit: FITS[planner], warnings: [] },
        warnings: [],
        cost: { price: BigInt(planner) },
        quoteContext: { ruleWarnings, terms: { maxFee } },
        isStored: isAmong(stored),
      } as unknown as TrainingQuote;
      return { quote: async () => quote, mayBeStored: async () => true, isLegacy: planner === 4 };
    };
    const { cost, warnings } = await quoteOfChosen([methodOf(6), methodOf(5), methodOf(4)]);
    expect(cost.price).toBe(BigInt(asked));
    expect(warnings).toMatchObject(why ? [{ code: 'older-method', text: expect.stringContaining(why) }] : []);
  },
);
