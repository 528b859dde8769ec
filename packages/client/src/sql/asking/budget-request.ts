/**
 * Turns the options of a question into its terms, its target error and its limit. Budgets are in rho, the privacy
 * cost that adds up over Tasks. A question buys what its target takes, up to its limit:
 *
 *   --within 2%, or 100     sets the target
 *   --questions             sets the limit, by the budget that is left
 *   --budget or --epsilon   sets the limit. Alone, it leaves no target, so all of it is spent
 */
import { asRho, mention, msg, parseEpsilon, parseSym, rhoFor, type Message, type Rho } from '@scs/protocol/core';
import { budgetPeriod } from '@scs/protocol/governance';
import { parseVaultChoice, vaultChoiceText, type VaultChoice } from '@scs/protocol/resources';
import type { Report } from '@scs/planner';
import { DEFAULT_LIMIT, TARGET_ERROR } from '@scs/statistics/tuning';
import type { AskOptions } from '../../api/options.ts';
import { ScsError, UsageError } from '../../errors.ts';
import type { ImportCount } from '../../result/facts.ts';
import { QUESTION_KINDS } from '../../task/short-form.ts';
import { growthOfLimit } from './budget/default-limit.ts';
import { partForPeople, type Target } from './budget/target-error.ts';
import type { BudgetRequest } from './preparation.ts';
import { peopleOf, shareOfBudget, type QuoteContext, type Terms } from './quote-context.ts';
import type { Adding } from './stored/reuse.ts';

/** The options of a question, whether flags, a call or a manifest gave them. */
export interface QuoteRequest extends AskOptions, Pick<BudgetRequest, 'sumWeights' | 'ownPeriodOnly'> {
  /**
   * The terms as a manifest wrote them. Its epsilon or percentage is a limit, and does not replace
   * `questions`. It always makes a Task, but may take its bounds from stored ones.
   */
  readonly manifest?: Pick<Terms, 'vaults' | 'joined' | 'submitter'>;
  /** Lets a manifest add to the stored Tasks that have these import counts. */
  readonly addsAt?: readonly ImportCount[] | undefined;
  /** Lowers the default budget. A question may still take less, if that meets its target error. */
  readonly maxDefaultRho?: Rho | undefined;
  /** Keeps the default limit from growing, so that the quote does not depend on the day. */
  readonly keepsLimit?: boolean;
}

/** The most that a question takes, unless its options say otherwise. Large Vaults lower it (default-limit.ts). */
export const DEFAULT_BUDGET_PERCENT = 10;
/** The error that it pays for. */
export const DEFAULT_ERROR = `${100 * TARGET_ERROR.fine.error} to ${100 * TARGET_ERROR.byDefault}%`;

/** Throws UsageError. */
export const vaultsOption = (text = ''): VaultChoice | undefined => {
  try {
    return parseVaultChoice(text);
  } catch (error) {
    throw error instanceof RangeError ? new UsageError(msg`${mention('vaults')}: ${error.message}`) : error;
  }
};

/**
 * Returns the choice of Vaults. The text of a report and what is `given` beside it must not
 * disagree. Throws UsageError.
 */
export const agreedChoice = (
  { vaults }: Pick<Report, 'vaults'>,
  given: VaultChoice | undefined,
  where: Message = mention('vaults'),
): VaultChoice | undefined => {
  const inText = vaultChoiceText(vaults);
  const beside = vaultChoiceText(given);
  if (inText === '' || beside === '' || inText === beside) return vaults ?? given;
  throw new UsageError(msg`The statement chooses the Vaults '${inText}', and ${where} chooses '${beside}'. Keep one.`);
};

/** Throws UsageError. */
export const termsOf = (
  { usage, minimum = 1, vaults, quorum, maxFee, manifest }: QuoteRequest,
  submitter?: string,
  report: Pick<Report, 'vaults'> = {},
  kind: keyof typeof QUESTION_KINDS = 'report',
): Terms => ({
  class: QUESTION_KINDS[kind].class,
  usage: usage ?? QUESTION_KINDS[kind].usage,
  minimum,
  vaults: agreedChoice(report, vaultsOption(vaults)),
  quorum,
  maxFee: maxFee === undefined ? undefined : parseSym(maxFee),
  submitter,
  ...manifest,
});

const targetOf = (within: `${number}%` | undefined, quoteContext: QuoteContext): Target => ({
  error: within === undefined ? TARGET_ERROR.byDefault : Number.parseFloat(within) / 100,
  isRequired: within !== undefined,
  leastCharge: asRho(quoteContext.policy.privacy.leastMicroRhoPerTask ?? 0n),
  epochRho: quoteContext.epochRho,
  // Nothing is left where no Vault is known, and all is left in a trial.
  ...(quoteContext.leftRho > 0 && quoteContext.leftRho < quoteContext.epochRho && { leftRho: quoteContext.leftRho }),
  period: budgetPeriod(quoteContext.policy),
  taskRho: quoteContext.taskRho,
  people: peopleOf(quoteContext),
});

