/**
 * The Vaults of a join, and the part of the plan that concerns each (rule J1;
 * docs/design/joins.md, "A join in the protocol").
 */
import * as z from 'zod';
import { VaultName } from '../core/schemas.ts';
import { MAX_JOINED_VAULTS } from '../sql/join/plan.ts';
import { withVaultTerm, type PlanOverRows } from './fits/weighted/vault-term.ts';

export const JoinedVault = z.object({
  vault: VaultName.describe('Namespace and name of the Vault.'),
  domain: z.string().min(1).max(100).describe('The table of spec.sql that this Vault has records of.'),
});
export type JoinedVault = z.infer<typeof JoinedVault>;

export const PlanJoin = z.strictObject({
  /** The canonical attribute by which people are matched. */
  identifier: z.string().max(100),
  /** Sorted by name, like the parts of the task. */
  vaults: z.array(z.strictObject(JoinedVault.shape)).min(2).max(MAX_JOINED_VAULTS),
});
export type PlanJoin = z.infer<typeof PlanJoin>;

/**
 * Returns the plan with the domain that this Vault reads, offers and is charged in. Only the
 * Vaults of a join differ in that, and those of a fit can differ in one term.
 * The result is not the certified plan, so it has no use as such.
 */
export const planOfVault = <P extends PlanOverRows & { readonly domain: string; readonly join?: PlanJoin }>(
  plan: P,
  vault: string,
): P => {
  const side = plan.join?.vaults.find((joined) => joined.vault === vault);
  return side ? { ...plan, domain: side.domain } : withVaultTerm(plan, vault);
};
