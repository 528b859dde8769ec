/**
 * Estimates how many more times a plan can run, as the masters would (rule B4). It charges nothing.
 * An odometer is the public count of the privacy budget that one Vault has used for one usage.
 */
import type { Plan } from '@scs/protocol/plan';
import type { Policy, Usage } from '@scs/protocol/governance';
import { vaultLimit } from '@scs/protocol/rules';
import type { PublicOdometer } from '../kube/objects.ts';

export interface BudgetEstimate {
  /** The number of tasks for which at least a quorum of Vaults has budget. */
  readonly tasks: bigint;
  readonly vaults: readonly {
    readonly vault: string;
    readonly left: bigint;
    readonly tasks: bigint;
    readonly replenishEvery?: number;
  }[];
  /** Whether the estimate accounts for the submitter's share. */
  readonly share: boolean;
}

const minBigInt = (a: bigint, b: bigint): bigint => (a < b ? a : b);
const remainingBudgetOf = (
  { limit, reserved, spent, actorShare, actors }: PublicOdometer,
  submitter: string | undefined,
): bigint => {
  const left = BigInt(limit) - BigInt(reserved) - BigInt(spent);
  const taken = submitter === undefined ? 0n : BigInt(actors.find(({ actor }) => actor === submitter)?.taken ?? 0);
  const usable = minBigInt(left, BigInt(actorShare) - taken);
  return usable > 0n ? usable : 0n;
};

/** A Vault's whole budget for a usage, and one submitter's share of it, in millionths of rho. */
export interface Allowance {
  readonly limit: bigint;
  readonly share: bigint;
}

export const allowanceOf = (policy: Policy, usage: Usage, overlapBound: number): Allowance => {
  const limit = vaultLimit(policy, usage, overlapBound);
  return { limit, share: (limit * BigInt(policy.privacy.actorShareBasisPoints)) / 10_000n };
};

/** A task that also reads a domain with a larger overlap bound has a tighter allowance (S4). */
const bounded = (odometer: PublicOdometer, { limit, share }: Allowance): PublicOdometer => ({
  ...odometer,
  limit: String(minBigInt(BigInt(odometer.limit), limit)),
  actorShare: String(minBigInt(BigInt(odometer.actorShare), share)),
});
/**
 * For each Vault, returns the odometer with the least budget left among the plan's domains. A Vault
 * that lacks one of the domains is not asked, so it is omitted.
 */
export const tightestOdometers = (
  domains: readonly (readonly PublicOdometer[])[],
  usage: Plan['usage'],
  bound: Allowance,
  submitter?: string,
): readonly PublicOdometer[] => {
  const [ofFirstDomain = [], ...ofOtherDomains] = domains.map((odometers) =>
    odometers.filter((odometer) => odometer.usage === usage).map((odometer) => bounded(odometer, bound)),
  );
  const others = ofOtherDomains.flat();
  const tighter = (a: PublicOdometer, b: PublicOdometer): PublicOdometer =>
    remainingBudgetOf(b, submitter) < remainingBudgetOf(a, submitter) ? b : a;
  return ofFirstDomain
    .map((first) => [first, ...others.filter(({ vault }) => vault === first.vault)])
    .filter((ofVault) => ofVault.length === domains.length)
    .map((ofVault) => ofVault.reduce(tighter));
};

export const estimateBudget = (
  odometers: readonly PublicOdometer[],
  plan: Pick<Plan, 'usage' | 'microRho'>,
  quorum: number,
  submitter?: string,
): BudgetEstimate => {
  const vaults = odometers
    .filter(({ usage }) => usage === plan.usage)
    .map((odometer) => {
      const left = remainingBudgetOf(odometer, submitter);
      const { vault, replenishEvery } = odometer;
      return { vault, left, tasks: left / plan.microRho, ...(replenishEvery !== undefined && { replenishEvery }) };
    });
  const descending = vaults.map(({ tasks }) => tasks).toSorted((a, b) => (a < b ? 1 : -1));
  return { tasks: descending[quorum - 1] ?? 0n, vaults, share: submitter !== undefined };
};

const LABEL_WIDTH = 18;

const vaultLine = ({ vault, tasks, replenishEvery }: BudgetEstimate['vaults'][number]): string => {
  const line = `${' '.repeat(LABEL_WIDTH)}${vault}: ${tasks} such tasks`;
  return replenishEvery === undefined ? line : `${line}; comes back with every ${replenishEvery} replenishments`;
};

export const estimateLines = ({ tasks, vaults, share }: BudgetEstimate): string[] => {
  const label = 'such tasks now'.padEnd(LABEL_WIDTH);
  const caveat = share ? '' : ", the submitter's share not counted";
  return [`${label}${tasks} with the quorum${caveat}`, ...vaults.map(vaultLine)];
};

/** Numbers are strings, because they may exceed the precision of JSON readers. */
export const estimateJson = ({ tasks, vaults, share }: BudgetEstimate): object => ({
  tasks: String(tasks),
  shareCounted: share,
  vaults: vaults.map(({ left, tasks: count, ...rest }) => ({ ...rest, left: String(left), tasks: String(count) })),
});
