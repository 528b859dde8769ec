import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { defaultName, stateFolder } from '../scripts/testing/cluster-folders.ts';
import { applyAddons } from './addons.ts';
import { type Api, apiOf, until } from './api.ts';
import { nodeAddress, type Rate, usualRate } from './components.ts';
import { runControlPlane, stopControlPlane, writeSchedulerFiles } from './control-plane.ts';
import { isAlive, type DaemonSpec, recordedProcesses, startDaemon, stopProcess } from './daemon.ts';
import { ensureSystemPrograms } from './tools/debian.ts';
import { packImages, type UnpackedImage } from '../images/oci/build-image.ts';
import { readAccess } from './pki/kubeconfig.ts';
import { removeLeftovers } from './leftovers.ts';
import { importImages } from './load.ts';
import { withLock } from '../scripts/host/lock.ts';
import { interfaceExists, makeNetwork, removeNetwork } from './network.ts';
import { firstNode, schedulerFlags } from './node-config.ts';
import {
  containerdProgram,
  containerdReady,
  exitReasonOf,
  nodePrograms,
  prepareNode,
  startContainerd,
  startKubelet,
  writeNodeFiles,
} from './node.ts';
import { hasCondition } from './objects.ts';
import { currentNetwork } from './own-network.ts';
import { freePorts } from './ports.ts';
import { say, step } from '../scripts/host/progress.ts';
import { components, ensureComponents, ensureCoredns, type Tools } from './tools/tools.ts';

const port = 6443;
const server = `https://${nodeAddress}:${port}`;
const readyMs = 300_000;

export type UpOptions = { name?: string; rate?: Rate };

/** A running full cluster. */
export type Cluster = { name: string; folder: string; kubeconfig: string; server: string };

const clusterOf = (name: string): Cluster => ({
  name,
  folder: stateFolder(name),
  kubeconfig: join(stateFolder(name), 'kubeconfig'),
  server,
});

/**
 * Programs of a full cluster in the order of their start; they are stopped in the reverse order.
 */
const startOrder = [
  'etcd',
  'kube-apiserver',
  'kube-controller-manager',
  'containerd',
  'kubelet',
  'kube-proxy',
  'kube-scheduler',
  'volumes',
] as const;

/** Whether every program of the cluster runs. */
export const isRunning = (name: string): boolean => {
  const alive = new Set(
    recordedProcesses(stateFolder(name))
      .filter(isAlive)
      .map((record) => record.name),
  );
  return startOrder.every((program) => alive.has(program));
};

/** The state of each program: running, or stopped. */
export const programStates = (name: string): { program: string; running: boolean; pid?: number }[] => {
  const records = new Map(recordedProcesses(stateFolder(name)).map((record) => [record.name, record]));
  return startOrder.map((program) => {
    const record = records.get(program);
    return record !== undefined && isAlive(record)
      ? { program, running: true, pid: record.pid }
      : { program, running: false };
  });
};

/**
 * Starts a cluster with one node, or finds it running. One full cluster fits in a network
 * namespace: it owns the address 10.244.0.1. Installs and builds what is missing first. The
 * programs outlive the caller; `down` ends them.
 */
export const up = async ({ name = defaultName, rate = usualRate }: UpOptions = {}): Promise<Cluster> => {
  if (process.getuid?.() !== 0)
    throw new Error('the full cluster needs root: it makes interfaces, mounts and control groups');
  const cluster = clusterOf(name);
  return withLock(`${cluster.folder}.lock`, async () => {
    if (isRunning(name)) {
      say(`cluster "${name}" is running already (${cluster.folder})`);
      return cluster;
    }
    const [tools] = await Promise.all([ensureComponents(components), ensureSystemPrograms()]);
    const coredns = await ensureCoredns();
    await takeDown(cluster.folder);
    if (await interfaceExists())
      throw new Error('another full cluster owns the interface scs0: stop it first (down --name ...)');
    try {
      await step(`starting Kubernetes (etcd, control plane, containerd, one node, CoreDNS) in ${cluster.folder}`, () =>
        bringUp(cluster, tools, coredns, rate),
      );
    } catch (error) {
      await takeDown(cluster.folder);
      throw error;
    }
    return cluster;
  });
};

