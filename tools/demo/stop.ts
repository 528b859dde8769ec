/** Ends the processes that the demo started, after Ctrl-C or after a run that was killed. */
import { join } from 'node:path';
import { down, isRunning, kubeconfigPath } from '../cluster/cluster.ts';
import { kubectlOf } from '../cluster/kubectl.ts';
import { killAll, markedProcesses } from '../cluster/process-table.ts';
import { defaultName, stateFolder } from '../scripts/testing/cluster-folders.ts';
import { assertOnlyDemo, assertOnlyDemoVaults } from './ownership.ts';

const RUN_MARK = 'DEMO_RUN';
const allRuns = stateFolder(defaultName);
const thisRun = join(allRuns, String(process.pid));

/** Every command that this process starts inherits a variable, by which it can be found. */
export const markCommands = (): void => {
  process.env[RUN_MARK] = thisRun;
};

export const killCommandsOfAllRuns = (): Promise<void> => killAll(() => markedProcesses(RUN_MARK, allRuns));

/** Stopping empties the cluster, so it stays if the user has put a Vault or a namespace there. */
const stopCluster = async (): Promise<void> => {
  if (isRunning(defaultName)) {
    const kubectl = await kubectlOf(kubeconfigPath(), { uninterrupted: true, timeoutMs: 60_000 });
    await Promise.all([assertOnlyDemo(kubectl), assertOnlyDemoVaults(kubectl)]).catch((cause: unknown) => {
      throw new Error('The cluster keeps running, since it may hold objects of yours. make clean-cluster removes it.', {
        cause,
      });
    });
  }
  await down();
};

/** A cluster that has a `context` is the user's, and stays. */
export const stopRun = async (context: string | undefined): Promise<void> => {
  process.stderr.write('\nStopping what the demo started\n');
  try {
    if (context === undefined) await stopCluster();
  } finally {
    await killAll(() => markedProcesses(RUN_MARK, thisRun));
  }
};
