/**
 * Creates the demo's group with `kubectl symphony group new`, and runs that plugin for it. On disk,
 * a group is a folder with every party's keys and the genesis, which is its founding configuration.
 */
import { copyFileSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { Readable } from 'node:stream';
import { parse, stringify } from 'yaml';
import { decodeGenesis, genesisDigest, type Genesis } from '@scs/protocol/governance';
import { decodeGenesisFile } from '@scs/protocol/log';
import { linkDuckDb } from '../../cli/build.ts';
import { run } from '../../cli/src/commands/run.ts';
import { PACKAGES } from '../../contracts/packages.ts';
import { compileForRelease, payloadOf } from '../../contracts/publish.ts';
import { tryRun, type RunResult } from '../scripts/host/run.ts';
import { writeCachedPlugin } from './bundles.ts';
import { groupFolder, repository } from './folders.ts';

export interface DemoGroup {
  readonly folder: string;
  readonly genesisFile: string;
  readonly genesis: Genesis;
  readonly digest: string;
  /** Returns an identity's key folder, for example keys('submitter-roastery'). */
  readonly keys: (identity: string) => string;
  readonly addressOf: (identity: string) => string;
  /**
   * Runs `kubectl symphony` in this process to save its startup, and returns its output. Throws
   * with the error message.
   */
  readonly symphony: (...args: readonly string[]) => Promise<string>;
  /** Like `symphony`, but runs as the user of `kubeconfig` and returns the exit code. */
  readonly symphonyAs: (kubeconfig: string, ...args: readonly string[]) => Promise<RunResult>;
  /** Runs the plugin as a child process, as users do, and returns the exit code. */
  readonly trySymphony: (args: readonly string[], environment?: Readonly<Record<string, string>>) => Promise<RunResult>;
  /** The folder to put on the PATH, so that kubectl finds the plugin. */
  readonly bin: string;
  /** Returns the same group with a later genesis file. */
  readonly withGenesis: (genesisFile: string) => DemoGroup;
}

/** The files that a group starts with, apart from its keys. */
export interface GroupFiles {
  /** The text of group.yaml, which refers to the catalogue as catalogue.yaml. */
  readonly group: string;
  /** The path of the catalogue. */
  readonly catalogue: string;
}
export const demoFiles: GroupFiles = {
  // All pods share one machine, where a healthy Vault can be far behind the others.
  group: readFileSync(join(repository, 'examples/demo/group.yaml'), 'utf8').replace('grace: 10s', 'grace: 5m'),
  catalogue: join(repository, 'examples/demo/catalogue.yaml'),
};

/** Finds the Node that npm installed, because the machine's own may be too old for the plugin. */
const pinnedNode = (): string => {
  const node = createRequire(import.meta.url)
    .resolve(`node-linux-${process.arch}/package.json`)
    .replace('package.json', 'bin/node');
  return existsSync(node) ? node : process.execPath;
};

const pluginIn = (folder: string): string => join(folder, 'bin', 'kubectl-symphony');

/** Builds the plugin that `trySymphony` and shells run. `symphony` needs no build. */
export const installPlugin = async (name: string): Promise<void> => {
  const plugin = await writeCachedPlugin(pluginIn(groupFolder(name)), pinnedNode());
  linkDuckDb(dirname(plugin));
};

/**
 * Creates the group in its folder, which `fresh` empties first. `measurement` belongs to the
 * sidecar's image. An existing group whose genesis doesn't allow it is created again.
 */
export const makeGroup = async (
  name: string,
  measurement: string,
  fresh: boolean,
  files = demoFiles,
): Promise<DemoGroup> => {
  const folder = groupFolder(name);
  const genesisFile = join(folder, 'genesis.bin');
  const isReusable = !fresh && existsSync(genesisFile) && allowsMeasurement(genesisFile, measurement);
  if (!isReusable) await writeNewGroup(folder, genesisFile, measurement, files);
  return groupOf(folder, genesisFile);
};

/** Returns the group that `makeGroup` made earlier, if there is one. */
export const existingGroup = (name: string): DemoGroup | undefined => {
  const folder = groupFolder(name);
  const genesisFile = join(folder, 'genesis.bin');
  return existsSync(genesisFile) ? groupOf(folder, genesisFile) : undefined;
};

/**
 * Runs the plugin in this process. The runner of the plugin's tests would load all commands first,
 * which takes seconds.
 */
const tryInProcess = async (args: readonly string[], environment: NodeJS.ProcessEnv): Promise<RunResult> => {
  const variables = Object.entries(environment).filter((entry): entry is [string, string] => entry[1] !== undefined);
  const printed = { stdout: '', stderr: '' };
  const now = new Date();
  const code = await run(args, {
    out: (line) => {
      printed.stdout += `${line}\n`;
    },
    outBytes: (bytes) => {
      printed.stdout += Buffer.from(bytes).toString('latin1');
    },
    err: (line) => {
      printed.stderr += `${line}\n`;
    },
    environment: Object.fromEntries(variables),
    now: () => now,
    signal: new AbortController().signal,
    input: () => Promise.resolve(''),
    piped: () => Readable.from([]),
  });
  return { code, ...printed };
};

const runInProcess = async (args: readonly string[], environment: NodeJS.ProcessEnv): Promise<string> => {
  const { code, stdout, stderr } = await tryInProcess(args, environment);
  if (code !== 0) throw new Error(`kubectl symphony ${args.slice(0, 3).join(' ')} failed with ${code}:\n${stderr}`);
  return stdout;
};

const groupOf = (folder: string, genesisFile: string): DemoGroup => {
  const launcher = pluginIn(folder);
  const genesis = decodeGenesisFile(readFileSync(genesisFile));
  const keys = (identity: string): string => join(folder, 'keys', identity);
  const groupEnvironment = { ...process.env, SCS_GENESIS: genesisFile };
  return {
    folder,
    genesisFile,
    genesis,
    digest: genesisDigest(genesis),
    keys,
    addressOf: (identity) => publicFile(keys(identity)).address,
    symphony: (...args) => runInProcess(args, groupEnvironment),
    symphonyAs: (kubeconfig, ...args) => tryInProcess([...args, '--kubeconfig', kubeconfig], groupEnvironment),
    trySymphony: (args, environment = {}) => tryRun(launcher, args, { env: { ...groupEnvironment, ...environment } }),
    bin: dirname(launcher),
    withGenesis: (later) => groupOf(folder, later),
  };
};

const allowsMeasurement = (genesisFile: string, measurement: string): boolean =>
  decodeGenesis(readFileSync(genesisFile)).policy.enclave.measurements.includes(measurement);

/** Reads the public file of a key folder. */
export const publicFile = (folder: string): { address: string; gasAddress?: string } =>
  JSON.parse(readFileSync(join(folder, 'public.json'), 'utf8')) as { address: string; gasAddress?: string };

interface Founder {
  readonly name: string;
}
/** Returns the text of the group's file with its list of enterprises changed. */
export const withEnterprises = (text: string, change: (all: readonly Founder[]) => readonly object[]): string => {
  const group = parse(text) as { readonly enterprises: readonly Founder[] };
  return stringify({ ...group, enterprises: change(group.enterprises) });
};

/** The status of a clean tree has only header lines, and the first one names the commit. */
const CLEAN_STATUS = /^# branch\.oid (\w+)\n(?:#.*\n)*$/;

/**
 * Returns the checkout's commit. Returns undefined for a modified tree or a copy without git, whose
 * images match no commit.
 */
const cleanCommit = async (): Promise<string | undefined> => {
  if (!existsSync(join(repository, '.git'))) return undefined;
  const args = ['-C', repository, 'status', '--porcelain=v2', '--branch', '--untracked-files=normal'];
  const status = await tryRun('git', args).catch(() => undefined);
  if (status === undefined) return undefined;
  return CLEAN_STATUS.exec(status.stdout)?.[1];
};

const writeNewGroup = async (
  folder: string,
  genesisFile: string,
  measurement: string,
  files: GroupFiles,
): Promise<void> => {
  for (const path of [join(folder, 'keys'), join(folder, 'enterprises'), genesisFile])
    rmSync(path, { recursive: true, force: true });
  const file = join(folder, 'group.yaml');
  writeFileSync(file, files.group);
  copyFileSync(files.catalogue, join(folder, 'catalogue.yaml'));
  const commit = await cleanCommit();
  const allowedImage = commit ? `${measurement}=${commit}` : measurement;
  // Without a home in its environment, the plugin leaves the user's remembered group alone.
  await runInProcess(['group', 'new', '-f', file, '--out', folder, '--allow', allowedImage], {});
};

/** Puts the contracts into the group's folder, as a release's kit has them. */
export const compileContracts = async ({ folder }: DemoGroup): Promise<void> => {
  const kit = join(folder, 'kit/contracts');
  mkdirSync(kit, { recursive: true });
  for (const { name } of PACKAGES)
    writeFileSync(join(kit, `${name}.devnet.json`), payloadOf(await compileForRelease(name)));
};
