/**
 * Opens a Vault's volume at startup: restores it if that was requested, and catches up with its
 * journal (B8). The journal has a copy outside the volume. Beside that copy lie the spare keys, an
 * encrypted copy of the Vault's own keys, with which a Vault can be rebuilt without a backup.
 */
import { bandSubjects } from '@scs/protocol/rules';
import { mkdir } from 'node:fs/promises';
import { dirname } from 'node:path';
import type { RestoreOutcome } from '@scs/protocol/resources';
import { errorCode, type Logger } from '@scs/runtime';
import { restoreBackup } from './backup/backup.ts';
import { BackupError } from './backup/storage.ts';
import { restoreOnRequest } from './backup/restore-request.ts';
import type { VaultConfig } from './config.ts';
import { JournalError, type SpareKeyFile } from './journal/copy.ts';
import { KeyManager, newDataKey } from './keys/key-file.ts';
import { keepSpareKeys, openSpareKeys } from './keys/spare-keys.ts';
import { FIRST_FILE, nextFile } from './store/database/files.ts';
import { backupStorageOf, formerJournalCopyOf, journalCopyOf, keyRingOf, NO_JOURNAL_KEY } from './external-storage.ts';
import { predecessorIn } from './predecessor.ts';
import { RANGE_LIMITS } from './store/snapshots/segment-writer.ts';
import type { StoreOptions } from './store/store-options.ts';
import { VaultStore } from './store/vault-store.ts';

type StoreCallbacks = Pick<StoreOptions, 'onBroken' | 'onDuration' | 'onRead'>;
export interface OpenVault {
  readonly store: VaultStore;
  readonly keeper: KeyManager;
  /** Undefined if the journal has no copy. */
  readonly spareKeys: SpareKeyFile | undefined;
  readonly lastRestore: RestoreOutcome | undefined;
}

/** Throws coded errors. */
export const openVault = async (config: VaultConfig, log: Logger, callbacks: StoreCallbacks): Promise<OpenVault> => {
  const { environment: env, manifest } = config;
  const at = { folder: env.SCS_DATA, vault: env.SCS_VAULT };
  const keeperOf = (folder: string): KeyManager => new KeyManager(folder, keyRingOf(config));
  const keyManager = keeperOf(at.folder);
  const place = backupStorageOf(config);
  const lastRestore = await restoreOnRequest({
    ...at,
    requestFolder: dirname(env.SCS_VAULT_SPEC),
    place,
    keeperOf,
    check: async (folder) => (await openStore(config, folder, keeperOf(folder), {})).close(),
    rebuild: (folder) => rebuildFromJournal(config, folder, keeperOf(folder)),
    log,
  });
  // Unlike the command's request above, `spec.backup.restore` only fills an empty volume.
  const from = manifest.backup?.restore;
  if (from !== undefined && (await restoreBackup(at, keyManager, place!, from)))
    log.info({ backup: from }, 'restored; it catches up with its journal now');
  if (!(await keyManager.exists())) await refuseLostVolume(config);
  const store = await openStore(config, at.folder, keyManager, callbacks);
  const spareKeys = journalCopyOf(config)?.(NO_JOURNAL_KEY);
  // Maintenance tries again, and shows a failure in the Vault's condition.
  const warn = (error: unknown) => log.warn({ code: errorCode(error) }, 'the spare keys are not written');
  if (spareKeys) await keepSpareKeys(store, keyManager, spareKeys).catch(warn);
  return { store, keeper: keyManager, spareKeys, lastRestore };
};

/**
 * Returns the journal's copy and, if the manifest has moved it, the former copy. Without the
 * journal's key, their heads and spare keys can be read, but not their entries.
 */
const copiesOf = (config: VaultConfig) =>
  [journalCopyOf(config), formerJournalCopyOf(config)].flatMap((copyOf) => copyOf?.(NO_JOURNAL_KEY) ?? []);

/**
 * Throws BackupError VolumeEmpty if a journal's copy is in use. An empty volume beside a journal or
 * spare keys means that the Vault lost its data. Generating new keys would hide that.
 */
const refuseLostVolume = async (config: VaultConfig): Promise<void> => {
  const [namespace, name] = config.environment.SCS_VAULT.split('/');
  for (const copy of copiesOf(config)) {
    const isUsed = (await copy.head()).sequence > 0n || (await copy.readSpareKeys()) !== undefined;
    if (isUsed)
      throw new BackupError(
        'VolumeEmpty',
        `the Vault's volume is empty, but its journal's copy is not. Keep that copy and the Vault's Secret. Put the volume back, or run: kubectl symphony vault restore ${name} -n ${namespace}`,
      );
  }
};

/** Recreates a Vault in `folder` from its spare keys. Opening the store replays the journal. */
const rebuildFromJournal = async (config: VaultConfig, folder: string, keyManager: KeyManager): Promise<void> => {
  for (const copy of copiesOf(config)) {
    const text = await copy.readSpareKeys();
    if (text === undefined) continue;
    const { identity, entries } = await openSpareKeys(text, keyManager);
    const { sequence } = await copy.head();
    if (sequence < entries)
      throw new JournalError(
        'JournalLost',
        `the journal's copy ends at ${sequence}, and had at least ${entries} entries: mount the right copy`,
      );
    await mkdir(folder, { recursive: true, mode: 0o700 });
    await keyManager.save({ dataKey: newDataKey(), file: nextFile(FIRST_FILE) });
    // A former copy and its spare keys are deleted after the move, so save the keys first.
    await copiesOf(config)[0]?.writeSpareKeys(text);
    const store = await openStore(config, folder, keyManager, { identity });
    return store.close();
  }
  throw new BackupError(
    'SpareKeysMissing',
    "the journal's copy has no spare keys beside it, so it opens only with a backup or a copy of the volume, of whatever age",
  );
};

const openStore = async (
  config: VaultConfig,
  folder: string,
  keyManager: KeyManager,
  more: StoreCallbacks & Pick<StoreOptions, 'identity'>,
): Promise<VaultStore> => {
  const { environment: env, genesis, genesisDigest, manifest } = config;
  const { dataKey, file } = await keyManager.open();
  const journalCopy = journalCopyOf(config);
  return VaultStore.open({
    vault: env.SCS_VAULT,
    enterprise: manifest.enterprise,
    keyChanges: manifest.keyChanges,
    genesisDigest,
    folder,
    scratch: env.SCS_SCRATCH,
    ...(env.SCS_IMPORT !== undefined && { importFolder: env.SCS_IMPORT }),
    key: dataKey,
    file,
    httpfs: env.SCS_HTTPFS,
    catalogue: genesis.catalogue,
    domains: manifest.domains.map(({ name }) => name),
    disclosed: manifest.domains.flatMap(({ name, disclosed }) => (disclosed ? name : [])),
    attributes: manifest.attributes,
    subjects: manifest.subjects,
    sizeBand: {
      band: manifest.sizeBand,
      sizes: genesis.policy.fees.query.perSizeBand.map((_, band) => bandSubjects(genesis.policy, band)),
    },
    ...(journalCopy && { journalCopy }),
    formerJournalCopy: formerJournalCopyOf(config),
    predecessor: predecessorIn(config),
    journalLost: manifest.journal?.lost ?? false,
    journalRebuildAt: manifest.journal?.rebuildAt,
    memoryLimitBytes: config.memoryLimitBytes,
    threads: config.threads,
    rangeLimits: { ...RANGE_LIMITS, rows: manifest.resources.rangeRecords ?? RANGE_LIMITS.rows },
    ...more,
  });
};
