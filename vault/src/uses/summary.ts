/** Gathers the figures of the owners' console (docs/design/governance.md, "A Vault's audit log"). */
import { permittedActors, ruleFor, type SourceStatus, type VaultSpec } from '@scs/protocol/resources';
import { shownMonths, type VaultSummary } from '@scs/protocol/rules';
import type { Sql } from '../store/database/database.ts';
import { consentHistory } from '../store/subjects/consent-history.ts';
import { usesByMonth } from '../store/uses/use-queries.ts';
import type { VaultStore } from '../store/vault-store.ts';

const latestImports = async (sql: Sql): Promise<VaultSummary['imports']> => {
  const rows = await sql.rows(
    `SELECT time, domain, file, rows, stored FROM import_reports
       WHERE kind = 'records' AND taken_back IS NULL ORDER BY time DESC LIMIT 5`,
  );
  return rows.map((row) => ({
    time: Number(row['time']),
    table: String(row['domain']),
    file: String(row['file']),
    rows: Number(row['rows']),
    stored: Number(row['stored']),
  }));
};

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
      })),
      uses: await usesByMonth(sql),
      consents: await consentHistory(sql, shownMonths(now)[0] ?? '', now),
      sources: [...sources],
      suspended: store.suspensions.submitters,
      imports: await latestImports(sql),
    }),
    'summary',
  );
