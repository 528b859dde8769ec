/** Gathers the figures of the owners' console (docs/design/governance.md, "A Vault's audit log"). */
import { permittedActors, ruleFor, type SourceStatus, type VaultSpec } from '@scs/protocol/resources';
import { shownMonths, type VaultSummary } from '@scs/protocol/rules';
import { latestReports } from '../import/report.ts';
import { consentHistory } from '../store/subjects/consent-history.ts';
import { usesByMonth } from '../store/uses/use-queries.ts';
import type { VaultStore } from '../store/vault-store.ts';

export const vaultSummary = (
  store: VaultStore,
  manifest: VaultSpec,
  sources: readonly SourceStatus[],
  now: number,
): Promise<VaultSummary> =>
  store.database.read(
    async (sql) => ({
      vault: store.vault,
      tables: manifest.domains.map(({ name, usages }) => ({ name, usages: [...usages] })),
      submitters: permittedActors(manifest).map((address) => ({
        address,
        budgetPercent: ruleFor(manifest, address)?.budgetPercent,
        needsApproval: ruleFor(manifest, address)?.statements === 'approved',
      })),
      uses: await usesByMonth(sql),
      consents: await consentHistory(sql, shownMonths(now)[0] ?? '', now),
      sources: [...sources],
      suspended: store.suspensions.submitters,
      reports: (await latestReports(sql, store)).map((report) => ({ ...report })),
    }),
    'summary',
  );
