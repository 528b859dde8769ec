/**
 * The folders for the demo's keys, genesis and prepared data. They lie outside the checkout, and
 * `make clean-cluster` removes them.
 */
import { existsSync, globSync, mkdirSync } from 'node:fs';
import { homedir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { cacheFolder } from '../scripts/host/paths.ts';

export const repository = resolve(import.meta.dirname, '../..');
const state = (): string => join(process.env['XDG_STATE_HOME'] ?? join(homedir(), '.local', 'state'), 'symphony-scs');

/** The folder of one group's keys, genesis and plugin. */
export const groupFolder = (name: string): string => made(join(state(), `group-${name}`));
/** The folders of all groups: those of demo, e2e and benchmarks. */
export const groupFolders = (): string[] => globSync('group-*', { cwd: state() }).map((name) => join(state(), name));
/** The cache of downloaded and prepared records. */
export const dataFolder = (): string => made(join(cacheFolder(), 'data'));

/**
 * The reader may run make in the demo's shell, whose variables name the roastery and its keys. This
 * drops them, and takes the demo's copy of the reader's own kubeconfig, if it has one.
 */
export const leaveDemoShell = (): void => {
  const folder = dirname(process.env['KUBECONFIG'] ?? '');
  if (!groupFolders().includes(folder)) return;
  for (const name of ['KUBECONFIG', 'SCS_GENESIS', 'SCS_KEYS', 'SCS_CHAIN_URL']) delete process.env[name];
  if (existsSync(join(folder, 'kubeconfig'))) process.env['KUBECONFIG'] = join(folder, 'kubeconfig');
};

const made = (folder: string): string => {
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  return folder;
};
