/**
 * Turns the options of a question into its terms and its budget. Budgets are in rho, the privacy
 * cost that adds up over Tasks. A question is asked in one of three ways:
 *
 *   --within 100            for an absolute error, with the budget as a limit
 *   --budget or --epsilon   alone: for exactly this budget
 *   --within 2%, or none    for a relative target error, with the budget as a limit
 */
import { asRho, mention, msg, parseEpsilon, parseSym, rhoFor, type Message, type Rho } from '@scs/protocol/core';
import { budgetPeriod } from '@scs/protocol/governance';
import { parseVaultChoice, vaultChoiceText, type VaultChoice } from '@scs/protocol/resources';
import type { Report } from '@scs/planner';
import { BOUND_SEARCH, PACING } from '@scs/statistics/tuning';
import type { AskOptions } from '../../api/options.ts';
import { ScsError, UsageError } from '../../errors.ts';
import { QUESTION_KINDS } from '../../task/short-form.ts';
import { partForPeople } from './budget/default-limit.ts';
import type { Target } from './budget/target-error.ts';
import type { BudgetRequest } from './preparation.ts';
import { peopleOf, shareOfBudget, type QuoteContext, type Terms } from './quote-context.ts';

/** The options of a question, whether flags, a call or a manifest gave them. */
export interface QuoteRequest extends AskOptions, Pick<BudgetRequest, 'sumWeights' | 'ownPeriodOnly'> {
  /**
   * The terms as a manifest wrote them. Its epsilon or percentage is a limit, and does not replace
   * budget pacing. It always makes a Task, but may take its bounds from stored ones.
   */
  readonly manifest?: Pick<Terms, 'vaults' | 'joined' | 'submitter'>;
  /** Lowers the default budget. A question may still take less, if that meets its target error. */
  readonly maxDefaultRho?: Rho | undefined;
}

/** The most that a question takes, unless its options say otherwise. Large Vaults lower it (default-limit.ts). */
export const DEFAULT_BUDGET_PERCENT = 10;
export const DEFAULT_ERROR_PERCENT = 5;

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

/**
 * Divides the remaining budget among `--questions`. If none is left, `most` stands in for it,
 * because the question is then either refused for lack of budget or answered by a stored result.
 */
const pacingOf = (questions: number | undefined, most: number, { leftRho }: QuoteContext): Target['pacing'] => {
  if (questions === undefined) return undefined;
  const left = leftRho || most;
  const evenShare = left / questions;
  return { questions, evenShare, cap: Math.min(most, left, PACING.shares.most * evenShare) };
};

/**
 * Returns the rho that a question may plan with, so that its two Tasks stay under the pacing `cap`.
 * The Task that finds bounds spends `BOUND_SEARCH.share` of that rho, but is charged at least
 * `leastCharge`. The answering Task spends the rest, which must thus fit into `cap - leastCharge`.
 */
const rhoUnderCap = (cap: number, leastCharge: number): number => {
  const affordsTwoTasks = cap >= 2 * leastCharge;
  return affordsTwoTasks ? Math.min(cap, (cap - leastCharge) / (1 - BOUND_SEARCH.share)) : cap;
};

/** The budget of a question that has a target error, and may take `most`. */
export const withTargetError = (
  most: number,
  { within, questions }: { readonly within?: `${number}%` | undefined; readonly questions?: number | undefined },
  quoteContext: QuoteContext,
): Pick<BudgetRequest, 'rho' | 'maxRho'> & { readonly target: Target } => {
  const leastCharge = asRho(quoteContext.policy.privacy.leastMicroRhoPerTask ?? 0n);
  const pacing = pacingOf(questions, most, quoteContext);
  const rho = pacing ? rhoUnderCap(pacing.cap, leastCharge) : most;
  const target = {
    error: (within === undefined ? DEFAULT_ERROR_PERCENT : Number.parseFloat(within)) / 100,
    isRequired: within !== undefined,
    pacing,
    leastCharge,
    epochRho: quoteContext.epochRho,
    period: budgetPeriod(quoteContext.policy),
    taskRho: quoteContext.taskRho,
    people: peopleOf(quoteContext),
  };
  return { rho, maxRho: rho, target };
};

/** The rho that `--epsilon` or `--budget` names, if either is given. */
const givenRhoOf = ({ epsilon, budget }: AskOptions, { epochRho }: QuoteContext): Rho | undefined => {
  if (epsilon !== undefined) return rhoFor(parseEpsilon(epsilon));
  return budget && (budget / 100) * epochRho;
};

/** The most that an absolute error may cost, where the user names no budget. */
const defaultLimit = (questions: number | undefined, defaultRho: Rho, quoteContext: QuoteContext): number => {
  const pacing = pacingOf(questions, defaultRho, quoteContext);
  if (pacing) return pacing.cap;
  return Math.min(quoteContext.taskRho, quoteContext.leftRho || defaultRho);
};

/** Throws ScsError where the policy allows no such Task. */
export const budgetRequestOf = (options: QuoteRequest, quoteContext: QuoteContext): BudgetRequest => {
  const { within, questions, sumWeights, manifest, fresh = false } = options;
  const { epochRho, taskRho, terms } = quoteContext;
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
  };
  const usualRho = (DEFAULT_BUDGET_PERCENT / 100) * epochRho;
  const defaultRho = Math.min(taskRho, usualRho, options.maxDefaultRho ?? Infinity);
  if (typeof within === 'number') {
    // With an accuracy, the budget is only a limit. Bounds and means get what they get by default.
    const maxRho = givenRho ?? defaultLimit(questions, defaultRho, quoteContext);
    return { rho: Math.min(defaultRho, maxRho), maxRho, within, ...reuse };
  }
  // A given budget takes the place of budget pacing.
  const accuracy = { within, questions: givenRho === undefined || manifest ? questions : undefined };
  if (givenRho !== undefined && (within ?? accuracy.questions) === undefined)
    return { rho: givenRho, maxRho: givenRho, ...reuse, ...(sumWeights && { sumWeights }) };
  const request = { ...withTargetError(givenRho ?? defaultRho, accuracy, quoteContext), ...reuse };
  // A named error and budget pacing refuse what their limit can't buy, so their limit never falls.
  if ((within ?? questions) !== undefined) return request;
  const rhoBySize = partForPeople(request.target.people) * usualRho;
  return { ...request, target: { ...request.target, partOfLimit: Math.min(1, rhoBySize / defaultRho) } };
};
