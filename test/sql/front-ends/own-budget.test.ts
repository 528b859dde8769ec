import { expect, test } from 'vitest';
import type { Policy } from '@scs/protocol/governance';
import { productionPolicy, studyPolicy } from '@scs/trial';
import { allowanceOf } from '@scs/client/internal/task/budget-estimate.ts';
import { ownBudgetLines, ownBudgets } from '@scs/client/internal/status/own-budget.ts';

/** The submitter has taken so many hundredths of her share in each Vault. */
const linesOf = (policy: Policy, taken: readonly bigint[]): string[] => {
  const { limit, share } = allowanceOf(policy, 'analytics', 3);
  const odometers = taken.map((percent, i) => ({
    vault: `site/${i}`,
    usage: 'analytics' as const,
    limit: String(limit),
    actorShare: String(share),
    reserved: '0',
    spent: String((share * percent) / 100n),
    actors: [{ actor: 'me', taken: String((share * percent) / 100n) }],
  }));
  return ownBudgetLines(ownBudgets([{ overlapBound: 3, odometers }], policy, 'me'), policy, new Date('2027-02-10'));
};

const { yearlyLimit: _yearly, ...byVote } = productionPolicy().privacy;

test.each([
  [productionPolicy(), [30n, 30n], "Left of this quarter's budget: 70% for analytics. It is renewed on 2027-04-01."],
  [
    studyPolicy(),
    [0n, 45n],
    "Left of this year's budget: 55% for analytics (in site/1; up to 100% elsewhere). It is renewed on 2028-01-01.",
  ],
  [
    { ...productionPolicy(), privacy: byVote },
    [100n],
    "Left of this period's budget: 0% for analytics. It is renewed when two masters approve it.",
  ],
])('the budget that is left has its base and its renewal, case %#', (policy, taken, line) =>
  expect(linesOf(policy, taken)).toEqual([line]),
);
