/** Turns the options of a question into its terms and its budget. */
import { parseEpsilon, parseSym } from '@scs/protocol/core';
import { parseVaultChoice, vaultChoiceText, type VaultChoice } from '@scs/protocol/resources';
import type { AskOptions } from '../../api.ts';
import { ScsError, UsageError } from '../../errors.ts';
import type { Report } from '../planner/model.ts';
import { rhoFor, type BudgetRequest } from './ask.ts';
import { percentOfEpoch, type QuoteContext, type Terms } from './quote-context.ts';

export const DEFAULT_BUDGET_PERCENT = 10;

/** Throws UsageError. */
export const vaultsOption = (text = ''): VaultChoice | undefined => {
  try {
    return parseVaultChoice(text);
  } catch (error) {
    throw error instanceof RangeError ? new UsageError(`--vaults: ${error.message}`) : error;
  }
};

/** The text of a report and what is `given` beside it must not disagree. Throws UsageError. */
export const agreedChoice = (
  { vaults }: Pick<Report, 'vaults'>,
  given: VaultChoice | undefined,
  where: string,
): VaultChoice | undefined => {
  const [inText, beside] = [vaultChoiceText(vaults), vaultChoiceText(given)];
  if (inText === '' || beside === '' || inText === beside) return vaults ?? given;
  throw new UsageError(`The statement chooses the Vaults '${inText}', and ${where} chooses '${beside}'. Keep one.`);
};

/** Throws UsageError. */
export const termsOf = (
  { usage = 'analytics', minimum = 1, vaults, quorum, maxFee }: AskOptions,
  submitter?: string,
  report: Pick<Report, 'vaults'> = {},
): Terms => ({
  usage,
  minimum,
  vaults: agreedChoice(report, vaultsOption(vaults), '--vaults'),
  quorum,
  maxFee: maxFee === undefined ? undefined : parseSym(maxFee),
  submitter,
});

/** Throws ScsError where the policy allows no such Task. */
export const budgetRequestOf = (options: AskOptions, quoteContext: QuoteContext): BudgetRequest => {
  const { budget, epsilon, within, fresh = false } = options;
  const { epochRho, leftRho, taskRho, terms } = quoteContext;
  if (epochRho === 0)
    throw new ScsError(
      'BudgetExhausted',
      `The policy gives no budget to usage ${terms.usage}. Choose another with --usage.`,
    );
  const given = epsilon === undefined ? budget && (budget / 100) * epochRho : rhoFor(parseEpsilon(epsilon));
  if (given !== undefined && given > taskRho)
    throw new ScsError(
      'EpsilonAboveMaximum',
      `One Task may take at most ${percentOfEpoch(taskRho, quoteContext)} of what an epoch allows (rho ${taskRho}). Ask for less.`,
    );
  const bounds = new Map(Object.entries(options.bounds ?? {}));
  const usual = Math.min(taskRho, (DEFAULT_BUDGET_PERCENT / 100) * epochRho);
  if (within === undefined) return { rho: given ?? usual, maxRho: given ?? usual, fresh, bounds };
  // With an accuracy, the budget is only a limit. Bounds and means get what they get by default.
  const maxRho = given ?? Math.min(taskRho, leftRho || usual);
  return { rho: Math.min(usual, maxRho), maxRho, within, fresh, bounds };
};
