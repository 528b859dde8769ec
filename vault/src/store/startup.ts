/** The steps by which `VaultStore.open` brings a database up to date, also after a crash. */
import type { RecordColumn } from '@scs/ingest/staging';
import type { Catalogue } from '@scs/protocol/catalogue';
import { RECEIPT_DOMAIN } from '@scs/protocol/task';
import type { JournalCopy } from '../journal/copy.ts';
import type { AcceptedKeys } from './accepted-keys.ts';
import { ColumnsMissing } from './attachments/copied-receipt.ts';
import type { Database, Sql } from './database/database.ts';
import { removeIncoming } from './database/files.ts';
import { addDomain, loadSavedCatalogue, migrate } from './database/schema.ts';
import { joinGroup } from './group.ts';
import { adoptIdentity } from './identity.ts';
import { beginSuccession, endSuccession, isSuccessionOpen, PredecessorError } from './inheritance.ts';
import type { ReplayedRecords } from './journaling/entry-kinds.ts';
import { assertNoCopyNeeded, moveCopy, syncAtStartup } from './journaling/sync.ts';
import { loadOrCreateVaultKeys, type VaultKeys } from './keys.ts';
import type { RecordSchema } from './record-schema.ts';
import type { StoreFolders, StoreOptions } from './store-options.ts';
import type { StoreVolume } from './store-volume.ts';
import { removeOrphanedDocuments } from './subjects/document-rows.ts';
import { journalMissingNames, useNaming } from './subjects/naming.ts';
import type { Suspensions } from './suspensions.ts';

/** Migrates the database, binds it to its Vault and group, and returns its catalogue and keys. */
export const prepareDatabase = async (
  database: Database,
  options: StoreOptions,
): Promise<{ readonly catalogue: Catalogue; readonly keys: VaultKeys }> => {
  const { identity, predecessor, genesisDigest, now = Date.now } = options;
  await migrate(database, now());
  if (identity) await database.write((sql) => adoptIdentity(sql, identity));
  else if (predecessor) await beginSuccession(database, predecessor);
  if (genesisDigest !== undefined) await joinGroup(database, genesisDigest);
  const catalogue = (await database.read(loadSavedCatalogue)) ?? options.catalogue;
  const keys = await loadOrCreateVaultKeys(database, options.key);
  return { catalogue, keys };
};

/** The public members of `VaultStore` that its start uses. */
interface StartingStore {
  readonly database: Database;
  readonly keys: VaultKeys;
  readonly folders: StoreFolders;
  readonly domains: readonly string[];
  readonly acceptedKeys: AcceptedKeys;
  readonly suspensions: Suspensions;
  columnsOf(domain: string): readonly RecordColumn[];
  write(step: string, work: (sql: Sql) => Promise<void>): Promise<void>;
  resumeImport(): Promise<void>;
  finishErasures(): Promise<void>;
  deleteDiscardedFiles(): Promise<void>;
}

/** A store that serves nobody yet, with the private parts that its start needs. */
interface Startup {
  readonly store: StartingStore;
  readonly options: StoreOptions;
  readonly schema: RecordSchema;
  readonly volume: StoreVolume;
  /** The journal's copy outside the volume, if there is one. */
  readonly copy: JournalCopy | undefined;
  /** Describes the store, with its present columns, to a replay of the journal. */
  readonly records: () => ReplayedRecords;
}

/** Replays the copy. If a receipt in it has newer columns, it adds them and begins again. */
const catchUp = async (startup: Startup, copy: JournalCopy): Promise<void> => {
  const { store, options, schema, records } = startup;
  const { journalLost: lost, journalRebuildAt: rebuildAt, onStep } = options;
  try {
    await store.database.write(async (sql) => {
      await syncAtStartup(sql, copy, { lost, rebuildAt }, records());
      onStep?.('adopt:uncommitted');
    });
  } catch (error) {
    if (!(error instanceof ColumnsMissing)) throw error;
    await store.database.write((sql) => addDomain(sql, RECEIPT_DOMAIN, error.columns));
    await schema.load();
    await catchUp(startup, copy);
  }
};

/** Takes over the predecessor's entries. They keep their numbers, and are sealed with this Vault's key. */
const inherit = async (startup: Startup, copy: JournalCopy): Promise<void> => {
  const { store, options } = startup;
  const { predecessor, genesisDigest } = options;
  if (!predecessor)
    throw new PredecessorError('PredecessorUnusable', 'its succession is unfinished: put spec.predecessor back');
  const { identity, copy: inherited } = await predecessor.open();
  await moveCopy(inherited, copy);
  await catchUp(startup, copy);
  // After a crash, the copy may have the closing entry already.
  if (await store.database.read(isSuccessionOpen))
    await store.write('succession', (sql) => endSuccession(sql, { vault: predecessor.vault, identity }, genesisDigest));
};

const syncWithJournalCopy = async (startup: Startup): Promise<void> => {
  const { store, options, copy } = startup;
  if (!copy) return store.database.read(assertNoCopyNeeded);
  const former = options.formerJournalCopy?.(store.keys);
  if (former) await moveCopy(former, copy);
  if (await store.database.read(isSuccessionOpen)) await inherit(startup, copy);
  await catchUp(startup, copy);
  // A leftover copy could later confirm an old volume as the latest.
  await former?.clear();
};

const removeLeftoverFiles = async ({ store, volume }: Startup): Promise<void> => {
  await volume.removeOtherFiles();
  await removeIncoming(store.folders.incoming);
  await store.database.read((sql) => removeOrphanedDocuments(sql, store.folders.documents));
  await store.deleteDiscardedFiles();
};

/** Adds missing tables, catches up with the journal's copy (B8), and finishes interrupted work. */
export const recoverStore = async (startup: Startup): Promise<void> => {
  const { store, options, schema } = startup;
  const { database } = store;
  for (const domain of store.domains) await database.write((sql) => addDomain(sql, domain, store.columnsOf(domain)));
  await schema.load();

  await syncWithJournalCopy(startup);
  await database.read((sql) => store.acceptedKeys.load(sql));
  await database.read((sql) => store.suspensions.load(sql));

  await store.resumeImport();
  await useNaming(store, options.subjects);
  await journalMissingNames(store);
  await store.finishErasures();
  await removeLeftoverFiles(startup);
};
