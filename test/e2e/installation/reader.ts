/** Gives a scenario the shell of a reader of the manual, and takes that reader's Vaults away. */
import { copyFile, mkdtemp, symlink } from 'node:fs/promises';
import { homedir, tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { ALLOW_DELETION, type Task } from '@scs/protocol/resources';
import { ensureKubectl } from '../../../tools/cluster/cluster.ts';
import { followToEnd } from '../../../tools/demo/scenario.ts';
import type { Shell } from '../../group/shell-blocks.ts';
import { PATIENCE_MS, system } from './system.ts';

/** An administrator's shell, in a new folder with the keys. The caller removes the folder. */
export const aReadersShell = async (): Promise<Shell> => {
  const { group, kubeconfig, as, chainUrl } = system;
  const cwd = await mkdtemp(join(tmpdir(), 'scs-reader-'));
  await symlink(join(group.folder, 'keys'), join(cwd, 'keys'));
  for (const [name, file] of Object.entries(as)) await copyFile(file, join(cwd, `${name}.kubeconfig`));
  const programs = [group.bin, dirname(await ensureKubectl()), dirname(process.execPath)];
  const env = {
    HOME: homedir(),
    PATH: [...programs, '/usr/local/bin', '/usr/bin', '/bin'].join(':'),
    KUBECONFIG: kubeconfig,
    SCS_GENESIS: group.genesisFile,
    SCS_KEYS: group.keys('submitter-roastery'),
    SCS_CHAIN_URL: `${chainUrl}/v1`,
  };
  return { cwd, env };
};

/** The Vaults stay until their Tasks have settled, and go before other scenarios count pods. */
export const closeVaults = async (vault: string, namespaces: readonly string[]): Promise<void> => {
  const { kubectl } = system;
  const { items } = JSON.parse(await kubectl('get', 'tasks', '-n', 'roastery', '-o', 'json')) as { items: Task[] };
  for (const { metadata, status } of items)
    if (status?.vaults?.some((asked) => asked.vault.endsWith(`/${vault}`)))
      await followToEnd(system, metadata.name, PATIENCE_MS);
  await Promise.all(
    namespaces.map(async (namespace) => {
      const target = ['vaults', '-n', namespace, `--field-selector=metadata.name=${vault}`];
      await kubectl.attempt('annotate', ...target, '--overwrite', `${ALLOW_DELETION}=true`);
      await kubectl('delete', ...target, '--timeout=300s');
    }),
  );
  // The agent would take another scenario's Vault with the same table for this one's successor.
  const claims = ['pvc', '-l', `app.kubernetes.io/instance=${vault}`];
  for (const namespace of namespaces) await kubectl('label', ...claims, '-n', namespace, 'app.kubernetes.io/name-');
};
