/** Measures the CPU time of a Task in a burst, from its creation to its settlement. */
import { existsSync, readFileSync } from 'node:fs';
import { loadavg } from 'node:os';
import { clusterTimeOf } from '../../../tools/bench/cluster-time.ts';
import { seconds } from '../../../tools/bench/figures.ts';
import { say } from '../../../tools/scripts/host/progress.ts';

export const BURST = 15;
const CGROUP_V1 = '/sys/fs/cgroup/cpuacct/kubepods/cpuacct.usage';
const CGROUP_V2 = '/sys/fs/cgroup/kubepods/cpu.stat';

/** Unlike /proc, the cgroup keeps the time of pods that have ended. */
const podsMs = (): number =>
  existsSync(CGROUP_V1)
    ? Number(readFileSync(CGROUP_V1, 'utf8')) / 1e6
    : Number(/usage_usec (\d+)/.exec(readFileSync(CGROUP_V2, 'utf8'))![1]) / 1e3;

/** Idle programs use CPU time too, so a burst costs more on a busy machine. */
export const msPerTask = async (burst: () => Promise<unknown>): Promise<number> => {
  const before = podsMs();
  const { ms, time } = await clusterTimeOf(burst);
  const pods = podsMs() - before;
  const perTask = (pods + time.get('API server and etcd')! + time.get('the rest of Kubernetes')!) / BURST;
  const parts = [...time].map(([program, own]) => `${program} ${Math.round(own / BURST)} ms`);
  say(`${BURST} Tasks took ${seconds(ms)}, at a load of ${loadavg()[0]!.toFixed(1)}.`);
  say(`Each took ${Math.round(perTask)} ms of CPU time: ${parts.join(', ')}.`);
  return perTask;
};
