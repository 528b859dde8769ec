/**
 * Opens a Vault's volume at startup: restores it if that was requested, and catches up with its
 * journal (B8).
 */
import { dirname } from 'node:path';
import type { RestoreOutcome } from '@scs/protocol/resources';
import type { Logger } from '@scs/runtime';
import { restoreBackup } from './backup/backup.ts';
import { BackupError } from './backup/storage.ts';
import { restoreOnRequest } from './backup/restore-request.ts';
import type { VaultConfig } from './config.ts';
import { KeyManager } from './keys/key-file.ts';
import { backupStorageOf, formerJournalCopyOf, journalCopyOf, keyRingOf } from './external-storage.ts';
import { RANGE_LIMITS } from './store/snapshots/segment-writer.ts';
import type { StoreOptions } from './store/store-options.ts';
import { VaultStore } from './store/vault-store.ts';

type StoreCallbacks = Pick<StoreOptions, 'onBroken' | 'onDuration' | 'onRead'>;
export interface OpenVault {
  readonly store: VaultStore;
  readonly keeper: KeyManager;
  readonly lastRestore: RestoreOutcome | undefined;
}

/** Throws coded errors. */
export const openVault = async (config: VaultConfig, log: Logger, callbacks: StoreCallbacks): Promise<OpenVault> => {
  const { environment: env, manifest } = config;
  const at = { folder: env.SCS_DATA, vault: env.SCS_VAULT };
  const keeperOf = (folder: string): KeyManager => new KeyManager(folder, keyRingOf(config));
  const [keyManager, place] = [keeperOf(at.folder), backupStorageOf(config)];
  const lastRestore = await restoreOnRequest({
    ...at,
    requestFolder: dirname(env.SCS_VAULT_SPEC),
    place,
    keeperOf,
    check: async (folder) => (await openStore(config, folder, keeperOf(folder), {})).close(),
    log,
  });
  const from = manifest.backup?.restore;
  if (from !== undefined && (await restoreBackup(at, keyManager, place!, from)))
    log.info({ backup: from }, 'restored; it catches up with its journal now');
  if (!(await keyManager.exists())) await refuseLostVolume(config);
  return { store: await openStore(config, at.folder, keyManager, callbacks), keeper: keyManager, lastRestore };
};

/**
 * An empty volume with a non-empty journal means that the Vault lost its data. Generating new keys
 * would hide that.
 */
const refuseLostVolume = async (config: VaultConfig): Promise<void> => {
  const [namespace, name] = config.environment.SCS_VAULT.split('/');
  for (const copyOf of [journalCopyOf(config), formerJournalCopyOf(config)]) {
    // A copy's head is not encrypted, so no key is needed.
    const head = await copyOf?.({ journalKey: '' }).head();
    if (head && head.sequence > 0n)
      throw new BackupError(
        'VolumeEmpty',
        `the Vault's volume is empty, but its journal's copy is not. Put the volume back, or run: kubectl symphony vault restore ${name} -n ${namespace}. To begin with no data, delete the journal's copy too`,
      );
  }
};

const openStore = async (
  config: VaultConfig,
  folder: string,
  keyManager: KeyManager,
  callbacks: StoreCallbacks,
): Promise<VaultStore> => {
  const { environment: env, genesis, genesisDigest, manifest } = config;
  const { dataKey, file } = await keyManager.open();
  const journalCopy = journalCopyOf(config);
  return VaultStore.open({
    vault: env.SCS_VAULT,
    enterprise: manifest.enterprise,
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
    ...(journalCopy && { journalCopy }),
    formerJournalCopy: formerJournalCopyOf(config),
    journalLost: manifest.journal?.lost ?? false,
    journalRebuildAt: manifest.journal?.rebuildAt,
    memoryLimitBytes: config.memoryLimitBytes,
    threads: config.threads,
    rangeLimits: { ...RANGE_LIMITS, rows: manifest.resources.rangeRecords ?? RANGE_LIMITS.rows },
    ...callbacks,
  });
};
