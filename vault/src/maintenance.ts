/**
 * Maintenance that a serving Vault checks every minute: it rewraps the data key and the spare keys
 * when their source changes, and makes backups when they are due. A loop of its own compacts the
 * segments.
 */
import { backupsOf, type VaultSpec } from '@scs/protocol/resources';
import { errorCode, type Logger } from '@scs/runtime';
import { listBackups, isBackupUsable, makeBackup, pruneBackups, timeOfBackup } from './backup/backup.ts';
import { BackupError, BACKUPS_OFF, type BackupStorage } from './backup/storage.ts';
import { timeOfNewestTable } from './import/report.ts';
import { JournalError, type SpareKeyFile } from './journal/copy.ts';
import { keepSpareKeys } from './keys/spare-keys.ts';
import type { KeyManager } from './keys/key-file.ts';
import { KeyError } from './keys/key-source.ts';
import { rotateDataKey } from './keys/rotate.ts';
import type { VaultHealthStatus } from './grpc-server.ts';
import { repairAttachments } from './store/attachments/repair.ts';
import { StoreError } from './store/database/database.ts';
import { Mutex } from './store/database/mutex.ts';
import { namesNearErased } from './store/subjects/twins.ts';
import type { VaultStore } from './store/vault-store.ts';

export interface MaintenanceOptions {
  readonly store: VaultStore;
  readonly keeper: KeyManager;
  readonly spareKeys?: SpareKeyFile | undefined;
  readonly place: BackupStorage | undefined;
  readonly manifest: Pick<VaultSpec, 'backup'>;
  readonly log: Logger;
  /** Returns Unix time in milliseconds. */
  readonly now: () => number;
  /** Called for metrics with each outcome, such as `backup`, `keys renewed` or `backup failed`. */
  readonly onDone?: (what: string) => void;
}
const HOUR_MS = 3_600_000;
const MINUTE_MS = 60_000;
/**
 * The wait for a backup after a table's first import. Owners import their tables one after another,
 * and one backup should hold them all.
 */
const AFTER_FIRST_IMPORT_MS = 10 * MINUTE_MS;

type MaintenanceJob = 'keys' | 'backup' | 'compaction' | 'attachments';
interface JobFailure {
  readonly health: Omit<VaultHealthStatus, 'ready'>;
  readonly times: number;
  /** The earliest time of the next attempt, in Unix milliseconds. */
  readonly until: number;
}
const KEY_WARNING = 'Do not restart the Vault. If its Secret has lost the key, run kubectl symphony vault recover-key.';
const REASONS = {
  keys: 'KeysFailed',
  backup: 'BackupFailed',
  compaction: 'CompactionFailed',
  attachments: 'AttachmentsFailed',
} as const;
/**
 * Each attempt at a backup or a compaction may read the whole Vault, so the backoff grows to an
 * hour. Key checks are cheap.
 */
const pauseAfter = (task: MaintenanceJob, times: number): number =>
  task === 'keys' ? 0 : Math.min(2 ** times * MINUTE_MS, HOUR_MS);
/** Returns the error's message if it is of a kind that never quotes the Vault's data. */
const safeMessageOf = (error: unknown): string =>
  error instanceof BackupError ||
  error instanceof JournalError ||
  error instanceof KeyError ||
  error instanceof StoreError
    ? error.message
    : 'the log of the Vault has the code';

export class Maintenance {
  readonly #options: MaintenanceOptions;
  readonly #failures = new Map<MaintenanceJob, JobFailure>();
  /** Two backups of one second have the same ID, and would mix their files. */
  readonly #backingUp = new Mutex();
  #lastBackupTime: string | undefined;
  #areAttachmentsWhole = false;
  /** Records remained under a near spelling of an erased name at the last compaction. */
  isErasureWaiting = false;
  constructor(options: MaintenanceOptions) {
    this.#options = options;
  }

  /** The current failure, for the Vault's condition. */
  get failure(): Omit<VaultHealthStatus, 'ready'> | undefined {
    return (
      this.#failures.get('keys') ??
      this.#failures.get('backup') ??
      this.#failures.get('attachments') ??
      this.#failures.get('compaction')
    )?.health;
  }

