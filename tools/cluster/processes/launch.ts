/**
 * Starts a process in a container. Nothing is mounted, so each variable and argument that is a path
 * in the container is replaced by its path on this machine.
 */
import { spawn, type ChildProcess, type StdioOptions } from 'node:child_process';
import { join } from 'node:path';
import { kill } from '../process-table.ts';
import type { LoadedImage } from './images.ts';
import { POD_MARK } from './layout.ts';
import type { ContainerSpec } from './pod-spec.ts';
import type { Sandbox } from './sandbox.ts';

/** The paths that SCS's programs assume if their pod names none. */
const DEFAULT_PATHS = {
  TMPDIR: '/tmp',
  SCS_SCRATCH: '/tmp',
  SCS_MODELS: '/app/models',
  SCS_HTTPFS: '/app/httpfs.duckdb_extension',
  SCS_COLLATERAL: '/etc/scs/collateral',
  SCS_RIGHTS_PAGE: '/app/rights',
  SCS_RIGHTS_TLS: '/etc/scs/rights-tls',
  SCS_RIGHTS_CLIENT: '/etc/scs/rights-client',
  SCS_SPONSOR_TLS: '/etc/scs/sponsor-tls',
  SCS_SOURCE_SECRETS: '/etc/scs/sources',
};
const NODE_PROGRAM = ['/usr/local/bin/node', 'node'];

/** Paths on this machine, by their paths in the container. */
type Mounts = ReadonlyMap<string, string>;

/** The innermost mount wins. Any text that is no path in a mount stays as it is. */
export const onHost = (mounts: Mounts, text: string): string => {
  const [mountPath] = [...mounts.keys()]
    .filter((path) => `${text}/`.startsWith(`${path}/`))
    .toSorted((a, b) => b.length - a.length);
  return mountPath === undefined ? text : mounts.get(mountPath) + text.slice(mountPath.length);
};

const mountsOf = (sandbox: Sandbox, { volumeMounts }: ContainerSpec, image: LoadedImage): Mounts =>
  new Map([
    ['/app', join(image.root, 'app')],
    ['/tmp', join(sandbox.folder, 'tmp')],
    ...volumeMounts.map(({ name, mountPath }) => [mountPath.replace(/\/$/, ''), sandbox.folderOf(name)] as const),
  ]);

export const terminationLog = (sandbox: Sandbox, { name }: ContainerSpec): string =>
  join(sandbox.folder, `${name}.termination`);

/** Throws if a variable needs a Secret's entry that is missing. */
export const variablesOf = ({ node, pod }: Sandbox, { env }: ContainerSpec): [name: string, value: string][] =>
  env.flatMap(({ name, value, valueFrom }): [string, string][] => {
    const reference = valueFrom?.secretKeyRef;
    if (!reference) return [[name, value]];
    const entry = node.secrets.get(pod.namespace, reference.name)?.data?.[reference.key];
    if (entry !== undefined) return [[name, Buffer.from(entry, 'base64').toString()]];
    if (reference.optional) return [];
    throw new Error(`There is no Secret ${reference.name} with the key ${reference.key}.`);
  });

const nodeVariables = (sandbox: Sandbox, container: ContainerSpec): NodeJS.ProcessEnv => {
  const { node, pod, spec } = sandbox;
  const apiServer = new URL(node.access.server);
  return {
    [POD_MARK]: node.folder,
    POD_NETWORK: node.network,
    POD_ADDRESS: sandbox.address,
    POD_NAMESPACE: pod.namespace,
    HOSTNAME: spec.hostname ?? pod.name,
    HOME: sandbox.folder,
    KUBECONFIG: sandbox.kubeconfig,
    KUBERNETES_SERVICE_HOST: apiServer.hostname,
    KUBERNETES_SERVICE_PORT: apiServer.port,
    NODE_COMPILE_CACHE: join(node.folder, 'images', 'compiled'),
    SCS_TERMINATION_LOG: terminationLog(sandbox, container),
    // The images have no time zone, whatever this machine's is.
    TZ: 'UTC',
  };
};

/** Throws unless the command's program is Node, which is the only one in the images. */
export type Launcher = (command: readonly string[], stdio: StdioOptions) => ChildProcess;

export const launcherOf = (sandbox: Sandbox, container: ContainerSpec, image: LoadedImage): Launcher => {
  const mounts = mountsOf(sandbox, container, image);
  const stated = [
    ...Object.entries({ ...DEFAULT_PATHS, ...image.config.environment }),
    ...variablesOf(sandbox, container),
  ];
  const env = nodeVariables(sandbox, container);
  for (const [name, value] of stated) env[name] = onHost(mounts, value);
  env['NODE_OPTIONS'] = `--require=${JSON.stringify(sandbox.node.preload)} ${env['NODE_OPTIONS'] ?? ''}`;

  return ([program = '', ...args], stdio) => {
    if (!NODE_PROGRAM.includes(program)) throw new Error(`The image has no program ${program}. It has only node.`);
    const argsOnHost = args.map((arg) => onHost(mounts, arg));
    const child = spawn(process.execPath, argsOnHost, { env, stdio, cwd: sandbox.folder, detached: true });
    // It leads a process group, so that its children end with it.
    return child.on('error', console.error).on('exit', () => kill(-child.pid!));
  };
};
