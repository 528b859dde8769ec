/** Signals a container's process from outside, to simulate a crash or a hang. */
import { defaultName, stateFolder } from '../scripts/testing/cluster-folders.ts';
import { containerdSocket } from './node-config.ts';
import { run } from '../scripts/host/run.ts';

/**
 * Process of a container by its id as the API server shows it (`containerd://...`); undefined while
 * it does not run.
 */
export const processOf = async (containerId: string, name = defaultName): Promise<number | undefined> => {
  if (containerId.startsWith('process://')) return Number(containerId.slice('process://'.length));
  const id = containerId.replace(/^containerd:\/\//, '');
  const list = await run('ctr', [
    '--address',
    containerdSocket(stateFolder(name)),
    '--namespace',
    'k8s.io',
    'tasks',
    'list',
  ]);
  const row = list
    .split('\n')
    .map((line) => line.trim().split(/\s+/))
    .find(([task]) => task === id);
  return row && Number(row[1]);
};

/**
 * SIGKILL crashes the process, and SIGSTOP pauses it until SIGCONT. Throws if it is not running.
 */
export const signalContainer = async (
  containerId: string,
  signal: 'SIGKILL' | 'SIGSTOP' | 'SIGCONT',
  name = defaultName,
): Promise<void> => {
  const pid = await processOf(containerId, name);
  if (pid === undefined) throw new Error(`container ${containerId} does not run`);
  process.kill(pid, signal);
};
