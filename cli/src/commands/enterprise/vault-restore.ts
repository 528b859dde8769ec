/**
 * `vault restore` requests a restore by annotating the Vault, and follows it to its end
 * (docs/design/storage.md, "Safe restores").
 *
 * The enterprise's agent sees the annotation and restarts the Vault's pod. The pod reads a backup
 * and replays the journal, which has consents, erasures and budget charges, but no records. The
 * backup `none` (NO_BACKUP) restores from the journal alone. With `--new-volume` the pod gets another
 * claim, and the old one is deleted only once the Vault works there.
 */
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  DATA_VOLUME,
  NO_BACKUP,
  RESTORE_BACKUP,
  RESTORE_REQUEST,
  type DataVolume,
  type VaultStatus,
} from '@scs/protocol/resources';
import { relayedError, ScsError, UsageError } from '@scs/client/core';
import type { CliCommand, Invocation } from '../../shell/command.ts';
import { confirmLoss } from '../../shell/confirm.ts';
import { onErrorCode } from '../../shell/errors.ts';
import { vaultObjects, type VaultObjects } from '../../vault/objects.ts';
import { vaultCommand } from '../../vault/verb.ts';

const BACKUP_CHOICE = /^(latest|none|\d{8}T\d{6}Z)$/;
const POLL_MS = 1_000;
/** A progress line is printed after at most this many polls. */
const MAX_SILENT_POLLS = 15;

/** Turns a failure, which the Vault reports as `Code: sentence`, into an error. */
const restoreError = (name: string, report: string): ScsError => {
  const [, code = 'RestoreFailed', message = report] = /^([A-Z]\w+): (.*?)\.?$/s.exec(report.trim()) ?? [];
  return relayedError(code, `Vault ${name} was not restored: ${message}.`);
};

type Condition = NonNullable<VaultStatus['conditions']>[number];
type VaultPod = Awaited<ReturnType<VaultObjects['pod']>>;

const conditionOf = (status: VaultStatus | undefined, wanted: string): Condition | undefined =>
  status?.conditions?.find(({ type }) => type === wanted);

/** Returns the message with which the pod's container ended, if it did. */
const terminationMessage = (pod: VaultPod): string | undefined => {
  const container = pod?.status?.containerStatuses?.[0];
  const ended = container?.state?.terminated ?? container?.lastState?.terminated;
  return ended?.message;
};

const progressLine = (restorePod: VaultPod, status: VaultStatus | undefined): string => {
  if (!restorePod) return 'waiting for the agent to start the Vault again';
  if (restorePod.status?.containerStatuses?.[0]?.state?.running) return 'reading any backup, and replaying the journal';
  return `waiting for the Vault's pod. ${conditionOf(status, 'Ready')?.message ?? ''}`;
};

type Ending = { readonly failure: ScsError } | { readonly backup: string; readonly status: VaultStatus };

/** Polls until the restore ends. Throws ScsError if it is interrupted, or the cluster can't be read. */
const follow = async (
  { err, signal }: Invocation,
  objects: VaultObjects,
  name: string,
  request: string,
): Promise<Ending> => {
  let lastLine = '';
  let silentPolls = 0;
  for (;;) {
    const [{ status = {} }, pod] = await Promise.all([objects.vault(), objects.pod()]);
    const outcome = status.lastRestore?.request === request ? status.lastRestore : undefined;
    if (outcome?.error !== undefined)
      return { failure: restoreError(name, `${outcome.error}. It goes on with the data that it had`) };
    if (outcome) return { backup: outcome.backup, status };

    const restorePod = pod?.metadata?.annotations?.[RESTORE_REQUEST] === request ? pod : undefined;
    const failure = terminationMessage(restorePod);
    if (failure) return { failure: restoreError(name, failure) };

    const line = progressLine(restorePod, status);
    silentPolls++;
    if (line !== lastLine || silentPolls >= MAX_SILENT_POLLS) {
      err(line);
      lastLine = line;
      silentPolls = 0;
    }
    await sleep(POLL_MS, undefined, { signal }).catch(() => {
      throw new ScsError(
        'Interrupted',
        `Interrupted. The restore goes on; status.lastRestore of Vault ${name} will say how it ended.`,
      );
    });
  }
};

