/** Runs `import --check` in a Vault, without blocking its writer. */
import { dryRunConsents, dryRunRecords, stagedRowsSql, type DryRun, type ImportFile } from '@scs/ingest/staging';
import type { VaultStore } from '../store/vault-store.ts';
import { withSamePeople } from './delivery/same-people.ts';
import { identifyStaged } from './delivery/staged-people.ts';
import { attributesIn, rulesOf, type ConsentOptions, type Progress, type RecordOptions } from './import.ts';

/**
 * Lets the ingest package's dry run use this Vault. `connected` runs work on a connection of its
 * own, for temporary tables. `identify` replaces each name as `written` by its normal form.
 */
const inVault = (store: VaultStore, file: ImportFile, say: Progress, name = ''): DryRun => ({
  host: store,
  file,
  name,
  say,
  connected: async (work) => {
    const { taken, close } = await store.database.copyToTemporaryTables(work, 'check');
    await close();
    return taken;
  },
  identify: async (sql, staged) => ({
    staged: await identifyStaged(sql, staged, store.keys.subjectKey),
    rows: `(SELECT s.* REPLACE (p.name AS subject) FROM ${stagedRowsSql(staged)} s JOIN people p USING (written))`,
  }),
});

/** Throws the ImportError with which an import would refuse the file. */
export const checkRecords = async (
  store: VaultStore,
  domain: string,
  file: ImportFile,
  say: Progress,
  { mapping, preset, name }: RecordOptions = {},
): Promise<void> => {
  // Reject an invalid domain or mapping before reading the file.
  rulesOf(store, domain, mapping, preset);
  const run = inVault(store, file, say, name);
  const identify: DryRun['identify'] = async (sql, staged) =>
    run.identify(sql, await withSamePeople(sql, store.catalogue, domain, staged));
  await dryRunRecords(
    { ...run, identify },
    {
      domain,
      attributes: attributesIn(store, domain),
      catalogue: store.catalogue,
      mapping,
      preset,
      rulesOf: (chosen) => rulesOf(store, domain, chosen),
    },
  );
};

/** Throws the ImportError with which an import would refuse the file. */
export const checkConsents = (
  store: VaultStore,
  file: ImportFile,
  say: Progress,
  options: ConsentOptions,
): Promise<void> => dryRunConsents(inVault(store, file, say, options.name), options);
