/** Checks the shared noise of a certified task (rule B9). Vaults and `verify` recompute it. */
import { versionHas } from '../../core/protocol-version.ts';
import type { Genesis } from '../../governance/genesis.ts';
import type { Policy } from '../../governance/policy.ts';
import { affiliationInGenesis } from '../../governance/side.ts';
import { sharedNoiseOf } from '../../plan/shared-noise.ts';
import type { TaskRecord } from '../../task/task-record.ts';

/**
 * Says why the plan shares more noise than the policy allows, or returns undefined. The record does
 * not say under which version it was resolved. A later one than the genesis names may count on
 * fewer honest Vaults, which only adds noise.
 */
export const sharedNoiseProblem = (
  { plan, parts, spec, affiliation }: TaskRecord,
  policy: Policy,
  genesis: Genesis,
): string | undefined => {
  if (!plan?.sharedNoise) return undefined;
  const { submitter, coordination } = spec;
  const { protocolVersion } = genesis;
  const declared = versionHas(protocolVersion, 'submittersSide') ? affiliationInGenesis(genesis, submitter) : undefined;
  const vaults = parts.map(({ vault, enterprise }) => ({ vault, enterprise, sharesNoise: true }));
  const asked = { vaults, quorum: coordination.quorum, submitter, affiliation: declared ?? affiliation };
  const due = sharedNoiseOf(plan, asked, policy, protocolVersion);
  if (!due) return 'the plan shares noise where the policy asks each Vault for the whole';
  return plan.sharedNoise.honest <= due.honest
    ? undefined
    : `the plan counts on ${plan.sharedNoise.honest} honest Vaults, and the policy on ${due.honest}`;
};
