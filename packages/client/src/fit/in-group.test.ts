import { expect, test } from 'vitest';
import type { FitSpec } from '@scs/protocol/plan';
import { quoteOfRevision } from './in-group.ts';
import type { TrainingQuote } from './quote.ts';

test.each([
  { approved: [1, 2], stored: [], asked: 2 },
  { approved: [1], stored: [], asked: 1 },
  { approved: [1], stored: [], asked: 1, ownersOfNeither: 1 },
  { approved: [], stored: [], asked: 2 },
  { approved: [1, 2], stored: [1], asked: 1 },
  { approved: [1, 2], stored: [1, 2], asked: 2 },
])(
  'with the revisions $approved approved and $stored stored, a fit has revision $asked',
  async ({ approved, stored, asked, ownersOfNeither = 0 }) => {
    const quoteOf = async (fit: FitSpec) => {
      const isAmong = (revisions: readonly number[]): boolean => revisions.includes(fit.revision ?? 1);
      const missing = ownersOfNeither + (isAmong(approved) ? 0 : 2);
      const ruleWarnings = Array.from({ length: missing }, () => ({ code: 'approval-lacking' }));
      return {
        planned: { fit, warnings: [] },
        warnings: [],
        quoteContext: { lacksApproval: missing > 0, ruleWarnings },
        storedIn: isAmong(stored) ? 'earlier' : undefined,
      } as unknown as TrainingQuote;
    };
    const { planned, warnings } = await quoteOfRevision(
      { kind: 'cox', method: 'weighted', revision: 2 },
      quoteOf,
      stored.length > 0,
    );
    expect(planned.fit.revision ?? 1).toBe(asked);
    expect(warnings.map(({ code }) => code)).toEqual(asked === 1 ? ['older-method'] : []);
  },
);
