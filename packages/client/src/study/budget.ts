/** Converts between a study's percentages, the Vaults' micro-rho, and a person's privacy loss. */
import * as z from 'zod';
import { asMicroRho, asRho, type MicroRhoNumber } from '@scs/protocol/core';
import type { Policy } from '@scs/protocol/governance';
import { privacyLoss } from '@scs/protocol/privacy';
import { ScsError } from '../errors.ts';
import { termsOf } from '../sql/asking/budget-request.ts';
import { quoteContextOf, type PublishedOffers, type QuoteContext } from '../sql/asking/quote-context.ts';
import { errorAt } from './file.ts';
import type { PlannedCohort } from './plan.ts';
import type { Spending } from './result.ts';

/** The policy's figures that a result's spending is stated in. */
export const BudgetUnits = z.object({
  epochRho: z.number().positive(),
  deltaExponent: z.int().min(1).max(30).optional(),
  vaultsPerPerson: z.int().min(1).optional(),
});
export type BudgetUnits = z.infer<typeof BudgetUnits>;

export const unitsOf = ({ epochRho, policy: { privacy } }: Pick<QuoteContext, 'epochRho' | 'policy'>): BudgetUnits => ({
  epochRho,
  deltaExponent: privacy.deltaExponent,
  vaultsPerPerson: privacy.vaultsPerPerson,
});

export const inMicroRho = (percent: number, { epochRho }: BudgetUnits): MicroRhoNumber =>
  Math.floor((asMicroRho(epochRho) * percent) / 100);

export const inPercent = (microRho: MicroRhoNumber, { epochRho }: BudgetUnits): number =>
  (100 * microRho) / asMicroRho(epochRho);

export const spendingOf = (microRho: MicroRhoNumber, vaults: number, units: BudgetUnits): Spending => ({
  rho: asRho(microRho),
  percent: inPercent(microRho, units),
  privacyLoss: privacyLoss(
    { microRho: BigInt(microRho), vaults, overlapBound: units.vaultsPerPerson },
    units.deltaExponent,
  ),
});

/** The cohort's Vaults, and the submitter's budget there. Throws ScsError. */
export const cohortContext = async (
  { file, rows, choice }: PlannedCohort,
  policy: Policy,
  offers: PublishedOffers | undefined,
  submitter?: string,
): Promise<QuoteContext> => {
  const { usage } = file.spec;
  const [table, ...further] = rows.tables;
  const context = await quoteContextOf(
    table!,
    policy,
    termsOf({ usage }, submitter, { vaults: choice }),
    offers,
    further,
  );
  if (context.epochRho > 0) return context;
  throw errorAt(file, ['usage'], new ScsError('BudgetExhausted', `The policy gives no budget to usage ${usage}.`));
};
