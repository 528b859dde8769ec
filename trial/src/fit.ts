/** Fits a model to a trial's files as a group would, beside the same fit without noise. */
import { randomUUID } from 'node:crypto';
import { formatEpsilon } from '@scs/protocol/core';
import type { Policy } from '@scs/protocol/governance';
import { withRecordCap } from '@scs/protocol/plan';
import { roundPlans } from '@scs/protocol/rules';
import type { FitOptions } from '@scs/client';
import {
  askLookalike,
  fitInProcess,
  fitQuoteOf,
  fitTerms,
  namesBudget,
  notesOn,
  planFit,
  planLookalike,
  quoteLookalike,
  withoutNoise,
  type FitAnswer,
  type FitQuote,
  type TrainingQuote,
} from '@scs/client/fit';
import { todayOf, type Report, type SqlSource } from '@scs/client/planner';
import { loadPostgres } from '@scs/client/postgres';
import { percentOfEpoch, quoteContextOf } from '@scs/client/sql';
import { exactNumbers } from './exact.ts';
import type { FileRecords } from './files/file-records.ts';
import { withNoise } from './local-group.ts';
import { offersOf } from './offers.ts';
import { productionPolicy } from './policy.ts';
import { renamedBy, renamedCatalogue, renamingFor } from './table-names.ts';
import { Trial, TRIAL_WARNING } from './trial.ts';

type TrialFitQuote = TrainingQuote | (FitQuote & { readonly joined: Report; readonly options: FitOptions });

/** The policy for production gives training no budget. Here it has that of analytics. */
const policyForFits = (): Policy => {
  const policy = productionPolicy();
  const limits = policy.privacy.subjectLimitMicroRho;
  return { ...policy, privacy: { ...policy.privacy, subjectLimitMicroRho: { ...limits, training: limits.analytics } } };
};

/** A trial spends nothing, so its default is the most that one Task may take. Throws ScsError. */
export const quoteTrialFit = async (
  records: FileRecords,
  source: SqlSource,
  options: FitOptions,
  now: Date,
): Promise<TrialFitQuote> => {
  const postgres = await loadPostgres();
  const policy = policyForFits();
  const renamed = renamedBy(renamingFor(source, records.catalogue, records.unnamed, postgres));
  const catalogue = renamedCatalogue(records.catalogue, renamed);
  const budgeted = namesBudget(options)
    ? options
    : { ...options, epsilon: formatEpsilon(policy.privacy.maxEpsilonPerTask) };
  const today = todayOf(options.today, now);
  const joined = planLookalike(source, options, catalogue, postgres, today);
  if (joined)
    return { ...(await quoteLookalike(new Trial(records, policy), joined, budgeted)), joined, options: budgeted };
  const planned = planFit(source, options, catalogue, postgres, today);
  const vaults = records.vaults().map((vault) => ({ ...vault, tables: vault.tables.map(renamed) }));
  const [table, ...further] = planned.tables;
  const offers = offersOf(vaults, catalogue, policy);
  const context = await quoteContextOf(table!, policy, fitTerms(planned, options), offers, further);
  const asked = vaults.filter(({ vault }) => context.vaults.some((one) => one.vault === vault));
  const people = asked.reduce((sum, vault) => sum + vault.people, 0);
  return fitQuoteOf(planned, budgeted, context, catalogue, { fewest: people, most: people });
};

/** Fits with the same seed draw the same noise. Throws ScsError. */
export const trialFit = async (
  records: FileRecords,
  quote: TrialFitQuote,
  seed: string = randomUUID(),
): Promise<FitAnswer> => {
  if ('joined' in quote) {
    const seeded = { ...quote.options, seed };
    return askLookalike(new Trial(records, policyForFits()), quote.joined, seeded);
  }
  const { planned, quoteContext, plan, noise, cost, obstacle } = quote;
  if (obstacle) throw obstacle;
  const vaults = quoteContext.vaults.map(({ vault }) => ({
    vault,
    domain: plan.domain,
    snapshot: records.snapshots.get(vault),
  }));
  const tasks = roundPlans(withRecordCap(plan), quoteContext.policy).map((round) => ({ plan: round, vaults }));
  const exact = (round: number, parameters: readonly number[]) => exactNumbers(tasks[round]!, parameters);
  const statistics = await fitInProcess(planned, noise, async (round, parameters) =>
    withNoise(tasks[round]!, await exact(round, parameters), `${seed} ${round}`),
  );
  return {
    sql: planned.source.text,
    fit: planned.fit,
    statistics,
    withoutNoise: await fitInProcess(planned, withoutNoise(noise), exact),
    notes: notesOn(planned.fit, statistics),
    warnings: [TRIAL_WARNING],
    tasks: [],
    trial: {
      dummyData: false,
      runs: undefined,
      budget: percentOfEpoch(cost.rho, quoteContext),
      vaults: vaults.length,
      privacyLoss: cost.privacyLoss,
    },
  };
};
