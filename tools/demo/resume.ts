/** Finds the system that `make demo` left, so that the tour can go on with it. */
import { existsSync, readFileSync } from 'node:fs';
import { step } from '../scripts/host/progress.ts';
import { isRunning, kubeconfigPath } from '../cluster/cluster.ts';
import { kubectlOf, type Kubectl } from '../cluster/kubectl.ts';
import { embeddedCluster } from './cluster-under-test.ts';
import { prepareData } from './data.ts';
import { existingGroup, type DemoGroup } from './group.ts';
import { shellFile } from './own-question.ts';
import { REPORT_TASK } from './report.ts';
import { fundAll, submittersOf, type DemoScenario } from './scenario.ts';
import { PAGE_SECRET, RETAILER } from './stories/page-address.ts';
import { openSystem, SYSTEM } from './system.ts';
import { groupNameOf } from './user-cluster/target.ts';
import { preparedUserCluster } from './user-cluster/user-cluster.ts';

/** Whether the cluster runs this group. Benchmarks install other groups on the same cluster. */
const runsGroup = async (kubectl: Kubectl, group: DemoGroup): Promise<boolean> => {
  const genesis = await kubectl.attempt(
    'get',
    'configmap',
    'scs-genesis',
    '-n',
    SYSTEM,
    '-o',
    'jsonpath={.data.genesis\\.bin}',
  );
  return genesis.stdout.trim() === readFileSync(group.genesisFile, 'utf8').trim();
};

/** For programs that empty the embedded cluster. Throws if the demo runs there. */
export const assertNoDemo = async (): Promise<void> => {
  const group = existingGroup('demo');
  if (group && isRunning('default') && (await runsGroup(await kubectlOf(kubeconfigPath()), group)))
    throw new Error("This would replace the demo that is running. If you don't need it, run make clean-cluster first.");
};

/**
 * Whether the demo has ended and no tour has begun. The demo writes the shell's file last. A tour
 * can run only once, because its votes can't be cast twice. Its first change is to create
 * `PAGE_SECRET`, the certificate of a Vault's web page.
 */
const awaitsTour = async (kubectl: Kubectl, group: DemoGroup): Promise<boolean> => {
  const [isOurGroup, report, tour] = await Promise.all([
    runsGroup(kubectl, group),
    kubectl.attempt('get', 'tasks.scp.symphony.foundation', REPORT_TASK, '-n', 'roastery'),
    kubectl.attempt('get', 'secret', PAGE_SECRET, '-n', RETAILER),
  ]);
  return isOurGroup && existsSync(shellFile(group)) && report.code === 0 && tour.code !== 0;
};

/** Returns undefined unless the demo ran to its end there, and no tour has followed. */
export const resumeDemo = async (context: string | undefined): Promise<DemoScenario | undefined> => {
  const group = existingGroup(groupNameOf(context));
  if (!group || (!context && !isRunning('default'))) return undefined;
  const cluster = await (context ? preparedUserCluster(context) : embeddedCluster(false));
  if (!cluster) return undefined;
  const kubectl = await kubectlOf(cluster.kubeconfig);
  if (!(await awaitsTour(kubectl, group))) return undefined;
  return step("going on with the demo's group", async () => {
    const system = await openSystem(cluster.kubeconfig, group);
    // The reader's own questions may have emptied the escrow.
    await fundAll(system);
    return { ...system, cluster, data: await prepareData(), images: cluster.images, as: await submittersOf(cluster) };
  });
};
