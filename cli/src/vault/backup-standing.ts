/** Says whether a Vault survives the loss of its volume, for `doctor` and its owners' console. */
import type { VaultStatus } from '@scs/protocol/resources';
import type { HealthStatus } from '@scs/console/api';

export const backupStanding = (name: string, { conditions = [], lastBackupTime }: VaultStatus = {}): HealthStatus => {
  const last = lastBackupTime ? `The last backup was made at ${lastBackupTime}.` : 'There is no backup.';
  const failing = conditions.find(({ reason }) => reason === 'BackupFailed');
  if (failing) return { name, mood: 'waiting', reason: failing.reason, message: `${last} ${failing.message}` };
  const restorable = conditions.find(({ type }) => type === 'Restorable');
  if (!restorable) return { name, mood: 'waiting', message: 'Its agent has said nothing of backups yet.' };
  const { status, reason, message } = restorable;
  return status === 'True' ? { name, mood: 'good', reason, message: last } : { name, mood: 'waiting', reason, message };
};
