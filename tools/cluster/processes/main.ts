/**
 * The process node: a Kubernetes node that runs each container as a process of this user. It
 * isolates nothing. Its argument is the cluster's folder.
 */
import { availableParallelism, totalmem } from 'node:os';
import { join } from 'node:path';
import { setInterval } from 'node:timers/promises';
import type { V1EndpointSlice, V1Pod, V1Service } from '@kubernetes/client-node';
import { apiOf } from '../api.ts';
import { hasKata, SERVER_CAPACITY } from '../kata/host.ts';
import { firstNode } from '../node-config.ts';
import { issue } from '../pki/certificates.ts';
import { readAccess } from '../pki/kubeconfig.ts';
import { ensurePki } from '../pki/pki.ts';
import { kill, markedProcesses } from '../process-table.ts';
import { runVolumeProvisioner } from '../volumes.ts';
import { serveKubeletApi, serveTunnel } from './kubelet-api.ts';
import { KUBELET_PORT, layoutOf, NODE_ADDRESS, ownsMemory, POD_MARK } from './layout.ts';
import { PodWorker, STRATEGIC_MERGE } from './pod-worker.ts';
import type { Pod } from './pod.ts';
import type { NodeContext } from './sandbox.ts';
import { serviceLinks, writeLinks } from './services.ts';
import { Watched } from './watched.ts';

const HEARTBEAT_MS = 10_000;
const NODE_PATH = `/api/v1/nodes/${firstNode.name}`;

const folder = process.argv[2]!;
const access = readAccess(join(folder, 'kubeconfig'));
const api = apiOf(access);
const node: NodeContext = { ...layoutOf(folder), api, access, secrets: new Watched(), configMaps: new Watched() };
const pods = new Watched<V1Pod>();
const services = new Watched<V1Service>();
const endpointSlices = new Watched<V1EndpointSlice>();
const workersByUid = new Map<string | undefined, PodWorker>();
let addressesUsed = 0;

/** An address is only a part of a socket's name. No packet ever has it. */
const nextAddress = (): string => {
  addressesUsed += 1;
  return `10.244.${addressesUsed >> 8}.${addressesUsed & 0xff}`;
};

const exitIfMemoryIsLost = (): void => {
  if (ownsMemory(node)) return;
  console.error(`${node.memory} was removed, and the pods' sockets with it. Start the cluster again.`);
  process.exit(1);
};

const reconcilePods = (): void => {
  exitIfMemoryIsLost();
  const objects = new Map(pods.all().map((object) => [object.metadata?.uid, object]));
  for (const [uid, object] of objects)
    if (!workersByUid.has(uid)) workersByUid.set(uid, new PodWorker(node, object, nextAddress()));
  for (const [uid, worker] of workersByUid) {
    worker.observe(objects.get(uid));
    if (!objects.has(uid)) workersByUid.delete(uid);
  }
};

const reconcileServices = (): void => writeLinks(node.network, serviceLinks(services.all(), endpointSlices.all()));
const refreshVolumes = (): void => workersByUid.forEach(({ pod }) => pod?.sandbox.refreshVolumes());
const findPod = (namespace: string, name: string): Pod | undefined =>
  workersByUid.get(pods.get(namespace, name)?.metadata?.uid)?.pod;

const reportNode = async (): Promise<void> => {
  const machine = { cpu: String(availableParallelism()), memory: String(totalmem()) };
  const capacity = { ...(hasKata(node) ? SERVER_CAPACITY : machine), pods: '200' };
  const message = 'Pods run as processes, and nothing isolates them.';
  const status = {
    capacity,
    allocatable: capacity,
    addresses: [{ type: 'InternalIP', address: NODE_ADDRESS }],
    daemonEndpoints: { kubeletEndpoint: { Port: KUBELET_PORT } },
    nodeInfo: {
      operatingSystem: 'linux',
      architecture: 'amd64',
      containerRuntimeVersion: `process://${process.version}`,
    },
    conditions: [{ type: 'Ready', status: 'True', reason: 'NodeReady', message, lastHeartbeatTime: new Date() }],
  };
  const answer = await api.send('PATCH', `${NODE_PATH}/status`, { status }, STRATEGIC_MERGE);
  if (answer.status !== 200) throw new Error(answer.body);
};

const sendHeartbeats = async (): Promise<void> => {
  for await (const _ of setInterval(HEARTBEAT_MS)) {
    exitIfMemoryIsLost();
    await reportNode().catch(console.error);
    for (const object of pods.all()) workersByUid.get(object.metadata?.uid)?.repairStatus(object);
  }
};

// Pods inherit the mask, so even a file outside their folders is private.
process.umask(0o077);
process.on('exit', () => markedProcesses(POD_MARK, folder).forEach(kill));
const { authority } = ensurePki(folder, []);
await serveKubeletApi(node, issue(authority, { user: firstNode.name }, [NODE_ADDRESS]), authority.certificate, findPod);
await serveTunnel(node);
const labels = { 'kubernetes.io/hostname': firstNode.name, 'kubernetes.io/os': 'linux', 'kubernetes.io/arch': 'amd64' };
await api.apply(NODE_PATH, { apiVersion: 'v1', kind: 'Node', metadata: { name: firstNode.name, labels } });
await reportNode();
await Promise.all([
  pods.follow(api, '/api/v1/pods', reconcilePods, `fieldSelector=spec.nodeName=${firstNode.name}`),
  services.follow(api, '/api/v1/services', reconcileServices),
  endpointSlices.follow(api, '/apis/discovery.k8s.io/v1/endpointslices', reconcileServices),
  // Helm's records of its releases are large, and no pod mounts them.
  node.secrets.follow(api, '/api/v1/secrets', refreshVolumes, 'labelSelector=owner!=helm'),
  node.configMaps.follow(api, '/api/v1/configmaps', refreshVolumes),
  runVolumeProvisioner(api, folder, new AbortController().signal),
  sendHeartbeats(),
]);