  /**
   * The newest backup's time in RFC 3339: empty if there is none, undefined while the backups can't
   * be listed.
   */
  get lastBackupTime(): string | undefined {
    return this.#lastBackupTime;
  }
  #setLastBackup(id: string | undefined): void {
    this.#lastBackupTime = id === undefined ? '' : new Date(timeOfBackup(id)).toISOString().replace('.000', '');
  }

  /** Runs the jobs that are due. Failures are logged and retried later. */
  async runDueJobs(): Promise<void> {
    const { store, keeper, spareKeys, log, onDone } = this.#options;
    await this.#runJob('keys', async () => {
      // The spare keys are the copy of the Vault's keys beside the journal's copy. They are
      // rewrapped first, because the log line below tells the owner that the old wrapping key can
      // be dropped.
      if (spareKeys) await keepSpareKeys(store, keeper, spareKeys);
      if (!(await keeper.rewrapIfNeeded())) return;
      log.info({}, 'the data key is wrapped by the present key');
      onDone?.('keys renewed');
    });
    await this.#runJob('backup', async () => {
      if (await this.#isDue()) await this.backup();
    });
  }

  /** Keeps the segments current and few. A failure is logged and retried later. */
  compact(): Promise<void> {
    const { store } = this.#options;
    return this.#runJob('compaction', async () => {
      await store.resumeImport();
      this.isErasureWaiting = (await store.database.read(namesNearErased)).length > 0;
      await store.compact();
    });
  }

  /**
   * Deletes the journal's outdated attachments. After a start, it also writes the missing ones. An
   * attachment is a deletable file of personal data, such as a receipt, beside the journal's copy.
   */
  keepAttachments(): Promise<void> {
    const { store, log } = this.#options;
    return this.#runJob('attachments', async () => {
      await store.deleteDiscardedAttachments();
      if (!this.#areAttachmentsWhole) {
        const { written, lost } = await repairAttachments(store);
        if (written > 0) log.info({}, 'earlier receipts or keys were copied beside the journal');
        if (lost > 0)
          log.warn(
            { code: 'JournalDamaged', lost },
            "receipts were not restored, because the journal's copy lacks their attachments",
          );
        this.#areAttachmentsWhole = written === 0;
      }
      await store.ensureRoomToAttach();
    });
  }

  /** Makes a backup and returns its ID. Throws BackupError, KeyError and StoreError. */
  async backup(onBegun?: () => void): Promise<string> {
    const { store, keeper, place: storage, manifest, now, log, onDone } = this.#options;
    const settings = backupsOf(manifest);
    if (!storage || !settings) throw new BackupError('BackupNotConfigured', BACKUPS_OFF);
    onBegun?.();
    const id = await this.#backingUp.run(() => makeBackup(store, keeper, storage, now()));
    this.#setLastBackup(id);
    await pruneBackups(storage, settings.keep, id);
    this.#failures.delete('backup');
    log.info({ backup: id }, 'backed up');
    onDone?.('backup');
    return id;
  }
  /** Lists the backups, oldest first. Throws BackupError. */
  backups(): Promise<readonly string[]> {
    const { place: storage } = this.#options;
    return storage ? listBackups(storage) : Promise.resolve([]);
  }
  /** Re-encrypts the database under a new data key. Throws KeyError and StoreError. */
  async rotate(): Promise<void> {
    const { store, keeper, log, onDone } = this.#options;
    await rotateDataKey(store, keeper);
    log.info({}, 'the file is encrypted under a new data key');
    onDone?.('data key rotated');
  }
  /** Returns the key that belongs into the Vault's Secret. Throws KeyError. */
  async recoverKey(): Promise<string> {
    const key = await this.#options.keeper.wrappingKey();
    this.#options.log.warn({}, "the Secret's key was handed to an operator");
    return key;
  }

  async #isDue(): Promise<boolean> {
    const { store, place: storage, manifest, now } = this.#options;
    const settings = backupsOf(manifest);
    if (!storage || !settings) return false;
    const last = await this.#newestUsable(storage).catch((error: unknown) => {
      this.#lastBackupTime = undefined;
      throw error;
    });
    this.#setLastBackup(last);
    if (last === undefined || now() - timeOfBackup(last) >= settings.everyHours * HOUR_MS) return true;
    // A new Vault's first backup has no records, and would otherwise be its only one for a day.
    const filledAt = await store.database.read(timeOfNewestTable);
    return filledAt > timeOfBackup(last) && now() - filledAt >= AFTER_FIRST_IMPORT_MS;
  }
  async #newestUsable(storage: BackupStorage): Promise<string | undefined> {
    const { store, keeper } = this.#options;
    const id = (await listBackups(storage)).at(-1);
    return id !== undefined && (await isBackupUsable(storage, id, store.vault, keeper)) ? id : undefined;
  }
  async #runJob(what: MaintenanceJob, work: () => Promise<void>): Promise<void> {
    const { now, log, onDone } = this.#options;
    const before = this.#failures.get(what);
    if (before && now() < before.until) return;
    try {
      await work();
      this.#failures.delete(what);
    } catch (error) {
      const times = (before?.times ?? 0) + 1;
      const code = errorCode(error);
      const why = safeMessageOf(error);
      const warning = what === 'keys' && error instanceof KeyError ? ` ${KEY_WARNING}` : '';
      this.#failures.set(what, {
        health: { reason: REASONS[what], message: `${code}: ${why}. It is tried again.${warning}` },
        times,
        until: now() + pauseAfter(what, times),
      });
      log.warn({ what, code, why }, 'upkeep not done; trying again');
      onDone?.(`${what} failed`);
    }
  }
}
