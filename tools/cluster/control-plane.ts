/**
 * Runs a Kubernetes control plane as processes of this machine. `runControlPlane` starts the
 * programs in a given folder. `startControlPlane` wraps it for tests, with a temporary folder, free
 * ports, and a clean-up when the test's process exits.
 */
import { mkdirSync, mkdtempSync, readdirSync, rmdirSync, rmSync, writeFileSync, existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { checkedName, controlPlanesFolder } from '../scripts/testing/cluster-folders.ts';
import { type Api, apiOf, until } from './api.ts';
import { apiserverFlags, controllerManagerFlags, ETCD_FLAGS, nodeAddress, type Rate, usualRate } from './components.ts';
import {
  firstExitReason,
  identify,
  isAlive,
  logTail,
  type DaemonSpec,
  type ProcessRecord,
  readRecord,
  recordedProcesses,
  signalProcess,
  specOf,
  startDaemon,
  stopProcess,
} from './daemon.ts';
import { kubeconfigText, readAccess } from './pki/kubeconfig.ts';
import { schedulerConfig, schedulerFlags } from './node-config.ts';
import { ensurePki, type Pki, writeKubeconfig } from './pki/pki.ts';
import { freePorts } from './ports.ts';
import { controlPlaneComponents, ensureComponents, type Tools } from './tools/tools.ts';
import { runsOldest } from './tools/version.ts';

export type ControlPlaneOptions = {
  /** Labels logs and folders. It need not be unique. */
  name: string;
  /**
   * Also run kube-controller-manager (service accounts, garbage collection, namespaces, Jobs).
   * Without it, the API server admits pods that have no service account.
   */
  controllerManager?: boolean;
  /** Also run kube-scheduler, for fake nodes (kwok). */
  scheduler?: boolean;
  /** Requests per second of controllers and scheduler. */
  rate?: Rate;
  /** The longest life of a requested token, which managed clusters limit. */
  maxTokenHours?: number;
};

export type ControlPlane = {
  /** Path of an administrator's kubeconfig. */
  kubeconfig: string;
  /** https://127.0.0.1:port */
  server: string;
  /** Path of the certificate authority (PEM). */
  caFile: string;
  /** Administrator's bearer token. */
  token: string;
  /** Folder with `logs/`. */
  folder: string;
  /** Writes a kubeconfig for another user and returns its path. */
  user(name: string, groups?: readonly string[]): string;
  /**
   * Restarts kube-controller-manager. The garbage collector looks for new kinds at its start, and
   * then only every 30 s.
   */
  restartControllers(): Promise<void>;
  /** Stops everything and removes the folder. */
  stop(): Promise<void>;
};

const READY_TIMEOUT_MS = 180_000;
const MAX_START_TRIES = 3;
/** The address of the Service `kubernetes`, at which pods reach the API server. */
const API_SERVICE_ADDRESS = '10.96.0.1';

/**
 * Starts etcd, and kube-apiserver on a free loopback port, for integration tests. Several can run
 * at once, even next to a full cluster, and they exit with the calling process. Throws with the end
 * of the failing program's log.
 */
export const startControlPlane = async (options: ControlPlaneOptions): Promise<ControlPlane> => {
  checkedName(options.name);
  const tools = await ensureComponents(controlPlaneComponents);
  removeAbandonedFolders();
  for (let tries = 1; ; tries += 1) {
    try {
      return await startOnce(tools, options);
    } catch (error) {
      // Another process may have taken a port between the check and the program's start.
      const isPortTaken = error instanceof Error && error.message.includes('address already in use');
      if (!isPortTaken || tries === MAX_START_TRIES) throw error;
    }
  }
};

/** Makes a temporary folder, and records this process as its owner. */
const makeOwnedFolder = (name: string): string => {
  mkdirSync(controlPlanesFolder(), { recursive: true, mode: 0o700 });
  const folder = mkdtempSync(join(controlPlanesFolder(), `${name}-`));
  writeFileSync(join(folder, 'owner.json'), JSON.stringify(identify('owner', process.pid)));
  return folder;
};

const killPrograms = (folder: string): void => {
  for (const record of recordedProcesses(folder)) signalProcess(record, 'SIGKILL');
};

const startOnce = async (tools: Tools, options: ControlPlaneOptions): Promise<ControlPlane> => {
  const folder = makeOwnedFolder(options.name);
  const onExit = (): void => killPrograms(folder);
  process.once('exit', onExit);
  const stop = async (): Promise<void> => {
    // No state is kept, so no graceful shutdown is needed.
    await stopControlPlane(folder, 0);
    rmSync(folder, { recursive: true, force: true });
    process.off('exit', onExit);
  };
  try {
    const [port = 0] = await freePorts(1);
    const layout = { folder, address: '127.0.0.1', port, nodes: false, context: options.name };
    const pki = await runControlPlane(tools, layout, { dieWithParent: true, ...options });
    return {
      kubeconfig: join(folder, 'kubeconfig'),
      server: serverOf(layout),
      caFile: join(pki.folder, 'ca.crt'),
      token: pki.token,
      folder,
      user: (name, groups = []) => writeUserKubeconfig(layout, pki, name, groups),
      restartControllers: () => restartControllerManager(tools, layout, pki, options.rate ?? usualRate),
      stop,
    };
  } catch (error) {
    await stop();
    throw error;
  }
};

const writeUserKubeconfig = (layout: ControlPlaneLayout, pki: Pki, user: string, groups: readonly string[]): string => {
  mkdirSync(join(layout.folder, 'users'), { recursive: true });
  const file = join(layout.folder, 'users', `${encodeURIComponent(user)}.kubeconfig`);
  return writeKubeconfig(pki, file, layout.context, serverOf(layout), { user, groups });
};

const restartControllerManager = async (
  tools: Tools,
  layout: ControlPlaneLayout,
  pki: Pki,
  rate: Rate,
): Promise<void> => {
  const { folder } = layout;
  for (const record of recordedProcesses(folder))
    if (record.name === 'kube-controller-manager') await stopProcess(folder, record, 0);
  await startDaemon(folder, prepareControllerManager(tools, layout, pki, rate), true);
};

/** Kills the API server, runs `meanwhile`, and starts it again on the same etcd. */
export const restartApiServer = async (folder: string, meanwhile?: () => Promise<unknown>): Promise<void> => {
  const running = recordedProcesses(folder).find((record) => record.name === 'kube-apiserver' && isAlive(record));
  if (running === undefined) throw new Error(`no API server runs in ${folder}`);
  const program = specOf(running);
  await stopProcess(folder, running, 0);
  try {
    await meanwhile?.();
  } finally {
    const started = await startDaemon(folder, program, false);
    const api = apiOf(readAccess(join(folder, 'kubeconfig')));
    await apiServerReady(api, () => firstExitReason(folder, [started])).finally(() => api.close());
  }
};

/** A control plane's folder and address. Only its owner may enter the folder, which guards etcd. */
export type ControlPlaneLayout = {
  folder: string;
  address: string;
  port: number;
  nodes: boolean;
  egressConfig?: string;
  context: string;
};

const serverOf = ({ address, port }: ControlPlaneLayout): string => `https://${address}:${port}`;

export type RunControlPlane = Omit<ControlPlaneOptions, 'name'> & { dieWithParent: boolean };

/**
 * Starts the programs and waits until the API server is ready; `folder/kubeconfig` is then the
 * administrator's.
 */
export const runControlPlane = async (
  tools: Tools,
  layout: ControlPlaneLayout,
  options: RunControlPlane,
): Promise<Pki> => {
  const { folder, context } = layout;
  const { rate = usualRate, dieWithParent } = options;
  const pki = ensurePki(folder, ['127.0.0.1', API_SERVICE_ADDRESS, nodeAddress]);
  const server = serverOf(layout);
  const adminAccess = { server, authority: pki.authority.certificate, credential: { token: pki.token } };
  writeFileSync(join(folder, 'kubeconfig'), kubeconfigText(context, 'admin', adminAccess), { mode: 0o600 });

  const start = (program: DaemonSpec): Promise<ProcessRecord> => startDaemon(folder, program, dieWithParent);
  const etcd = await start({ name: 'etcd', command: tools.path('etcd'), args: ETCD_FLAGS });
  const apiServer = await start(apiServerProgram(tools, layout, pki, options));
  const api = apiOf(adminAccess);
  try {
    await apiServerReady(api, () => firstExitReason(folder, [etcd, apiServer]));
    if (options.controllerManager === true) {
      const controllerManager = await start(prepareControllerManager(tools, layout, pki, rate));
      await controllersReady(layout, controllerManager, api);
    }
    if (options.scheduler === true) {
      writeSchedulerFiles(folder, pki, context, server, rate);
      await start({ name: 'kube-scheduler', command: tools.path('kube-scheduler'), args: schedulerFlags(folder) });
    }
  } finally {
    api.close();
  }
  return pki;
};

const apiServerProgram = (
  tools: Tools,
  layout: ControlPlaneLayout,
  pki: Pki,
  options: RunControlPlane,
): DaemonSpec => ({
  name: 'kube-apiserver',
  command: tools.path('kube-apiserver'),
  args: apiserverFlags({
    address: layout.address,
    port: layout.port,
    egressConfig: layout.egressConfig,
    pki: pki.folder,
    nodes: layout.nodes,
    serviceAccounts: options.controllerManager === true,
    isOldest: runsOldest(),
    maxTokenHours: options.maxTokenHours,
  }),
});

/** Identity and configuration of a scheduler, in the files that `schedulerFlags` names. */
export const writeSchedulerFiles = (folder: string, pki: Pki, context: string, server: string, rate: Rate): void => {
  writeKubeconfig(pki, join(folder, 'scheduler.kubeconfig'), context, server, { user: 'system:kube-scheduler' });
  writeFileSync(join(folder, 'scheduler.yaml'), schedulerConfig(folder, rate));
};

const apiServerReady = async (api: Api, exitReason: () => string | undefined): Promise<void> => {
  const wait = { timeoutMs: READY_TIMEOUT_MS, failed: exitReason };
  await until(
    'API server ready',
    async () => ((await api.send('GET', '/readyz')).status === 200 ? true : undefined),
    wait,
  );
  await until('namespace default', () => api.get('/api/v1/namespaces/default'), wait);
};

/**
 * All controllers but the one that attaches volumes, which would poll ten times a second in vain.
 */
const CONTROLLERS = ['*', '-persistentvolume-attach-detach-controller'];

/** Writes kube-controller-manager's kubeconfig, and returns its command line. */
const prepareControllerManager = (tools: Tools, layout: ControlPlaneLayout, pki: Pki, rate: Rate): DaemonSpec => {
  const kubeconfig = join(layout.folder, 'controller-manager.kubeconfig');
  writeKubeconfig(pki, kubeconfig, layout.context, serverOf(layout), { user: 'system:kube-controller-manager' });
  return {
    name: 'kube-controller-manager',
    command: tools.path('kube-controller-manager'),
    args: controllerManagerFlags({ pki: pki.folder, kubeconfig, rate, controllers: CONTROLLERS }),
  };
};

const controllersReady = async (layout: ControlPlaneLayout, record: ProcessRecord, api: Api): Promise<void> => {
  const failed = (): string | undefined =>
    isAlive(record) ? undefined : `it ended:\n${logTail(layout.folder, record.name)}`;
  await until(
    'kube-controller-manager made the default service account',
    () => api.get('/api/v1/namespaces/default/serviceaccounts/default'),
    { timeoutMs: READY_TIMEOUT_MS, failed },
  );
};

const stopOrder = ['kwok', 'kube-scheduler', 'kube-controller-manager', 'kube-apiserver', 'etcd'];

/** Stops a control plane's programs, the last started first. Each is killed after `graceMs`. */
export const stopControlPlane = async (folder: string, graceMs = 1_000): Promise<void> => {
  const records = recordedProcesses(folder).filter(({ name }) => stopOrder.includes(name));
  records.sort((a, b) => stopOrder.indexOf(a.name) - stopOrder.indexOf(b.name));
  for (const record of records) await stopProcess(folder, record, graceMs);
};

/**
 * Removes the folders of control planes whose owner was killed. The kernel has already ended their
 * programs.
 */
const removeAbandonedFolders = (): void => {
  if (!existsSync(controlPlanesFolder())) return;
  for (const entry of readdirSync(controlPlanesFolder())) {
    const folder = join(controlPlanesFolder(), entry);
    const owner = join(folder, 'owner.json');
    if (!existsSync(owner) || isAlive(readRecord(owner))) continue;
    killPrograms(folder);
    rmSync(folder, { recursive: true, force: true });
  }
};

/**
 * Implements `down --purge --all`: removes the leftovers of killed tests, and then the empty parent
 * folders.
 */
export const purgeControlPlanes = (): void => {
  removeAbandonedFolders();
  for (const folder of [controlPlanesFolder(), dirname(controlPlanesFolder())]) {
    if (existsSync(folder) && readdirSync(folder).length === 0) rmdirSync(folder);
  }
};
