/** Says that a budget which advice names is gone, since following it would end in BudgetExhausted. */
import { ifSettable, mention, msg, type Message } from '@scs/protocol/core';
import { budgetName } from '@scs/protocol/governance';
import { percent } from './rounding.ts';
import type { Target } from './target-error.ts';

interface Paid {
  /** The rho that this question has taken. */
  readonly spentRho?: number;
  /** The rho that counts toward the advised budget, because a larger budget buys only the difference. */
  readonly countedRho?: number;
}

/** Undefined unless `share` of the budget is known to be more than is left. */
export const shortageOf = (
  share: number,
  { leftRho = Infinity, epochRho, period }: Target,
  { spentRho = 0, countedRho = 0 }: Paid = {},
): Message | undefined => {
  if (share * epochRho - countedRho + spentRho <= leftRho) return undefined;
  const left = Number(((100 * Math.max(0, leftRho - spentRho)) / epochRho).toPrecision(3));
  const advised = ifSettable(mention('budget', percent(share)), percent(share));
  return msg`Only ${left}% of ${budgetName(period)} is left, which is too little for ${advised}.`;
};
