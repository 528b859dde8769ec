/**
 * The health states of an open Vault, as its condition and `kubectl describe vault` show them
 * (rules B2, B8).
 */
import { missingImportsNotice } from '@scs/protocol/resources';
import { errorCode } from '@scs/runtime';
import { CloudError } from '@scs/runtime/cloud';
import { ImportError } from '@scs/ingest';
import { JournalError } from './journal/copy.ts';
import { missingSummary } from './import/missing.ts';
import { isJournalLost } from './store/journaling/replay.ts';
import type { VaultHealthStatus } from './grpc-server.ts';
import type { VaultStore } from './store/vault-store.ts';

export const SERVING: VaultHealthStatus = { ready: true, reason: 'Serving', message: 'the Vault serves' };
export const STOPPING: VaultHealthStatus = { ready: false, reason: 'Stopping', message: 'the Vault is being stopped' };
export const STORAGE_FULL: VaultHealthStatus = {
  ready: false,
  reason: 'StorageFull',
  message: "the Vault's volume is full: it ends what it began and takes no new work; raise spec.storage.size",
};
export const JOURNAL_UNAVAILABLE: VaultHealthStatus = {
  ready: false,
  reason: 'JournalUnavailable',
  message:
    "the journal's copy can't be reached: nothing takes effect without it; look at its volume, or at bucket, credentials and egress (spec.journal)",
};
export const STORE_FAILED: VaultHealthStatus = {
  ready: false,
  reason: 'StoreFailed',
  message: "the Vault's file takes no writes; look at its volume and its log",
};
/** The pod stays ready, because subjects keep their rights. */
export const DECLARED_LOST: VaultHealthStatus = {
  ready: true,
  reason: 'JournalDeclaredLost',
  message:
    'spec.journal.lost has revoked every consent and spent every budget, so the Vault refuses every task for good. Subjects can still see and erase their data. Make a new Vault under another name.',
};
/**
 * This state leaves `ready` open, because a Vault that has served before keeps serving while its
 * sources load.
 */
export const IMPORTING: Omit<VaultHealthStatus, 'ready'> = {
  reason: 'Importing',
  message: 'the sources of the manifest are being loaded',
};
/**
 * Returns the status for imports that a restore has lost, if any. The pod stays ready, because
 * subjects keep their rights and the other tables are served.
 */
export const missingRecords = async (store: VaultStore): Promise<VaultHealthStatus | undefined> => {
  const missing = await store.database.read((sql) => missingSummary(sql, store.domains));
  if (!missing) return undefined;
  const { reason, message } = missingImportsNotice(missing, store.vault);
  return { ready: true, reason, message };
};

type Problem = Omit<VaultHealthStatus, 'ready'>;
/** A condition's message holds 2,048 characters. */
const MAX_MESSAGE_LENGTH = 2000;

/** The first problem gives the reason. The message has them all, so that none hides another. */
export const summaryOf = (problems: readonly (Problem | undefined)[]): Problem => {
  const [first = SERVING, ...others] = problems.filter((problem) => problem !== undefined);
  const lines = [first.message, ...others.map(({ reason, message }) => `Also ${reason}: ${message}`)];
  const room = lines.join('').length > MAX_MESSAGE_LENGTH ? MAX_MESSAGE_LENGTH / lines.length : Infinity;
  return { reason: first.reason, message: lines.map((line) => line.slice(0, room).toWellFormed()).join(' ') };
};

/** Describes a failed read. Only ImportError and CloudError are sure to quote no data. */
export const sourceFailure = (error: unknown): string => {
  const isSafe = error instanceof ImportError || error instanceof CloudError;
  return `${errorCode(error)}: ${isSafe ? error.message : 'the source could not be loaded'}`;
};

/**
 * Checks with an empty step that the database is writable and in sync with the journal's copy.
 * Never rejects.
 */
export const readinessOf = async (store: Pick<VaultStore, 'hasFreeSpace' | 'write'>): Promise<VaultHealthStatus> => {
  // A volume that cannot be measured counts as full.
  if (!(await store.hasFreeSpace().catch(() => false))) return STORAGE_FULL;
  try {
    return (await store.write('look', isJournalLost)) ? DECLARED_LOST : SERVING;
  } catch (error) {
    if (!(error instanceof JournalError)) return STORE_FAILED;
    // A bucket's error has a more specific message.
    if (error.code === 'JournalUnavailable' && !(error.cause instanceof CloudError)) return JOURNAL_UNAVAILABLE;
    return { ready: false, reason: error.code, message: error.message };
  }
};
