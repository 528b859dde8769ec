/** Publishes the conditions of the agent's Vaults. */
import type { Registry } from 'prom-client';
import type { Vault } from '@scs/protocol/resources';
import { instrumentsOf } from '../../kube/metrics.ts';

export const publishVaultConditions = (registry: Registry, vaults: () => readonly Vault[]): void => {
  const labels = ['vault', 'condition', 'status', 'reason'];
  instrumentsOf(registry).gauge('scs_vault_condition', 'One for each condition that a Vault has.', labels, (gauge) => {
    gauge.reset();
    for (const vault of vaults())
      for (const { type, status, reason } of vault.status?.conditions ?? [])
        gauge.set({ vault: vault.metadata.name, condition: type, status, reason }, 1);
  });
};
