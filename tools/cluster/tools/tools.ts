import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { installPackages, prefixOf } from '../../scripts/host/conda.ts';
import { buildCronTimes, buildKubeRouter, buildKwok } from './go-build.ts';
import { ensureUnpacked } from './unpack.ts';
import { runsOldest } from './version.ts';
import { withLock } from '../../scripts/host/lock.ts';
import { cacheFolder, toolsFolder } from '../../scripts/host/paths.ts';
import { canRun, findIn, pathFolders } from '../../scripts/host/programs.ts';
import { tryRun } from '../../scripts/host/run.ts';

export const controlPlaneComponents = ['etcd', 'kube-apiserver', 'kube-controller-manager', 'kube-scheduler'] as const;
/** The programs of a control plane and a node, apart from the container runtime. */
export const components = [...controlPlaneComponents, 'kubelet', 'kube-proxy'] as const;
export type Component = (typeof components)[number];

/** Oldest minor version that serves MutatingAdmissionPolicy v1beta1. */
const oldestMinor = 34;

/**
 * The minor version of Kubernetes in a `--version` or `version --client` text; 0 when there is
 * none.
 */
export const minorOf = (text: string): number => Number(/v1\.(\d+)\./.exec(text)?.[1] ?? 0);

/**
 * Finds the programs in KUBEBUILDER_ASSETS or on the PATH. Returns undefined unless all are there,
 * and those of Kubernetes have the same minor version, `oldestMinor` or later.
 */
const fromMachine = async (names: readonly Component[]): Promise<Map<string, string> | undefined> => {
  const assets = process.env['KUBEBUILDER_ASSETS'];
  const folders = [...(assets === undefined ? [] : [assets]), ...pathFolders()];
  const paths = new Map<string, string>();
  for (const name of names) {
    const file = findIn(folders, name);
    if (file === undefined) return undefined;
    paths.set(name, file);
  }
  const versions = new Set<number>();
  for (const [name, file] of paths)
    if (name !== 'etcd') versions.add(minorOf((await tryRun(file, ['--version'])).stdout));
  const [only] = versions;
  return versions.size === 1 && only !== undefined && only >= oldestMinor ? paths : undefined;
};

export type Tools = { path(name: Component): string };

/** Lock that installs and builds take, so that concurrent callers do the work once. */
const installLock = (): string => join(cacheFolder(), 'tools.lock');

const lockFile = join(import.meta.dirname, 'programs.lock');

/** Path of a program of conda-forge's; installs all of them where the cache lacks them. */
const fromCondaForge = async (name: string): Promise<string> => {
  const folder = existsSync(prefixOf(lockFile))
    ? prefixOf(lockFile)
    : await withLock(installLock(), () =>
        installPackages('Kubernetes, etcd, CoreDNS and Helm (180 MB, once)', lockFile),
      );
  return join(folder, 'bin', name);
};

const oldestComponents = async (): Promise<Tools> => {
  const etcd = await fromCondaForge('etcd');
  const lock = join(import.meta.dirname, 'oldest.lock');
  const folder = await withLock(installLock(), () => installPackages('the oldest Kubernetes (100 MB, once)', lock));
  return { path: (name) => (name === 'etcd' ? etcd : join(folder, 'bin', name)) };
};

/** The components asked for: from the machine, else from conda-forge. */
export const ensureComponents = async (names: readonly Component[]): Promise<Tools> => {
  if (runsOldest()) return oldestComponents();
  const paths = (await fromMachine(names)) ?? new Map<string, string>();
  if (paths.size === 0) for (const name of names) paths.set(name, await fromCondaForge(name));
  return {
    path: (name) => {
      const file = paths.get(name);
      if (file === undefined) throw new Error(`${name} was not asked for`);
      return file;
    },
  };
};

export const ensureCoredns = (): Promise<string> => fromCondaForge('coredns');

/** Path of a tool that is built into the cache; `make` makes it when it isn't there. */
export const ensureCached = async (name: string, make: () => Promise<unknown>): Promise<string> => {
  const file = join(toolsFolder(), name);
  if (!canRun(file)) {
    await withLock(installLock(), async () => {
      if (!canRun(file)) await make();
    });
  }
  return file;
};

/** Path of kwok; built when the cache lacks it. Benchmarks only. */
export const ensureKwok = (): Promise<string> => ensureCached('kwok', buildKwok);

/** Path of kube-router; built when the cache lacks it. */
export const ensureKubeRouter = (): Promise<string> => ensureCached('kube-router', buildKubeRouter);
export const ensureCronTimes = (): Promise<string> => ensureCached('cron-times', buildCronTimes);

/** kubectl may differ by one minor version from the API server by Kubernetes' own rule. */
const oldestKubectl = 33;

/** Path of kubectl: the machine's when recent enough. */
export const ensureKubectl = async (): Promise<string> => {
  const machine = findIn(pathFolders(), 'kubectl');
  if (machine !== undefined && minorOf((await tryRun(machine, ['version', '--client'])).stdout) >= oldestKubectl)
    return machine;
  return fromCondaForge('kubectl');
};

/** Path of helm 3.17 or later, or 4: the machine's when recent enough. */
export const ensureHelm = async (): Promise<string> => {
  const machine = findIn(pathFolders(), 'helm');
  if (machine !== undefined && isRecentHelm((await tryRun(machine, ['version', '--short'])).stdout)) return machine;
  return fromCondaForge('helm');
};

/** Whether the output of `helm version --short` is a Helm that knows this Kubernetes. */
export const isRecentHelm = (text: string): boolean => {
  const match = /v(\d+)\.(\d+)\./.exec(text);
  if (match === null) return false;
  const major = Number(match[1]);
  const minor = Number(match[2]);
  return major > 3 || (major === 3 && minor >= 17);
};

/** An object store that speaks S3. */
export const ensureSeaweed = async (): Promise<string> => {
  const lock = join(import.meta.dirname, 'seaweedfs.lock');
  return join(await withLock(installLock(), () => installPackages('SeaweedFS (75 MB, once)', lock)), 'bin', 'weed');
};

/** A client for image registries, which reads the logins of Docker and Podman, and needs neither. */
export const ensureCrane = async (): Promise<string> => {
  const lock = join(import.meta.dirname, 'crane.lock');
  if (!existsSync(prefixOf(lock))) await withLock(installLock(), () => installPackages('crane (5 MB, once)', lock));
  return join(prefixOf(lock), 'bin', 'crane');
};

/**
 * Path of promtool, which evaluates the charts' alerts in tests. conda-forge's Prometheus lacks it.
 */
export const ensurePromtool = async (): Promise<string> =>
  findIn(pathFolders(), 'promtool') ?? join(await ensureUnpacked('prometheus'), 'usr/bin/promtool');
