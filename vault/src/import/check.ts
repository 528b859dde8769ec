/** Runs `import --check` in a Vault, without blocking its writer. */
import {
  dryRunConsents,
  dryRunRecords,
  stagedRowsSql,
  type DryRun,
  type ImportFile,
  type RecordCheck,
} from '@scs/ingest/staging';
import { ImportError } from '@scs/ingest';
import { recordsTable } from '../store/database/schema.ts';
import type { VaultStore } from '../store/vault-store.ts';
import { refusalForKind } from './delivery/names-without-kind.ts';
import { withSamePeople } from './delivery/same-people.ts';
import { identifyStaged } from './delivery/staged-people.ts';
import {
  attributesIn,
  importRecords,
  rulesOf,
  type ConsentOptions,
  type Progress,
  type RecordOptions,
} from './import.ts';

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
  identify: async (sql, given) => {
    const staged = await identifyStaged(sql, given, store.keys.subjectKey);
    const refusal = store.hasKind ? undefined : await refusalForKind(sql, staged);
    if (refusal) throw refusal;
    const rows = `(SELECT s.* REPLACE (p.name AS subject) FROM ${stagedRowsSql(given)} s JOIN people p USING (written))`;
    return { staged, rows };
  },
});

type Checked = Parameters<NonNullable<RecordCheck['onResult']>>[0];

const isDoubt = (error: unknown): error is ImportError => error instanceof ImportError && error.code === 'FileInDoubt';
const asDoubt = (error: unknown): ImportError => {
  if (isDoubt(error)) return error;
  throw error;
};

/** Whether an import could refuse a file that passes by itself: for the stored records, or for the size band. */
const dependsOnRecords = async (
  { database, sizeBand }: VaultStore,
  domain: string,
  { rows }: Checked,
): Promise<boolean> =>
  rows > (sizeBand?.sizes[sizeBand.band] ?? Infinity) ||
  database.read(async (sql) => (await sql.hasRows('subjects')) || sql.hasRows(recordsTable(domain)));

/**
 * Reports on the file, and then rehearses its import beside the writer. Throws the ImportError with which an import
 * would refuse the file.
 */
export const checkRecords = async (
  store: VaultStore,
  domain: string,
  file: ImportFile,
  say: Progress,
  options: RecordOptions = {},
): Promise<void> => {
  const { mapping, preset, name } = options;
  // Reject an invalid domain or mapping before reading the file.
  rulesOf(store, domain, mapping, preset);
  const run = inVault(store, file, say, name);
  const identify: DryRun['identify'] = async (sql, staged) =>
    run.identify(sql, await withSamePeople(sql, store.catalogue, domain, staged));
  let checked: Checked | undefined;
  const refusal = await dryRunRecords(
    { ...run, identify },
    {
      domain,
      attributes: attributesIn(store, domain),
      catalogue: store.catalogue,
      mapping,
      preset,
      rulesOf: (chosen) => rulesOf(store, domain, chosen),
      onResult: (result) => (checked = result),
    },
  ).then(() => undefined, asDoubt);
  if (checked && (await dependsOnRecords(store, domain, checked))) {
    const rehearsal = { ...options, mapping: checked.mapping, isRehearsal: true };
    await importRecords(store, domain, file, () => undefined, rehearsal).catch((error: unknown) => {
      // The rehearsal's doubts include those of the file alone.
      throw isDoubt(error) ? error : (refusal ?? error);
    });
  }
  if (refusal) throw refusal;
};

/** Throws the ImportError with which an import would refuse the file. */
export const checkConsents = (
  store: VaultStore,
  file: ImportFile,
  say: Progress,
  options: ConsentOptions,
): Promise<void> => dryRunConsents(inVault(store, file, say, options.name), options);
