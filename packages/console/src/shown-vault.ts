import * as z from 'zod';
import { VaultStatus } from '@scs/protocol/resources';

/** The fields of a Vault from which its health follows. */
export const ShownVault = z.object({
  metadata: z.object({ namespace: z.string(), name: z.string() }),
  status: VaultStatus.default({}),
});
export type ShownVault = z.infer<typeof ShownVault>;
