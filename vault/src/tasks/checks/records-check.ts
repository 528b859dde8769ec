/** Keeps tasks away from the tables that lack an import since a restore (rule B8). */
import { ownerChainOf } from '@scs/protocol/catalogue';
import { domainsRead, tablesUsed, type Plan } from '@scs/protocol/plan';
import { missingImports } from '../../store/imports/lost-imports.ts';
import { refusal, type Refusal } from '../../refusal.ts';
import { readingOf, type TaskCheckContext } from '../../permissions/task-checks.ts';
import type { VaultStore } from '../../store/vault-store.ts';

/** Throws StoreError. */
export const missingRecordsRefusal = async (
  plan: Plan,
  context: TaskCheckContext & { readonly store: VaultStore },
): Promise<Refusal | undefined> => {
  const { store } = context;
  const read = [...tablesUsed(plan, store.vault), ...domainsRead(readingOf(plan, context))];
  // A row counts for nobody while the row that names its person is missing.
  const needed = store.catalogue.domains
    .filter(({ name }) => read.includes(name))
    .flatMap((table) => ownerChainOf(store.catalogue, table))
    .map(({ name }) => name);
  const [missing] = await store.database.read((sql) => missingImports(sql, needed));
  return (
    missing &&
    refusal(
      'RecordsMissing',
      `this Vault was restored, and lacks records of ${missing.domain}: ask again once its owner has imported them, or ask without it`,
    )
  );
};