const bringUp = async (cluster: Cluster, tools: Tools, coredns: string, rate: Rate): Promise<void> => {
  const { folder } = cluster;
  const paths = await prepareNode(firstNode, folder, join(folder, 'pki'));
  const forwardingBefore = await makeNetwork();
  writeFileSync(join(folder, 'cluster.json'), JSON.stringify({ forwardingBefore, network: currentNetwork() }));
  const [etcdPort = 0, peerPort = 0] = await freePorts(2);
  const layout = {
    folder,
    address: nodeAddress,
    port,
    etcdPort,
    peerPort,
    nodes: true,
    context: `scs-${cluster.name}`,
  };
  const [pki] = await Promise.all([
    runControlPlane(tools, layout, { dieWithParent: false, controllerManager: true, rate }),
    startContainerd(paths, coredns),
  ]);
  writeNodeFiles(paths, pki, server);
  writeSchedulerFiles(folder, pki, firstNode.name, server, rate);
  for (const program of firstNodePrograms(folder, tools)) await startDaemon(folder, program, false);
  const api = apiOf(readAccess(cluster.kubeconfig));
  try {
    await applyAddons(api);
    await nodeAndDnsReady(api, folder);
  } finally {
    api.close();
  }
};

const firstNodePrograms = (folder: string, tools: Tools): DaemonSpec[] => [
  ...nodePrograms(folder, firstNode, tools),
  { name: 'kube-scheduler', command: tools.path('kube-scheduler'), args: schedulerFlags(folder) },
  {
    name: 'volumes',
    command: process.execPath,
    args: [join(import.meta.dirname, 'volumes-daemon.ts'), join(folder, 'kubeconfig'), folder],
  },
];

const nodeAndDnsReady = async (api: Api, folder: string): Promise<void> => {
  const failed = (): string | undefined =>
    recordedProcesses(folder)
      .map((record) => exitReasonOf(folder, record))
      .find((reason) => reason !== undefined);
  const holds = async (path: string, condition: string): Promise<true | undefined> =>
    hasCondition(await api.get(path), condition) ? true : undefined;
  const wait = { timeoutMs: readyMs, everyMs: 200, failed };
  await until('node ready', () => holds(`/api/v1/nodes/${firstNode.name}`, 'Ready'), wait);
  await until(
    'DNS available',
    () => holds('/apis/apps/v1/namespaces/kube-system/deployments/coredns', 'Available'),
    wait,
  );
};

/** Stops one program of the node, as a crash or a reboot would: `startProgram` brings it back. */
export const stopProgram = async (name: string, program: string): Promise<void> => {
  const record = recordedProcesses(stateFolder(name)).find((found) => found.name === program);
  if (record === undefined) throw new Error(`${program} is not recorded in cluster "${name}"`);
  await stopProcess(stateFolder(name), record, 5_000);
};

/**
 * Starts a program of the node again after `stopProgram`: kubelet, kube-proxy, kube-scheduler,
 * volumes or containerd.
 */
export const startProgram = async (name: string, program: string): Promise<void> => {
  const folder = stateFolder(name);
  const tools = await ensureComponents(components);
  const spec = [...firstNodePrograms(folder, tools), containerdProgram(folder)].find(
    (candidate) => candidate.name === program,
  );
  if (spec === undefined) throw new Error(`${program} is no program of the node`);
  if (program === 'kubelet') return startKubelet(folder, spec);
  const record = await startDaemon(folder, spec, false);
  if (program === 'containerd') await containerdReady(folder, record);
};

/** Puts images into a running cluster. */
export const loadImages = async (images: readonly UnpackedImage[], name = defaultName): Promise<void> => {
  await importImages(stateFolder(name), await packImages(images));
};

/**
 * Stops a cluster and removes its processes, mounts, interfaces, rules and control groups; with
 * `purge` its folder too. Quiet where nothing runs.
 */
export const down = async ({
  name = defaultName,
  purge = false,
}: { name?: string; purge?: boolean } = {}): Promise<void> => {
  const { folder } = clusterOf(name);
  await withLock(`${folder}.lock`, async () => {
    await takeDown(folder);
    if (purge) rmSync(folder, { recursive: true, force: true });
  });
  if (purge) rmSync(`${folder}.lock`, { force: true });
};

/** The content of `cluster.json`. */
type NetworkFacts = { forwardingBefore?: string; network?: string };

const takeDown = async (folder: string): Promise<void> => {
  if (!existsSync(folder)) return;
  const records = recordedProcesses(folder);
  const stoppedLast = ['kube-apiserver', 'etcd'];
  for (const name of [...startOrder].toReversed().filter((program) => !stoppedLast.includes(program))) {
    const record = records.find((candidate) => candidate.name === name);
    if (record !== undefined) await stopProcess(folder, record, 5_000);
  }
  await stopControlPlane(folder);
  await removeLeftovers(folder);
  const factsFile = join(folder, 'cluster.json');
  if (!existsSync(factsFile)) return;
  const { forwardingBefore, network = currentNetwork() } = JSON.parse(readFileSync(factsFile, 'utf8')) as NetworkFacts;
  // Remove the network only from the namespace that made it. Another namespace ends with its
  // processes, and the interface in this one then belongs to another cluster.
  if (network === currentNetwork()) await removeNetwork(forwardingBefore);
  rmSync(factsFile);
};