const hasNoBackup = ({ reason }: Condition): boolean => reason === 'BackupNotConfigured' || reason === 'BackupMissing';

/** Whether the Vault's condition `Restorable` allows this restore. */
const allowsRestore = (restorable: Condition, backup: string, newVolume: boolean): boolean => {
  const hasFault = restorable.status === 'False';
  if (backup === NO_BACKUP && (hasNoBackup(restorable) || !hasFault)) return true;
  // A new volume can't show what the journal's copy lacks, so the condition must be True. Otherwise a
  // fault of the journal is let through, because the Vault handles it itself.
  if (newVolume) return restorable.status === 'True';
  return !hasFault || restorable.reason.startsWith('Journal');
};

/** Returns a backup's id, `latest` or `none`. Throws ScsError if the restore can't work. */
const chosenBackup = (name: string, status: VaultStatus, given: string | undefined, newVolume: boolean): string => {
  const restorable = conditionOf(status, 'Restorable');
  if (!restorable || status.state === 'Unknown')
    throw new ScsError(
      'AgentStopped',
      `No agent that can restore looks after Vault ${name}. Start it, or upgrade its chart.`,
    );
  const ready = conditionOf(status, 'Ready');
  const hasOnlyJournal = hasNoBackup(restorable) && ready?.reason === 'VolumeEmpty';
  const backup = given ?? (hasOnlyJournal ? NO_BACKUP : 'latest');
  if (backup === NO_BACKUP && ready?.status === 'True')
    throw new UsageError(`Vault ${name} works, and a restore without a backup would drop every record.`);
  if (allowsRestore(restorable, backup, newVolume)) return backup;

  const { reason, message } = restorable;
  const instead = hasNoBackup(restorable)
    ? ` If its volume is lost, --backup ${NO_BACKUP} restores all but the records.`
    : '';
  throw relayedError(reason, `Vault ${name} can't be restored.${instead} ${message}`);
};

const sourceText = (backup: string, { lastBackupTime }: VaultStatus): string => {
  if (backup === NO_BACKUP) return 'its journal alone';
  if (backup !== 'latest') return `backup ${backup}`;
  return lastBackupTime ? `its last backup, of ${lastBackupTime}` : 'its last backup';
};

const restoredLines = (name: string, id: string, { conditions = [] }: VaultStatus): string[] => [
  id === NO_BACKUP
    ? `Vault ${name} is restored from its journal, with its keys and every consent, revocation, erasure and charge.`
    : `Vault ${name} is restored from backup ${id}, with every later consent, revocation, erasure and charge.`,
  conditions.find(({ type }) => type === 'RecordsComplete')?.message ?? 'It reports no missing import.',
];

const LOSS_WITH_BACKUP = {
  danger: 'A restore drops the records that came after the backup',
  dropped: 'Records and documents that came later are dropped.',
};
const LOSS_WITHOUT_BACKUP = {
  danger: 'A restore without a backup brings back no records',
  dropped: 'All its records must be imported again.',
};

interface Move {
  readonly from: DataVolume;
  readonly to: DataVolume;
}

/** Throws UsageError if both claims exist, because either may hold the only records. */
const plannedMove = async (objects: VaultObjects, name: string): Promise<Move> => {
  const [hasFirst, hasSecond] = await Promise.all([objects.hasClaim('data'), objects.hasClaim('data2')]);
  if (hasFirst && hasSecond)
    throw new UsageError(
      `An earlier restore has left both claims data-vault-${name}-0 and data2-vault-${name}-0. Finish it without --new-volume. Once the Vault works, delete the claim that its pod does not mount.`,
    );
  return hasSecond ? { from: 'data2', to: 'data' } : { from: 'data', to: 'data2' };
};

