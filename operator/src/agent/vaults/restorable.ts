/**
 * Computes the condition `Restorable`: whether a Vault survives the loss of its volume (rule B8).
 */
import { backupsOf, type Vault } from '@scs/protocol/resources';
import type { NewCondition } from '../../kube/conditions.ts';

export interface BackupFacts {
  readonly vault: Vault;
  readonly hasJournalCopy: boolean;
  /** The condition `Ready`. */
  readonly ready: Pick<NewCondition, 'reason'>;
  /**
   * Undefined while the Vault does not answer. The time is empty without a backup, and undefined if
   * the Vault can't list its backups.
   */
  readonly health: { readonly lastBackupTime?: string | undefined } | undefined;
}
const type = 'Restorable';
/** Reasons of `Ready` that also prevent a restore. */
const BLOCKING: ReadonlySet<string> = new Set([
  'JournalLost',
  'JournalDamaged',
  'JournalForked',
  'JournalUnavailable',
  'JournalDeclaredLost',
  'KeyRefused',
  'DataKeyMissing',
]);

/** Keeps the last known time while the Vault is down, because that is when people need it. */
export const lastBackupTime = ({ vault, health }: Pick<BackupFacts, 'vault' | 'health'>): string | undefined => {
  if (!backupsOf(vault.spec)) return undefined;
  const time = health?.lastBackupTime ?? vault.status?.lastBackupTime;
  return time || undefined;
};

const notRestorable = (reason: string, message: string): NewCondition => ({ type, status: 'False', reason, message });

export const restorableCondition = (facts: BackupFacts): NewCondition => {
  const { vault, hasJournalCopy, ready, health } = facts;
  const vaultArguments = `${vault.metadata.name} -n ${vault.metadata.namespace}`;
  const time = lastBackupTime(facts);
  const lastBackupNote = time === undefined ? '' : `The last backup was made at ${time}. `;
  if (!hasJournalCopy)
    return notRestorable(
      'LocalOnly',
      `${lastBackupNote}A restore needs the journal's copy, and there is none. Set spec.journal.`,
    );
  if (BLOCKING.has(ready.reason))
    return notRestorable(
      ready.reason,
      `${lastBackupNote}A restore needs the journal's copy and the Vault's key; the condition Ready says what is wrong.`,
    );
  if (!backupsOf(vault.spec))
    return notRestorable('BackupNotConfigured', 'spec.backup.enabled is false, so a lost volume loses all records.');
  if (health?.lastBackupTime === '')
    return notRestorable(
      'BackupMissing',
      `There is no backup yet. To make one: kubectl symphony vault backup ${vaultArguments}`,
    );
  if (time === undefined || (health && health.lastBackupTime === undefined))
    return {
      type,
      status: 'Unknown',
      reason: 'BackupsUnknown',
      message: `${lastBackupNote}The Vault has not listed its backups.`,
    };
  const message = `${lastBackupNote}A restore keeps every later consent, revocation, erasure and charge; later records must be imported again. To restore: kubectl symphony vault restore ${vaultArguments}`;
  return { type, status: 'True', reason: 'BackedUp', message };
};