/**
 * Divides the remaining budget among `questions`. If none is left, `most` stands in for it,
 * because the question is then either refused for lack of budget or answered by a stored result.
 */
const sharesAmong = (
  questions: number,
  most: Rho,
  { leftRho }: QuoteContext,
): Pick<BudgetRequest, 'rho' | 'maxRho'> => {
  const left = leftRho || most;
  const maxRho = Math.min(most, left, (DEFAULT_LIMIT.shares * left) / questions);
  return { rho: Math.min(maxRho, left / questions), maxRho };
};

/** The rho that `--epsilon` or `--budget` names, if either is given. */
const givenRhoOf = ({ epsilon, budget }: AskOptions, { epochRho }: QuoteContext): Rho | undefined => {
  if (epsilon !== undefined) return rhoFor(parseEpsilon(epsilon));
  return budget && (budget / 100) * epochRho;
};

/** A manifest or a study is planned again after a restart, and must then ask for the same Tasks. */
const mayGrow = ({ keepsLimit, manifest, ownPeriodOnly }: QuoteRequest, { setting }: QuoteContext): boolean =>
  !keepsLimit && !manifest && !ownPeriodOnly && !setting.savesFees;

/** A study or a fit must find its own Tasks again, and each of them must hold a whole answer. */
const addingOf = (options: QuoteRequest, { vaults, epochRho, policy }: QuoteContext): Adding | undefined => {
  const { fresh, ownPeriodOnly, sumWeights, addsAt } = options;
  if ((fresh && !addsAt) || ownPeriodOnly || sumWeights) return undefined;
  return { vaults: addsAt ?? vaults, epochRho, period: budgetPeriod(policy) };
};

/** Without `now`, the default limit does not grow. Throws ScsError where the policy allows no such Task. */
export const budgetRequestOf = (options: QuoteRequest, quoteContext: QuoteContext, now?: Date): BudgetRequest => {
  const { within, sumWeights, manifest, fresh = false } = options;
  const { epochRho, leftRho, taskRho, terms } = quoteContext;
  // A manifest may be signed offline, under an older policy than the one that will judge it.
  if (epochRho === 0 && (!manifest || quoteContext.availability))
    throw new ScsError(
      'BudgetExhausted',
      msg`The policy gives no budget to usage ${terms.usage}. Choose another with ${mention('usage')}.`,
    );
  const givenRho = givenRhoOf(options, quoteContext);
  if (givenRho !== undefined && givenRho > taskRho)
    throw new ScsError(
      'EpsilonAboveMaximum',
      `One Task may take at most ${shareOfBudget(taskRho, quoteContext)}. Ask for less.`,
    );
  const reuse = {
    fresh,
    bounds: new Map(Object.entries(options.bounds ?? {})),
    ...(manifest && { keepsBounds: true }),
    ...(options.ownPeriodOnly && { ownPeriodOnly: true }),
    adding: addingOf(options, quoteContext),
  };
  const usualRho = (DEFAULT_BUDGET_PERCENT / 100) * epochRho;
  const defaultRho = Math.min(taskRho, usualRho, options.maxDefaultRho ?? Infinity);
  const rho = givenRho ?? defaultRho;
  const questions = givenRho === undefined || manifest ? options.questions : undefined;
  const shares = questions === undefined ? undefined : sharesAmong(questions, rho, quoteContext);
  if (typeof within === 'number') {
    // With an accuracy, the budget is only a limit. Bounds and means get what they get by default.
    const maxRho = givenRho ?? shares?.maxRho ?? Math.min(taskRho, leftRho || defaultRho);
    return { rho: Math.min(defaultRho, maxRho), maxRho, within, ...reuse };
  }
  const whole = { rho, maxRho: rho, ...reuse };
  const target = targetOf(within, quoteContext);
  if (givenRho !== undefined && within === undefined && !shares)
    return { ...whole, defaultTarget: target, ...(sumWeights && { sumWeights }) };
  if (shares) return { ...whole, ...shares, target: { ...target, questions, partOfLimit: shares.maxRho / shares.rho } };
  if (target.isRequired) return { ...whole, target };
  const bySize = Math.min(rho, partForPeople(target.people) * usualRho);
  const grown = Math.min(rho, bySize + (now && mayGrow(options, quoteContext) ? growthOfLimit(quoteContext, now) : 0));
  return { ...whole, target: { ...target, partOfLimit: grown / rho, growth: grown / bySize } };
};