/** Says what became of the claim. An owner's role can't delete claims, which must not hide how the restore ended. */
const dropClaim = (objects: VaultObjects, name: string, volume: DataVolume): Promise<string> => {
  const claim = `${volume}-vault-${name}-0`;
  return objects.deleteClaim(volume).then(
    () => `The unused claim ${claim} is deleted.`,
    onErrorCode('Forbidden', () => `You may not delete the unused claim ${claim}. Ask an administrator to.`),
  );
};

/** Deletes the old claim if the Vault works on the new one, and otherwise returns to the old. */
const endMove = async (objects: VaultObjects, name: string, { from, to }: Move, ending: Ending): Promise<string> => {
  const goBack = async (failure: ScsError): Promise<never> => {
    await objects.annotate({ [DATA_VOLUME]: from, [RESTORE_BACKUP]: null });
    const dropped = await dropClaim(objects, name, to);
    throw relayedError(failure.code, `${failure.message} It returns to its old volume. ${dropped}`);
  };
  if ('failure' in ending) return goBack(ending.failure);
  const ready = conditionOf(ending.status, 'Ready');
  if (ready?.reason === 'JournalBehind') return goBack(restoreError(name, `${ready.reason}: ${ready.message}`));

  const old = `${from}-vault-${name}-0`;
  const pod = await objects.pod();
  if (!pod?.spec?.volumes?.some((volume) => volume.name === to)) {
    await objects.annotate({ [DATA_VOLUME]: null });
    return `It still uses ${old}, because its agent is too old for --new-volume.`;
  }
  if (ready?.reason === 'MastersUnavailable')
    return `No master has confirmed its journal yet. Once the Vault is Ready, delete the old claim ${old}.`;
  return dropClaim(objects, name, from);
};

const run = async (invocation: Invocation<'backup', 'new-volume' | 'yes'>, name: string): Promise<void> => {
  const given = invocation.text('backup');
  if (given !== undefined && !BACKUP_CHOICE.test(given))
    throw new UsageError(`${given} is not a backup's id, such as 20260102T120000Z. "vault backups" lists them.`);
  const objects = vaultObjects(invocation, name);
  const { status = {} } = await objects.vault();
  const newVolume = invocation.flag('new-volume');
  const backup = chosenBackup(name, status, given, newVolume);
  const move = newVolume ? await plannedMove(objects, name) : undefined;

  const { danger, dropped } = backup === NO_BACKUP ? LOSS_WITHOUT_BACKUP : LOSS_WITH_BACKUP;
  const lost = move ? `${dropped} The old volume is deleted once the new one works.` : dropped;
  const question = `Restore Vault ${name} from ${sourceText(backup, status)}? ${lost}`;
  await confirmLoss(invocation, danger, question, 'Nothing was restored.');

  const request = randomUUID();
  await objects.annotate({
    [RESTORE_REQUEST]: request,
    [RESTORE_BACKUP]: backup,
    ...(move && { [DATA_VOLUME]: move.to }),
  });
  try {
    const ending = await follow(invocation, objects, name, request);
    const moved = move ? [await endMove(objects, name, move, ending)] : [];
    if ('failure' in ending) throw ending.failure;
    for (const line of [...restoredLines(name, ending.backup, ending.status), ...moved]) invocation.out(line);
  } finally {
    // A leftover request would overwrite a volume that somebody puts back later.
    if (!invocation.signal.aborted) await objects.annotate({ [RESTORE_BACKUP]: null });
  }
};

export const vaultRestore: CliCommand = vaultCommand({
  verb: 'restore',
  usage: ['[--backup ID] [--new-volume] [--yes]'],
  about:
    'Starts the Vault again from a backup, and replays its journal: no consent, revocation, erasure or charge is lost.\nWithout a backup, a Vault that has lost its volume comes back from its journal, and needs its files again.\nA restore that fails leaves the Vault as it was.\nYou need the rights to get and patch the Vault, and to get pods.',
  options: {
    backup: { value: 'ID', help: 'as "vault backups" lists it, or none for the journal alone (default: the latest)' },
    'new-volume': { help: "restore onto a new volume, when the old one can't be mounted or is too full" },
    yes: { help: 'do not ask' },
  },
  run: (invocation, { name }) => run(invocation, name),
});
