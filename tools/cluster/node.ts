/** The programs of one node: containerd, the kubelet and kube-proxy. */
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { tryRun } from '../scripts/host/run.ts';
import { until } from './api.ts';
import { firstExitReason, isAlive, startDaemon, type DaemonSpec, type ProcessRecord } from './daemon.ts';
import { cgroupRoots } from './leftovers.ts';
import { importImages } from './load.ts';
import {
  cgroupOf,
  containerdConfig,
  containerdSocket,
  kubeletConfig,
  kubeletFlags,
  kubeProxyConfig,
  networkConfig,
  type NodeIdentity,
  type NodePaths,
} from './node-config.ts';
import { writeKubeconfig, writeServingPair, type Pki } from './pki/pki.ts';
import { buildCorednsImage, buildPauseImage } from './system-images.ts';
import { pluginFolder } from './tools/debian.ts';
import type { Tools } from './tools/tools.ts';

/** Empties a node's folder but for its images, and makes its control group. */
export const prepareNode = async (node: NodeIdentity, folder: string, pki: string): Promise<NodePaths> => {
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  // etcd starts empty, so the old state of pods and containers is useless.
  for (const part of ['kubelet', 'cni', 'pod-logs', 'logs', 'pids', 'containerd/state'])
    rmSync(join(folder, part), { recursive: true, force: true });
  makeCgroup(cgroupOf(folder));
  return { node, folder, pki, plugins: pluginFolder(), snapshotter: await snapshotterFor(folder) };
};

/** cgroup v2 has one hierarchy, at the root. v1 has one for each controller, below the root. */
const makeCgroup = (cgroup: string): void => {
  const candidates = cgroupRoots();
  const [root] = candidates;
  const hierarchies = candidates.filter((candidate) => existsSync(join(candidate, 'cgroup.procs')));
  const isV2 = hierarchies[0] === root;
  const parents = isV2 ? hierarchies.slice(0, 1) : hierarchies;
  for (const parent of parents) mkdirSync(join(parent, cgroup), { recursive: true });

  if (cgroup === '/') return;
  if (isV2) delegateControllers(root!);
  else raiseCpuShares(cgroup);
};

/** With cgroup v2, the kubelet refuses a control group that lacks one of these controllers. */
const delegateControllers = (root: string): void => {
  const available = readFileSync(join(root, 'cgroup.controllers'), 'utf8').trim().split(' ');
  for (const controller of ['cpu', 'cpuset', 'memory', 'hugetlb', 'pids'])
    if (available.includes(controller)) writeFileSync(join(root, 'cgroup.subtree_control'), `+${controller}`);
};

/** The kubelet gives its own cgroup, `kubepods`, this weight for each core. */
const CPU_SHARES_PER_CORE = 1024;

/** With cgroup v1, all pods together would otherwise weigh as one process. */
const raiseCpuShares = (cgroup: string): void => {
  const sharesFile = join('/sys/fs/cgroup/cpu', cgroup, 'cpu.shares');
  if (existsSync(sharesFile)) writeFileSync(sharesFile, String(CPU_SHARES_PER_CORE * availableParallelism()));
};

/** Chooses overlayfs if a trial mount works in this folder, and otherwise plain copies. */
const snapshotterFor = async (folder: string): Promise<NodePaths['snapshotter']> => {
  const trial = join(folder, 'overlay-trial');
  const part = (name: string): string => join(trial, name);
  ['lower', 'upper', 'work', 'merged'].forEach((name) => mkdirSync(part(name), { recursive: true }));
  const options = `lowerdir=${part('lower')},upperdir=${part('upper')},workdir=${part('work')}`;
  const mounted = (await tryRun('mount', ['-t', 'overlay', 'overlay', '-o', options, part('merged')])).code === 0;
  if (mounted) await tryRun('umount', [part('merged')]);
  rmSync(trial, { recursive: true, force: true });
  return mounted ? 'overlayfs' : 'native';
};

export const containerdProgram = (folder: string): DaemonSpec => ({
  name: 'containerd',
  command: 'containerd',
  args: ['--config', join(folder, 'containerd.toml')],
});

export const startContainerd = async (paths: NodePaths, coredns: string): Promise<void> => {
  const { folder } = paths;
  mkdirSync(join(folder, 'cni', 'conf'), { recursive: true });
  mkdirSync(join(folder, 'containerd'), { recursive: true });
  writeFileSync(join(folder, 'containerd.toml'), containerdConfig(paths));
  writeFileSync(join(folder, 'cni', 'conf', '10-pods.conflist'), networkConfig(paths));
  const record = await startDaemon(folder, containerdProgram(folder), false);
  const buildingImages = Promise.all([buildPauseImage(), buildCorednsImage(coredns)]);
  const [images] = await Promise.all([buildingImages, containerdReady(folder, record)]);
  await importImages(folder, images);
};

export const containerdReady = (folder: string, record: ProcessRecord): Promise<true> => {
  const probe = async (): Promise<true | undefined> => {
    const { code } = await tryRun('ctr', ['--address', containerdSocket(folder), 'version']);
    return code === 0 ? true : undefined;
  };
  return until('containerd ready', probe, { timeoutMs: 120_000, failed: () => firstExitReason(folder, [record]) });
};

const resolvConf = (): string =>
  existsSync('/run/systemd/resolve/resolv.conf') ? '/run/systemd/resolve/resolv.conf' : '/etc/resolv.conf';

export const writeNodeFiles = (paths: NodePaths, pki: Pki, server: string): void => {
  const { folder, node } = paths;
  const subject = { user: `system:node:${node.name}`, groups: ['system:nodes'] };
  writeServingPair(pki, node.name, subject, [node.address]);
  writeKubeconfig(pki, join(folder, 'kubelet.kubeconfig'), node.name, server, subject);
  writeKubeconfig(pki, join(folder, 'kube-proxy.kubeconfig'), node.name, server, { user: 'system:kube-proxy' });
  writeFileSync(join(folder, 'kubelet.yaml'), kubeletConfig(paths, resolvConf()));
  writeFileSync(join(folder, 'kube-proxy.yaml'), kubeProxyConfig(paths));
};

export const nodePrograms = (folder: string, node: NodeIdentity, tools: Tools): DaemonSpec[] => [
  { name: 'kubelet', command: tools.path('kubelet'), args: kubeletFlags(folder, node) },
  { name: 'kube-proxy', command: tools.path('kube-proxy'), args: [`--config=${folder}/kube-proxy.yaml`] },
];

const KUBELET_HEALTH_URL = 'http://127.0.0.1:10248/healthz';
const MAX_KUBELET_STARTS = 10;

/**
 * Starts the kubelet, and restarts it if it exits because containerd's CRI service is not ready
 * yet.
 */
export const startKubelet = async (folder: string, program: DaemonSpec): Promise<void> => {
  for (let starts = 1; ; starts += 1) {
    const record = await startDaemon(folder, program, false);
    const outcome = await until('kubelet healthy', () => probeKubelet(record), { timeoutMs: 60_000, everyMs: 200 });
    if (outcome === 'healthy') return;
    if (starts === MAX_KUBELET_STARTS) throw new Error(firstExitReason(folder, [record]));
  }
};

/** Returns undefined while the kubelet is still starting. */
const probeKubelet = async (record: ProcessRecord): Promise<'healthy' | 'ended' | undefined> => {
  if (!isAlive(record)) return 'ended';
  try {
    const response = await fetch(KUBELET_HEALTH_URL, { signal: AbortSignal.timeout(2_000) });
    return response.ok ? 'healthy' : undefined;
  } catch {
    return undefined; // not listening yet
  }
};
