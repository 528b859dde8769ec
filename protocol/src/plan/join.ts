/** The Vaults of a join (rule J1; docs/design/joins.md, "A join in the protocol"). */
import * as z from 'zod';
import { VaultName } from '../core/schemas.ts';
import { MAX_JOINED_VAULTS } from '../sql/join/plan.ts';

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
