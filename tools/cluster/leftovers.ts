/** Removes what containers leave on a machine, without asking containerd: it may be long dead. */
import { existsSync, lstatSync, readdirSync, readFileSync, readlinkSync, rmdirSync, rmSync, unlinkSync } from 'node:fs';
import { join } from 'node:path';
import { cgroupOf, containerdSocket } from './node-config.ts';
import { allPids, hasCode, killAll, parentOf, readProc } from './process-table.ts';
import { tryRun } from '../scripts/host/run.ts';

const isShimOf = (socket: string, pid: number): boolean => {
  const words = readProc(pid, 'cmdline').split('\0');
  const [program = ''] = words;
  return program.includes('containerd-shim') && words.includes(socket);
};

/** The shims that serve our containerd, and all that runs under them. */
export const containerProcesses = (folder: string): number[] => {
  const pids = allPids();
  const socket = containerdSocket(folder);
  const descendants = new Set(pids.filter((pid) => isShimOf(socket, pid)));
  const parents = new Map(pids.map((pid) => [pid, parentOf(pid)]));
  // Add children until the set stops growing.
  let sizeBefore: number;
  do {
    sizeBefore = descendants.size;
    for (const [pid, parent] of parents) if (descendants.has(parent)) descendants.add(pid);
  } while (descendants.size > sizeBefore);
  return [...descendants];
};

/** The mount point is a line's fifth field. It has octal escapes, such as \040 for a space. */
const mountPointOf = (line: string): string => {
  const escaped = line.split(' ')[4] ?? '';
  return escaped.replace(/\\(\d{3})/g, (_, octal: string) => String.fromCharCode(Number.parseInt(octal, 8)));
};

/** Mount points at or below a folder, from the text of /proc/self/mountinfo, innermost first. */
export const mountsBelow = (mountinfo: string, folder: string): string[] =>
  mountinfo
    .split('\n')
    .map(mountPointOf)
    .filter((point) => point === folder || point.startsWith(`${folder}/`))
    .toReversed();

const unmountAll = async (folder: string): Promise<void> => {
  for (const point of mountsBelow(readFileSync('/proc/self/mountinfo', 'utf8'), folder))
    await tryRun('umount', ['--lazy', point]);
};

/** Sockets of shims lie outside of containerd's folders; each bundle says where. */
const shimSockets = (folder: string): string[] => {
  const tasks = join(folder, 'containerd', 'state', 'io.containerd.runtime.v2.task', 'k8s.io');
  if (!existsSync(tasks)) return [];
  return readdirSync(tasks)
    .map((task) => join(tasks, task, 'address'))
    .filter((file) => existsSync(file))
    .map((file) =>
      readFileSync(file, 'utf8')
        .trim()
        .replace(/^unix:\/\//, ''),
    )
    .filter((path) => path.startsWith('/run/containerd/s/'));
};

/** Lists where a cgroup hierarchy may be: the root itself (v2), and then its entries (v1). */
export const cgroupRoots = (): string[] => {
  const root = '/sys/fs/cgroup';
  return existsSync(root) ? [root, ...readdirSync(root).map((name) => join(root, name))] : [];
};

/** Removes the kubelet's cgroups, innermost first; they can go once their processes have. */
const removeCgroup = (folder: string): void => {
  if (!existsSync(folder) || !lstatSync(folder).isDirectory()) return;
  for (const item of readdirSync(folder, { withFileTypes: true }))
    if (item.isDirectory()) removeCgroup(join(folder, item.name));
  try {
    rmdirSync(folder);
  } catch (error) {
    // Another kubelet's pods are still in it: not ours to remove.
    if (!hasCode(error, 'EBUSY', 'ENOTEMPTY')) throw error;
  }
};

/** Clusters share these folders, so another one may add or remove a file at any moment. */
const ignoringRaces = (work: () => void): void => {
  try {
    work();
  } catch (error) {
    if (!hasCode(error, 'ENOENT', 'ENOTEMPTY')) throw error;
  }
};

/** The kubelet links each log into /var/log/containers; those of our pods point into our folder. */
const removeLogLinks = (folder: string): void => {
  const links = '/var/log/containers';
  if (!existsSync(links)) return;
  for (const name of readdirSync(links)) {
    const link = join(links, name);
    ignoringRaces(() => {
      if (lstatSync(link).isSymbolicLink() && readlinkSync(link).startsWith(`${folder}/`)) unlinkSync(link);
    });
  }
  ignoringRaces(() => rmdirSync(links));
};

/** Removes the network plugins' cached results that name a network namespace in our folder. */
const removeNetworkResults = (folder: string): void => {
  const results = '/var/lib/cni/results';
  if (!existsSync(results)) return;
  for (const name of readdirSync(results)) {
    const file = join(results, name);
    ignoringRaces(() => {
      if (readFileSync(file, 'utf8').includes(`${folder}/`)) unlinkSync(file);
    });
  }
};

/**
 * Ends all containers of the cluster in `folder` and removes their mounts, namespaces, cgroups,
 * sockets and links.
 */
export const removeLeftovers = async (folder: string): Promise<void> => {
  const sockets = shimSockets(folder);
  await killAll(() => containerProcesses(folder));
  await unmountAll(folder);
  sockets.forEach((socket) => rmSync(socket, { force: true }));
  const nodeCgroup = cgroupOf(folder);
  // A node in the root cgroup owns only the kubelet's `kubepods` below it.
  const ownedCgroup = nodeCgroup === '/' ? 'kubepods' : nodeCgroup;
  for (const root of cgroupRoots()) removeCgroup(join(root, ownedCgroup));
  removeLogLinks(folder);
  removeNetworkResults(folder);
};
