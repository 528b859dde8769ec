/**
 * The demo's last output: a block of shell commands with which readers submit their own question.
 */
import { copyFileSync, cpSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { ensureKubectl } from '../cluster/cluster.ts';
import { run } from '../scripts/host/run.ts';
import { repository } from './folders.ts';
import type { DemoScenario } from './scenario.ts';
import { SYSTEM } from './system.ts';

const EXAMPLE = 'examples/first-question.yaml';

const FORWARDED_PORT = 18_080;

/**
 * The demo's port-forward ends with the demo. The embedded cluster's Services are reachable from
 * this machine, but any other cluster needs a new port-forward.
 */
const chainAccess = async (
  { kubectl, kubeconfig }: Pick<DemoScenario, 'kubectl' | 'kubeconfig'>,
  isEmbedded: boolean,
): Promise<string> => {
  if (isEmbedded)
    return `SCS_CHAIN_URL=http://${await kubectl('get', 'service', 'scs-devnet', '-n', SYSTEM, '-o', 'jsonpath={.spec.clusterIP}')}:8080/v1`;
  const forward = `kubectl --kubeconfig ${kubeconfig} -n ${SYSTEM} port-forward service/scs-devnet ${FORWARDED_PORT}:8080`;
  return `SCS_CHAIN_URL=http://127.0.0.1:${FORWARDED_PORT}/v1; ${forward} >/dev/null 2>&1 &`;
};

/**
 * The block works in any shell, because it names the cluster, user, namespace, chain, keys and
 * programs. Pasting the same question again shows the stored answer.
 */
export const ownQuestion = async (
  scenario: Pick<DemoScenario, 'group' | 'as' | 'kubectl' | 'kubeconfig'>,
  isEmbedded = true,
): Promise<string> => {
  const { group, as } = scenario;
  const kubectl = await ensureKubectl();
  const kubeconfig = join(group.folder, 'roastery.kubeconfig');
  copyFileSync(as.roastery, kubeconfig);
  copyFileSync(as.stranger, join(group.folder, 'stranger.kubeconfig'));
  // A tour keeps the reader's edits.
  cpSync(join(repository, EXAMPLE), join(group.folder, EXAMPLE), { force: false });
  await run(kubectl, ['--kubeconfig', kubeconfig, 'config', 'set-context', '--current', '--namespace=roastery']);
  return `cd ${group.folder}
export PATH=$PWD/bin:${dirname(kubectl)}:$PATH
export KUBECONFIG=$PWD/roastery.kubeconfig SCS_GENESIS=$PWD/genesis.bin SCS_KEYS=$PWD/keys/submitter-roastery ${await chainAccess(scenario, isEmbedded)}

kubectl apply -f ${EXAMPLE}
kubectl wait task/first-question --for=condition=Ready --timeout=5m
kubectl get secret first-question-result -o jsonpath='{.data.result\\.csv}' | base64 -d`;
};
