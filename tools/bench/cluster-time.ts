/**
 * The CPU time of the embedded cluster by program, from /proc. Other work on the machine is
 * not counted. A pod that ends between two readings is missing from the second.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { defaultName, stateFolder } from '../scripts/testing/cluster-folders.ts';
import { recordedProcesses } from '../cluster/daemon.ts';
import { statOf } from './processes.ts';

export const PROGRAMS = [
  'signer',
  'masters',
  'Vaults',
  'enclaves',
  'agents',
  'devnet',
  'API server and etcd',
  'the rest of Kubernetes',
] as const;
type Program = (typeof PROGRAMS)[number];
/** Milliseconds by program. */
export type ClusterTime = ReadonlyMap<Program, number>;

const POD_NAMES: readonly (readonly [RegExp, Program])[] = [
  [/^scs-signer/, 'signer'],
  [/^scs-master/, 'masters'],
  [/^vault-/, 'Vaults'],
  [/^scs-agent/, 'agents'],
  [/^scs-devnet/, 'devnet'],
  [/-warm-|-[0-9a-f]{8}-/, 'enclaves'],
];

/** Returns an empty text if the process has ended or has no such file. */
const fileOf = (pid: number, name: string): string => {
  try {
    return readFileSync(`/proc/${pid}/${name}`, 'utf8');
  } catch {
    return '';
  }
};

const programOf = (pid: number, folder: string, daemons: ReadonlyMap<number, string>): Program | undefined => {
  const daemon = daemons.get(pid);
  if (daemon === 'etcd' || daemon === 'kube-apiserver') return 'API server and etcd';
  if (
    daemon !== undefined ||
    (/^[^\0]*containerd-shim/.test(fileOf(pid, 'cmdline')) && fileOf(pid, 'cmdline').includes(folder))
  )
    return 'the rest of Kubernetes';
  if (!fileOf(pid, 'cgroup').includes('/kubepods/')) return undefined;
  const pod = fileOf(pid, 'root/etc/hostname');
  return POD_NAMES.find(([name]) => name.test(pod))?.[1] ?? 'the rest of Kubernetes';
};

const reading = (): ClusterTime => {
  const folder = stateFolder(defaultName);
  const daemons = new Map(recordedProcesses(folder).map(({ pid, name }) => [pid, name]));
  const time = new Map<Program, number>();
  for (const pid of readdirSync('/proc').map(Number).filter(Number.isInteger)) {
    const program = programOf(pid, folder, daemons);
    const stat = fileOf(pid, 'stat');
    if (!program || stat === '') continue;
    const { ownMs, childrenMs } = statOf(stat);
    time.set(program, (time.get(program) ?? 0) + ownMs + childrenMs);
  }
  return time;
};

/** Returns the elapsed milliseconds of `work`, and the cluster's CPU time meanwhile. */
export const clusterTimeOf = async (work: () => Promise<unknown>): Promise<{ ms: number; time: ClusterTime }> => {
  const before = reading();
  const start = Date.now();
  await work();
  const ms = Date.now() - start;
  return { ms, time: new Map([...reading()].map(([program, after]) => [program, after - (before.get(program) ?? 0)])) };
};
