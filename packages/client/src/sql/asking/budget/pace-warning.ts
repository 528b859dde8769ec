/** Warns a submitter whose budget would run out at this pace (docs/design/budgets.md, "The yearly limit"). */
import { ifSettable, mention, msg, noteOf, type Note } from '@scs/protocol/core';
import { nextBudgetTime } from '@scs/protocol/governance';
import type { AskOptions } from '../../../api/options.ts';
import { percentOfEpoch, shareOfBudget, type QuoteContext } from '../quote-context.ts';

/** There is no warning while the budget covers this many such questions. */
const PLENTY = 100;
/** Keeps ten tenths of a budget from counting as nine. */
const ROUNDING = 1 + 1e-9;

/** `most` is the rho that the quote names, and `likely` what earlier results foretell. */
export const paceWarning = (
  { most, likely }: { readonly most: number; readonly likely: () => number | undefined },
  quoteContext: QuoteContext,
  { questions, budget, epsilon }: AskOptions,
  now: Date,
): Note | undefined => {
  const { policy, leftRho } = quoteContext;
  if (!policy.privacy.yearlyLimit || questions !== undefined || most === 0 || most > leftRho) return undefined;
  const foretold = likely();
  const rho = Math.min(most, foretold ?? most);
  const count = Math.floor((ROUNDING * leftRho) / rho);
  if (count >= PLENTY) return undefined;
  const [takes, pays] = foretold === undefined ? ['up to', 'at least'] : ['about', 'about'];
  const day = new Date(nextBudgetTime(policy.privacy.yearlyLimit, now.getTime())).toISOString().slice(0, 10);
  const returning =
    policy.privacy.yearlyLimit.schedule === 'carryOver' ? 'whose next fourth comes' : 'which is renewed';
  const less = 'Ask with less';
  const advice = (budget ?? epsilon) === undefined ? ifSettable(msg`Give ${mention('questions')}`, less) : less;
  return noteOf(
    'budget-pace',
    msg`This takes ${takes} ${shareOfBudget(rho, quoteContext)}, ${returning} on ${day}. The ${percentOfEpoch(leftRho, quoteContext)} that is left covers ${pays} ${count} such ${count === 1 ? 'question' : 'questions'}, this one included. ${advice} to make it last.`,
  );
};
