/** The demo's last output: the shell commands with which readers ask their own question. */
import { copyFileSync, cpSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { shellWord } from '@scs/runtime/escapes';
import { ensureKubectl } from '../cluster/cluster.ts';
import { kubectlOf } from '../cluster/kubectl.ts';
import { repository } from './folders.ts';
import { startForwarder } from './forwarders.ts';
import type { DemoGroup } from './group.ts';
import type { DemoScenario } from './scenario.ts';
import { SYSTEM } from './system.ts';

const EXAMPLE = 'examples/first-question.yaml';

export const shellFile = ({ folder }: DemoGroup): string => join(folder, 'env.sh');

/** Writes the file that gives a shell the cluster, user, namespace, chain, keys and programs. */
export const prepareShell = async ({ cluster, group, as }: DemoScenario): Promise<void> => {
  for (const [user, kubeconfig] of Object.entries({ ...as, admin: cluster.kubeconfig }))
    copyFileSync(kubeconfig, join(group.folder, `${user}.kubeconfig`));
  const asRoastery = await kubectlOf(join(group.folder, 'roastery.kubeconfig'));
  await asRoastery('config', 'set-context', '--current', '--namespace=roastery');
  // A second demo keeps the reader's edits.
  cpSync(join(repository, EXAMPLE), join(group.folder, EXAMPLE), { force: false });
  const chain = await startForwarder(cluster, SYSTEM, 'scs-devnet', 8080);
  const script = `cd ${shellWord(group.folder)}
export PATH="$PWD/bin":${shellWord(dirname(await ensureKubectl()))}:"$PATH"
export KUBECONFIG="$PWD/roastery.kubeconfig"
export SCS_GENESIS="$PWD/genesis.bin"
export SCS_KEYS="$PWD/keys/submitter-roastery"
export SCS_CHAIN_URL=http://${chain}/v1
`;
  writeFileSync(shellFile(group), script);
};

/** The commands work after `prepareShell`. Pasting them again shows the stored answer. */
export const ownQuestion = (group: DemoGroup): string => `source ${shellWord(shellFile(group))}
kubectl apply -f ${EXAMPLE}
kubectl wait task/first-question --for=condition=Ready --timeout=5m
kubectl get secret first-question-result -o jsonpath='{.data.result\\.csv}' | base64 -d`;
