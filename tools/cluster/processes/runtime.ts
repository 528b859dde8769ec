/** A cluster whose pods are processes. It needs no privilege, and any number can run at once. */
import {
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  unlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { transform } from 'esbuild';
import { applyStorageClass } from '../addons.ts';
import { runControlPlane } from '../control-plane.ts';
import { startDaemon } from '../daemon.ts';
import { freePorts } from '../ports.ts';
import { killAll, markedProcesses } from '../process-table.ts';
import { untilNodeReady, withApi, type ClusterRuntime } from '../runtime.ts';
import { controlPlaneComponents, ensureComponents } from '../tools/tools.ts';
import { writeImage } from './images.ts';
import { layoutOf, memoryLink, ownsMemory, POD_MARK, type NodeLayout } from './layout.ts';

export const PROCESS_NODE = 'process-node';

const prepareFolders = async (folder: string): Promise<NodeLayout> => {
  symlinkSync(mkdtempSync('/dev/shm/scs-'), memoryLink(folder));
  const layout = layoutOf(folder);
  mkdirSync(layout.network);
  // As TypeScript, it would make each pod load a compiler.
  const source = readFileSync(join(import.meta.dirname, 'pod-network.ts'), 'utf8');
  writeFileSync(layout.preload, (await transform(source, { loader: 'ts' })).code);
  return layout;
};

/** Returns the file that makes the API server reach nodes and pods through the node's tunnel. */
const writeEgressConfig = ({ folder, tunnel }: NodeLayout): string => {
  const connection = { proxyProtocol: 'HTTPConnect', transport: { uds: { udsName: tunnel } } };
  const config = {
    apiVersion: 'apiserver.k8s.io/v1beta1',
    kind: 'EgressSelectorConfiguration',
    egressSelections: [{ name: 'cluster', connection }],
  };
  const file = join(folder, 'egress.json');
  writeFileSync(file, JSON.stringify(config));
  return file;
};

export const processRuntime: ClusterRuntime = {
  nodePrograms: [PROCESS_NODE],
  install: () => ensureComponents(controlPlaneComponents),

  start: async ({ name, folder, kubeconfig }, tools, rate) => {
    const egressConfig = writeEgressConfig(await prepareFolders(folder));
    const [port = 0] = await freePorts(1);
    const layout = { folder, address: '127.0.0.1', port, nodes: true, egressConfig, context: `scs-${name}` };
    await runControlPlane(tools, layout, { dieWithParent: false, controllerManager: true, scheduler: true, rate });
    const args = [join(import.meta.dirname, 'main.ts'), folder];
    await startDaemon(folder, { name: PROCESS_NODE, command: process.execPath, args }, false);
    await withApi(kubeconfig, async (api) => {
      await applyStorageClass(api);
      await untilNodeReady(api, folder);
    });
  },

  load: async (folder, images) => {
    await Promise.all(images.map((image) => writeImage(folder, image)));
  },

  removeLeftovers: async (folder) => {
    await killAll(() => markedProcesses(POD_MARK, folder));
    rmSync(join(folder, 'images'), { recursive: true, force: true });
    if (!lstatSync(memoryLink(folder), { throwIfNoEntry: false })) return;
    const layout = layoutOf(folder);
    if (ownsMemory(layout)) rmSync(layout.memory, { recursive: true, force: true });
    unlinkSync(memoryLink(folder));
  },
};
