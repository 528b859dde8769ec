/** Selects an audience in local files, as the Vaults of a group would. */
import { hash, randomUUID } from 'node:crypto';
import { asRho, formatEpsilon, noteOf, parseEpsilon } from '@scs/protocol/core';
import type { Policy } from '@scs/protocol/governance';
import { noiseSharesOf, planOfVault } from '@scs/protocol/plan';
import type { Audience } from '@scs/protocol/resources';
import type { AskOptions } from '@scs/client';
import { planAudience, todayOf, type SqlSource } from '@scs/client/planner';
import { loadPostgres } from '@scs/client/postgres';
import { trialSizeTable } from '@scs/client/query';
import { formatNumber, quoteContextOf, termsOf, type PrintableAnswer } from '@scs/client/sql';
import { audienceEpsilon, expectedOf, refuse } from '@scs/client/submit';
import { combine, withBestPart } from '@scs/enclave-sidecar';
import { valueOf } from './exact.ts';
import type { FileRecords } from './local-data/file-records.ts';
import { withNoise } from './local-group.ts';
import { offersOf } from './offers.ts';
import { chargeOf, lentBudgetNotes, productionPolicy, withBudgetFor } from './policy.ts';
import { resolveTask, type LocalTask } from './resolve.ts';
import { namedAsIn } from './table-names.ts';
import { TRIAL_WARNING } from './trial.ts';
import { unaskedWarnings, withUnknownNames } from './unasked.ts';

interface TrialAudience extends AskOptions {
  readonly audience: Audience;
  readonly policy?: Policy | undefined;
  readonly now: Date;
}

/** A noised threshold needs so many people above it, divided by epsilon. */
const KEPT_AT_EPSILON_1 = 20;

/** The exact number of people whom each Vault keeps. */
const keptCounts = async ({ plan, vaults }: LocalTask): Promise<number[]> => {
  const counts = [];
  for (const { vault, snapshot } of vaults) {
    const exact = valueOf(await snapshot!.run(planOfVault(plan, vault)), vault);
    const { cells } = withBestPart(
      { plan, noiseSeed: hash('sha256', randomUUID()) },
      { features: new Uint8Array(), program: '', ...exact },
    );
    counts.push(Number(cells[0]));
  }
  return counts;
};

/** Gives the audience's noised size beside its true size. Throws ScsError. */
export const trialAudience = async (
  records: FileRecords,
  written: SqlSource,
  { audience, policy: givenPolicy = productionPolicy(), now, ...request }: TrialAudience,
): Promise<PrintableAnswer> => {
  const postgres = await loadPostgres();
  const { source, catalogue, renamed } = namedAsIn(written, records, postgres);
  const today = todayOf(request.today, now);
  const planned = withUnknownNames(records, written.text, () =>
    planAudience(source, audience, catalogue, postgres, today),
  );

  const terms = termsOf(request, undefined, planned, 'audience');
  const policy = withBudgetFor(terms.usage, givenPolicy);
  const all = records.vaults().map((vault) => ({ ...vault, tables: vault.tables.map(renamed) }));
  const [table, ...further] = planned.tables;
  const context = await quoteContextOf(table!, policy, terms, offersOf(all, catalogue, policy), further);
  const vaults = all
    .filter(({ vault }) => context.vaults.some((one) => one.vault === vault))
    .map(({ vault, tables }) => ({ vault, domain: tables[0]!, tables, snapshot: records.snapshots.get(vault) }));
  const epsilon = parseEpsilon(audienceEpsilon(request, context));
  const maximum = policy.privacy.maxEpsilonPerTask;
  if (epsilon > maximum) refuse({ code: 'EpsilonAboveMaximum', asked: epsilon, maximum });
  const task = resolveTask(
    { text: planned.source.text, plan: planned.plan, epsilon, audience },
    { catalogue, policy, vaults, usage: terms.usage },
  );

  const { plan } = task;
  const names = task.vaults.map(({ vault }) => vault);
  const kept = await keptCounts(task);
  const truth = kept.reduce((a, b) => a + b);
  const noiseShares = noiseSharesOf(plan, names);
  const result = combine('', plan, withNoise(task, [BigInt(truth)], randomUUID()), names.length);
  const sizeBands = context.vaults.map(({ sizeBand }) => sizeBand);
  const { privacyLoss, warnings } = expectedOf(plan, policy, sizeBands, names.length, noiseShares);
  const sizes = trialSizeTable({ ...result, ...(noiseShares && { noiseShares }) }, context.setting.threshold, truth);
  // A group warns by its size bands, and a trial knows the sizes.
  const isThresholdUnsafe = Math.min(...kept) * Number(formatEpsilon(epsilon)) < KEPT_AT_EPSILON_1;
  const byVault = names.map((vault, i) => `${formatNumber(kept[i]!)} in ${vault}`).join(', ');
  return {
    warnings: [
      TRIAL_WARNING,
      ...lentBudgetNotes(terms.usage, givenPolicy),
      ...unaskedWarnings(records, all, planned.tables, context),
      ...planned.warnings,
      ...warnings.filter(({ code }) => code !== 'empty-audience-expected' || isThresholdUnsafe),
    ],
    tables: [
      { ...sizes, sql: source.text, notes: [...sizes.notes, noteOf('audience-kept', `The audience has ${byVault}.`)] },
    ],
    tasks: [],
    trial: {
      dummyData: false,
      runs: undefined,
      ...chargeOf(asRho(plan.microRho), context),
      vaults: names.length,
      privacyLoss,
    },
  };
};
