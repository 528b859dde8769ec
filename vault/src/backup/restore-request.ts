/**
 * Restores a Vault at startup, on a request from `kubectl symphony vault restore`
 * (docs/design/storage.md, "Safe restores"). The backup is unpacked to a staging folder and catches up with the journal
 * there. Only then does it replace the Vault's files, so a failed restore changes nothing.
 */
import { readFile, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { NO_BACKUP, RestoreOutcome } from '@scs/protocol/resources';
import type { Logger } from '@scs/runtime';
import { writeDurably } from '../durable-file.ts';
import { JournalError } from '../journal/copy.ts';
import type { KeyManager } from '../keys/key-file.ts';
import { terminationMessageOf } from '../termination-message.ts';
import { FIRST_FILE } from '../store/database/files.ts';
import { listBackups, restoreBackup } from './backup.ts';
import { BackupError, BACKUPS_OFF, type BackupStorage } from './storage.ts';

export interface RestoreContext {
  /** The Vault's volume. */
  readonly folder: string;
  readonly vault: string;
  /** The mounted ConfigMap, which holds the pending request. */
  readonly requestFolder: string;
  readonly place: BackupStorage | undefined;
  readonly keeperOf: (folder: string) => KeyManager;
  /** Opens the Vault in a folder, lets it catch up with the journal's copy, and closes it. */
  readonly check: (folder: string) => Promise<void>;
  /** Makes the Vault again in an empty folder, from its spare keys and the journal's copy. */
  readonly rebuild: (folder: string) => Promise<void>;
  readonly log: Logger;
}
/** The name of the request in the ConfigMap, and of its outcome on the volume. */
const FILE = 'restore.json';
const STAGING = 'restoring';
const WITHOUT_BACKUP = `if the volume is lost, --backup ${NO_BACKUP} restores all but the records`;

const readRecord = (folder: string): Promise<RestoreOutcome | undefined> =>
  readFile(join(folder, FILE), 'utf8')
    .then((text) => RestoreOutcome.parse(JSON.parse(text)))
    .catch(() => undefined);

/**
 * Serves each request once, and returns how the last one ended. Throws if it fails and no working
 * Vault is left.
 */
export const restoreOnRequest = async (context: RestoreContext): Promise<RestoreOutcome | undefined> => {
  const { folder, requestFolder, log } = context;
  const staging = join(folder, STAGING);
  await rm(staging, { recursive: true, force: true });
  const asked = await readRecord(requestFolder);
  const last = await readRecord(folder);
  if (!asked || asked.request === last?.request) return last;
  log.info({ backup: asked.backup }, 'restoring');
  const hasVault = await hasWorkingVault(context);
  const outcome: RestoreOutcome = { ...asked };
  try {
    if (asked.backup !== NO_BACKUP) outcome.backup = await stage(context, staging, asked.backup);
    else if (hasVault)
      throw new BackupError(
        'BackupMissing',
        'its volume works, and a restore without a backup would drop every record',
      );
    else await context.rebuild(staging);
  } catch (error) {
    if (!hasVault) throw error;
    outcome.error = terminationMessageOf(error).slice(0, 1024);
  }
  if (outcome.error === undefined) await replaceFiles(folder, staging);
  await rm(staging, { recursive: true, force: true });
  await writeDurably(join(folder, FILE), JSON.stringify(outcome));
  log.info(outcome, outcome.error === undefined ? 'restored' : 'not restored');
  return outcome;
};

const hasWorkingVault = async ({ folder, keeperOf, check }: RestoreContext): Promise<boolean> => {
  if (!(await keeperOf(folder).exists())) return false;
  try {
    await check(folder);
    return true;
  } catch (error) {
    // The volume may know revocations that the copy lacks, and a restore would forget them.
    if (error instanceof JournalError && (error.code === 'JournalLost' || error.code === 'JournalUnavailable'))
      throw error;
    return false;
  }
};

/** Restores a backup into the staging folder and checks it there. Returns the backup's id. */
const stage = async (
  { vault, place, keeperOf, check }: RestoreContext,
  staging: string,
  which: string,
): Promise<string> => {
  if (!place) throw new BackupError('BackupNotConfigured', `${BACKUPS_OFF}; ${WITHOUT_BACKUP}`);
  const ids = await listBackups(place);
  const id = which === 'latest' ? ids.at(-1) : ids.find((known) => known === which);
  if (id === undefined)
    throw new BackupError(
      'BackupMissing',
      ids.length === 0
        ? `there is no backup to restore; ${WITHOUT_BACKUP}`
        : `there is no backup ${which}; the newest are ${ids.slice(-10).join(', ')}`,
    );
  await restoreBackup({ folder: staging, vault }, keeperOf(staging), place, id);
  await check(staging);
  return id;
};

/** The key file is removed first and installed last, so a crash in between repeats the restore. */
const replaceFiles = async (folder: string, staging: string): Promise<void> => {
  for (const name of ['keys.json', FIRST_FILE, `${FIRST_FILE}.wal`, 'store', 'documents', 'snapshots'])
    await rm(join(folder, name), { recursive: true, force: true });
  for (const name of ['store', 'documents', 'snapshots', 'keys.json'])
    await rename(join(staging, name), join(folder, name));
};
