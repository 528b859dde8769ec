import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { DATA_VOLUME, RESTORE_REQUEST } from '@scs/protocol/resources';
import { forbidden, notFound, testApiServer } from '@scs/client/testing/api-server.ts';
import { symphony } from '../../testing/cli.ts';

const restorable = { type: 'Restorable', status: 'True', reason: 'BackedUp', message: '', lastTransitionTime: '' };

const restoreAt = async (answer: Parameters<typeof testApiServer>[0], ...args: string[]) => {
  const folder = mkdtempSync(join(tmpdir(), 'scs-restore-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  await using server = await testApiServer(answer);
  const kubeconfig = join(folder, 'kubeconfig');
  writeFileSync(kubeconfig, server.kubeconfig);
  return await symphony(['vault', 'restore', 'shoppers', ...args, '--kubeconfig', kubeconfig]);
};
const restore = async (status: object, ...args: string[]): Promise<string> =>
  (await restoreAt((path) => (path.includes('/vaults/') ? { body: { status } } : notFound('claims', '')), ...args)).err;

test.each([
  ['stale', '2020-01-01T00:00:00Z', 'AgentStopped'],
  ['fresh', '2999-01-01T00:00:00Z', 'Add --yes'],
])('a restore of a Ready Vault whose heartbeat is %s', async (_, lastHeartbeatTime, said) =>
  expect(await restore({ state: 'Ready', lastHeartbeatTime, conditions: [restorable] }, '--new-volume')).toContain(
    said,
  ),
);

test.each([
  ['VolumeEmpty', 'BackupNotConfigured', [], 'brings back no records'],
  ['StoreLocked', 'BackupNotConfigured', [], '--backup none restores all but the records'],
  ['StoreLocked', 'BackupNotConfigured', ['--backup', 'none', '--new-volume'], 'brings back no records'],
  ['StoreLocked', 'LocalOnly', ['--backup', 'none', '--new-volume'], "can't be restored"],
  ['Registered', 'BackupMissing', ['--backup', 'none', '--new-volume'], 'would drop every record'],
])('B8: a restore of a Vault that shows %s and %s, with %j', async (ready, reason, args, said) => {
  const conditions = [
    { ...restorable, status: 'False', reason },
    { ...restorable, type: 'Ready', status: ready === 'Registered' ? 'True' : 'False', reason: ready },
  ];
  expect(await restore({ lastHeartbeatTime: '2999-01-01T00:00:00Z', conditions }, ...args)).toContain(said);
});

interface Outcome {
  /** The reason of the restored Vault's condition Ready. Without it, the restore fails. */
  readonly reason?: string;
  readonly isAgentOld?: boolean;
  readonly mayDelete?: boolean;
}

/** Plays the agent and the Vault. Returns the claims that remain, and the volume that is asked for at the end. */
const restoreOntoNewVolume = async (volumes: readonly string[], { reason, isAgentOld, mayDelete = true }: Outcome) => {
  const claims = new Set(volumes);
  const annotations: Record<string, string | null> = {};
  const vault = () => {
    const request = annotations[RESTORE_REQUEST];
    const isRestored = request && reason;
    const conditions = [restorable, ...(isRestored ? [{ ...restorable, type: 'Ready', reason }] : [])];
    const lastRestore = isRestored ? { request, backup: '20260102T120000Z' } : undefined;
    return { status: { lastHeartbeatTime: '2999-01-01T00:00:00Z', conditions, lastRestore } };
  };
  const pod = () => {
    const volume = isAgentOld ? 'data' : annotations[DATA_VOLUME]!;
    claims.add(volume);
    const state = reason ? {} : { terminated: { message: 'BackupDamaged: the file is not the one described' } };
    return {
      metadata: { annotations },
      spec: { volumes: [{ name: volume }] },
      status: { containerStatuses: [{ state }] },
    };
  };
  const answer: Parameters<typeof testApiServer>[0] = (path, body, { method }) => {
    if (method === 'PATCH')
      Object.assign(annotations, (body as { metadata: { annotations: object } }).metadata.annotations);
    if (path.includes('/vaults/')) return { body: vault() };
    if (path.includes('/pods/')) return { body: pod() };
    if (method === 'DELETE' && !mayDelete) return forbidden('no right to delete claims');
    const volume = basename(path).split('-')[0]!;
    const exists = method === 'DELETE' ? claims.delete(volume) : claims.has(volume);
    return exists ? { body: {} } : notFound('persistentvolumeclaims', volume);
  };
  const { out, err } = await restoreAt(answer, '--new-volume', '--yes');
  return { said: out + err, claims: [...claims].join(), asked: annotations[DATA_VOLUME] };
};

test.each([
  ['works', ['data'], { reason: 'Registered' }, 'data2', 'data2', 'data-vault-shoppers-0 is deleted'],
  ['works a second time', ['data2'], { reason: 'RecordsMissing' }, 'data', 'data', 'restored from backup'],
  ['fails', ['data'], {}, 'data', 'data', 'returns to its old volume'],
  ['lacks entries that the masters know', ['data'], { reason: 'JournalBehind' }, 'data', 'data', 'JournalBehind'],
  ['no master confirms', ['data'], { reason: 'MastersUnavailable' }, 'data,data2', 'data2', 'Once the Vault is Ready'],
  ['works, for an owner', ['data'], { reason: 'Registered', mayDelete: false }, 'data,data2', 'data2', 'Ask an admin'],
  ['fails, for an owner', ['data'], { mayDelete: false }, 'data,data2', 'data', 'BackupDamaged'],
  ['meets an old agent', ['data'], { reason: 'Registered', isAgentOld: true }, 'data', null, 'too old'],
  ['follows an unfinished one', ['data', 'data2'], {}, 'data,data2', undefined, 'without --new-volume'],
])('B8: the claims after a restore onto a new volume that %s', async (_, before, outcome, claims, asked, said) =>
  expect(await restoreOntoNewVolume(before, outcome)).toEqual({
    claims,
    asked,
    said: expect.stringContaining(said) as unknown,
  }),
);
