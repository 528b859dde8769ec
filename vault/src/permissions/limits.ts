/** The privacy limits that a Vault enforces whatever the masters vote or certify (rules A4, B1, C5). */
import { isPilot, periodsAYear, usages, type Genesis, type Policy, type Usage } from '@scs/protocol/governance';
import { ruleFor, type VaultSpec } from '@scs/protocol/resources';
import { subjectLimit, wholeMicroRho } from '@scs/protocol/rules';
import type { ReserveRequest } from '../store/tasks/task-steps.ts';

interface AcceptedLimit {
  readonly policy: Policy;
  /** The number of Vaults that share a person's limit, unless the policy states it. */
  readonly places: number;
}
interface LimitContext {
  readonly genesis: Genesis;
  readonly manifest: VaultSpec;
  readonly terms?: AcceptedLimit | undefined;
}

const acceptedLimit = ({ genesis, terms }: LimitContext): AcceptedLimit | undefined =>
  isPilot(genesis) ? { policy: genesis.policy, places: 1 } : terms;

/** Returns the manifest's limit on a usage for one period, in micro-rho, if it has one. */
export const ownersLimit = ({ limits }: VaultSpec, usage: Usage): bigint | undefined => {
  const ownerLimit = limits.find((limit) => limit.usage === usage)?.microRho;
  return ownerLimit === undefined ? undefined : wholeMicroRho(ownerLimit);
};

/** Lowers a period's budget to the accepted one. An accepted yearly limit holds by `yearTerms` instead. */
export const withinAccepted = (limit: bigint, usage: Usage, context: LimitContext): bigint => {
  const accepted = acceptedLimit(context);
  if (!accepted || accepted.policy.privacy.yearlyLimit) return limit;
  return subjectLimit(accepted.policy, usage, accepted.places, limit);
};

const periodCountOf = ({ privacy: { yearlyLimit } }: Policy): number => (yearlyLimit ? periodsAYear(yearlyLimit) : 0);

const MONTHS_PER_QUARTER = 3;

/** Returns the start of the calendar quarter, or of the year if the policy has no quarters. */
const periodStartAt = (now: Date, policy: Policy): number => {
  const isQuarterly = periodCountOf(policy) > 1;
  const month = now.getUTCMonth();
  const firstMonth = isQuarterly ? month - (month % MONTHS_PER_QUARTER) : 0;
  return Date.UTC(now.getUTCFullYear(), firstMonth);
};

/**
 * Returns a reservation's times and yearly limits, if the accepted policy has a yearly limit. The
 * task's `policy` only says whether a share is for a quarter or for the year.
 */
export const yearTerms = (
  context: LimitContext,
  policy: Policy,
  { submitter, usage }: Pick<ReserveRequest, 'submitter' | 'usage'>,
): Pick<ReserveRequest, 'time' | 'periodStart' | 'yearLimits'> => {
  const { manifest } = context;
  const accepted = acceptedLimit(context);
  if (!accepted?.policy.privacy.yearlyLimit) return {};
  const now = new Date();
  const periods = BigInt(periodCountOf(accepted.policy));
  const limits = usages.map((one) => subjectLimit(accepted.policy, one, accepted.places, ownersLimit(manifest, one)));
  const yearLimit = periods * limits.reduce((sum, limit) => sum + limit);
  const ownerLimit = ownersLimit(manifest, usage);
  const percent = ruleFor(manifest, submitter)?.budgetPercent;
  return {
    time: now.getTime(),
    periodStart: periodStartAt(now, policy),
    yearLimits: {
      all: yearLimit,
      ...(ownerLimit !== undefined && { usage: periods * ownerLimit }),
      ...(percent !== undefined && { submitter: (yearLimit * BigInt(percent)) / 100n }),
    },
  };
};
