/** Finds a site's pods, and their processes on this machine. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import type { Party } from './party.ts';

export const VAULTS_SLICE = 'scs-slice,app.kubernetes.io/component!=aggregator';

interface Pod {
  readonly metadata: { readonly uid: string };
  readonly status: {
    readonly podIP: string;
    readonly containerStatuses: readonly { readonly name: string; readonly containerID: string }[];
  };
}

/** `labels` is the value of the label `app.kubernetes.io/name`, and may go on with more labels. */
const runningPods = async (party: Party, namespace: string, labels: string): Promise<Pod[]> => {
  const chosen = `-n ${namespace} -l app.kubernetes.io/name=${labels} --field-selector status.phase=Running`;
  return (await party.json<{ items: Pod[] }>(`kubectl get pods ${chosen} -o json`)).items;
};

export const podOf = async (party: Party, namespace: string, labels: string): Promise<Pod> => {
  const [pod] = await runningPods(party, namespace, labels);
  assert.ok(pod, `no pod ${labels} runs in ${namespace}`);
  return pod;
};

/** Returns the processes that have `part` in the path of their cgroup. */
const processesInCgroup = (part: string): number[] => {
  const isInCgroup = (pid: string): boolean => {
    try {
      return readFileSync(`/proc/${pid}/cgroup`, 'utf8').includes(part);
    } catch {
      return false; // no process, or it has ended
    }
  };
  return readdirSync('/proc').filter(isInCgroup).map(Number);
};

export const processIn = ({ metadata }: Pod): number => {
  const [pid] = processesInCgroup(`/pod${metadata.uid}/`);
  assert.ok(pid, `the pod ${metadata.uid} has no process`);
  return pid;
};

/**
 * Pauses the executors of a namespace's warm pods, until the result is disposed of. Their sidecars
 * still attest, but no slice computes its output.
 */
export const pauseExecutors = async (party: Party, namespace: string): Promise<Disposable> => {
  const executors = (await runningPods(party, namespace, VAULTS_SLICE))
    .flatMap(({ status }) => status.containerStatuses)
    .filter(({ name }) => name === 'executor');
  const pids = executors.flatMap(({ containerID }) => processesInCgroup(containerID.replace('containerd://', '/')));
  assert.ok(pids.length > 0, `no executor runs in ${namespace}`);
  for (const pid of pids) process.kill(pid, 'SIGSTOP');
  return {
    [Symbol.dispose]: () => {
      for (const pid of pids) process.kill(pid, 'SIGCONT');
    },
  };
};
