import { execFileSync } from 'node:child_process';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import type { Vault } from '@scs/protocol/resources';
import type { Enterprise } from '../../../../tools/demo/data.ts';
import { until } from '../../../../tools/demo/system.ts';
import { scenario } from '../../installation/scenario.ts';
import { inVault, PATIENCE_MS, system } from '../../installation/system.ts';

const vaultOf = (name: Enterprise) => {
  const here = (...args: string[]) => system.kubectl('-n', name, ...args);
  const does = (...args: string[]) => inVault(name, ...args);
  const revoked = `${name}-11`;
  const erased = `${name}-12`;
  const status = async () => (JSON.parse(await here('get', 'vault/shoppers', '-o', 'json')) as Vault).status!;
  return {
    here,
    does,
    status,
    becomes: (state: string) =>
      until(`${name}'s Vault to be ${state}`, PATIENCE_MS, async () => (await status()).state === state || undefined),
    revokeAndErase: async () => {
      expect((await does('consent', '--subject', revoked, '--usage', 'marketing', '--state', 'revoked')).stderr).toBe(
        '',
      );
      expect((await does('erase', '--subject', erased)).stderr).toBe('');
    },
    expectBothStand: async () => {
      const { history } = JSON.parse((await does('subject', '--subject', revoked)).stdout) as {
        history: { usage: string }[];
      };
      expect(history.findLast(({ usage }) => usage === 'marketing')).toMatchObject({ state: 'revoked' });
      expect((await does('subject', '--subject', erased)).stderr).toContain('SubjectUnknown');
    },
  };
};

/** Alder's manifest names neither journal nor backup. */
const expectOlderVolumeCatchesUp = async (): Promise<void> => {
  const { here, status, becomes, revokeAndErase, expectBothStand } = vaultOf('alder');
  const volume = await here('get', 'pvc/data-vault-shoppers-0', '-o', 'jsonpath={.spec.volumeName}');
  const folder = (await here('get', 'pv', volume.trim(), '-o', 'jsonpath={.spec.local.path}')).trim();
  const copy = join(system.group.folder, 'older-volume');
  // The group's folder outlives a run, and may hold the copy of an earlier one.
  rmSync(copy, { recursive: true, force: true });
  execFileSync('cp', ['-a', folder, copy]);
  await revokeAndErase();
  await here('scale', 'deployment/scs-agent', '--replicas=0');
  await becomes('Unknown');
  expect((await status()).conditions).toContainEqual(
    expect.objectContaining({ type: 'Ready', status: 'Unknown', reason: 'AgentStopped' }),
  );
  await here('scale', 'statefulset/vault-shoppers', '--replicas=0');
  await here('wait', 'pod/vault-shoppers-0', '--for=delete', '--timeout=300s');
  execFileSync('find', [folder, '-mindepth', '1', '-delete']);
  execFileSync('cp', ['-a', `${copy}/.`, folder]);
  await here('scale', 'statefulset/vault-shoppers', 'deployment/scs-agent', '--replicas=1');
  await becomes('Ready');
  await expectBothStand();
};

/** Cedar's manifest has `backup` and no `journal`. */
const expectRestoreByOneCommand = async (): Promise<void> => {
  const { does, status, becomes, revokeAndErase, expectBothStand } = vaultOf('cedar');
  const id = /^\d{8}T\d{6}Z$/m.exec((await does('backup')).stdout)![0];
  await revokeAndErase();
  const command = ['vault', 'restore', 'shoppers', '-n', 'cedar', '--new-volume', '--yes'];
  const restored = await system.group.trySymphony(command, { KUBECONFIG: system.kubeconfig });
  expect(restored).toMatchObject({ code: 0, stdout: expect.stringContaining(`restored from backup ${id}`) as unknown });
  await becomes('Ready');
  await expectBothStand();
  const { conditions, lastBackupTime } = await status();
  expect(lastBackupTime!.replaceAll(/[-:]/g, '')).toBe(id);
  expect(conditions).toContainEqual(expect.objectContaining({ type: 'Restorable', status: 'True' }));
};

export const restore = scenario('B8: a revocation and an erasure stand', () => {
  afterAll(async () => {
    await system.kubectl('scale', '-n', 'alder', 'statefulset/vault-shoppers', 'deployment/scs-agent', '--replicas=1');
  });

  test('after an older volume is put back', { concurrent: true }, () => expectOlderVolumeCatchesUp());
  test('after a restore from a backup', { concurrent: true }, () => expectRestoreByOneCommand());
});
