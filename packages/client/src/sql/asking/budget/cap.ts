/** A limit on what all questions of a session cost together. */
import { formatSym } from '@scs/protocol/core';
import { budgetName, type Policy } from '@scs/protocol/governance';
import { ScsError } from '../../../errors.ts';
import { costOf, type Cost, type QuoteContext } from '../quote-context.ts';
import type { TaskRequest } from '../runner.ts';

export interface Spent {
  /** In base units of SYM. */
  readonly fee: bigint;
  /** In percent of your budget. */
  readonly budget: number;
}
export type Cap = { readonly [K in keyof Spent]?: Spent[K] | undefined };

/** Percentages are sums of floats, and ten questions of 10 % must fit into 100 %. */
const rounded = (percent: number): number => Number(percent.toFixed(6));

export const spendingAt = ({ price, rho }: Cost, { epochRho }: QuoteContext): Spent => ({
  fee: price,
  budget: (100 * rho) / epochRho,
});

export const spendingOn = (requests: readonly TaskRequest[], quoteContext: QuoteContext): Spent =>
  spendingAt(costOf(requests, quoteContext), quoteContext);

/** Counts what a session has spent or reserved, and checks further spending against its cap. */
export class Tally {
  readonly #cap: Cap;
  #fee = 0n;
  #budget = 0;

  constructor(cap: Cap) {
    this.#cap = cap;
  }

  get spent(): Spent {
    return { fee: this.#fee, budget: rounded(this.#budget) };
  }

  /** The reason why this much more can't be spent, if it can't. */
  obstacleTo({ fee, budget }: Spent, policy?: Policy): ScsError | undefined {
    const cap = this.#cap;
    const refusal = (costs: string, left: string, limit: string): ScsError =>
      new ScsError(
        'CapReached',
        `This ${costs}, and ${left} of the cap of ${limit} is left. Stored answers stay free.`,
      );
    if (cap.fee !== undefined && this.#fee + fee > cap.fee)
      return refusal(`costs ${formatSym(fee)} SYM`, formatSym(cap.fee - this.#fee), `${formatSym(cap.fee)} SYM`);
    if (cap.budget === undefined || rounded(this.#budget + budget) <= cap.budget) return undefined;
    const percent = (value: number): string => `${Number(Math.max(0, rounded(value)).toPrecision(3))}%`;
    const left = percent(cap.budget - this.#budget);
    return refusal(`takes ${percent(budget)} of ${budgetName(policy)}`, left, percent(cap.budget));
  }

  /** Counts `planned` at once. The function that it returns puts the real cost in its place. */
  reserve(planned: Spent): (real: Spent) => void {
    this.#fee += planned.fee;
    this.#budget += planned.budget;
    return (real) => {
      this.#fee += real.fee - planned.fee;
      this.#budget += real.budget - planned.budget;
    };
  }
}
