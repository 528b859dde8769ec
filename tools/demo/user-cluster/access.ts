/** The kubeconfigs with which the demo reaches the user's cluster. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseDocument } from 'yaml';
import { kubectlOf, type Kubectl } from '../../cluster/kubectl.ts';
import { ensureKubectl } from '../../cluster/tools/tools.ts';
import { run, tryRun } from '../../scripts/host/run.ts';

/** Copies one context into `folder`, so that a later `kubectl config use-context` can't send the demo elsewhere. */
export const kubectlFor = async (context: string, folder: string): Promise<Kubectl> => {
  const command = await ensureKubectl();
  const copied = await tryRun(command, ['config', 'view', '--raw', '--minify', '--flatten', `--context=${context}`]);
  if (copied.code !== 0) {
    const contexts = (await run(command, ['config', 'get-contexts', '-o', 'name'])).trim().replaceAll('\n', ', ');
    throw new Error(`${copied.stderr.trim()}\nYour kubeconfig has these contexts: ${contexts || 'none'}.`);
  }
  const kubeconfig = join(folder, 'kubeconfig');
  writeFileSync(kubeconfig, copied.stdout, { mode: 0o600 });
  return kubectlOf(kubeconfig);
};

/**
 * Writes a kubeconfig that impersonates one of the demo's users, and returns its path. A client certificate would
 * outlive the demo, and EKS signs none.
 */
export const impersonating = (kubeconfig: string, user: string, folder: string): string => {
  const config = parseDocument(readFileSync(kubeconfig, 'utf8'));
  for (const field of ['as-groups', 'as-uid', 'as-user-extra']) config.deleteIn(['users', 0, 'user', field]);
  config.setIn(['users', 0, 'user', 'as'], user);
  const file = join(folder, `user-${user}.kubeconfig`);
  writeFileSync(file, String(config), { mode: 0o600 });
  return file;
};
