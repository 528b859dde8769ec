/**
 * The folders for the demo's keys, genesis and prepared data. They lie outside the checkout, and
 * `make clean-cluster` removes them.
 */
import { globSync, mkdirSync } from 'node:fs';
import { homedir } from 'node:os';
import { join, resolve } from 'node:path';
import { cacheFolder } from '../scripts/host/paths.ts';

export const repository = resolve(import.meta.dirname, '../..');
const state = (): string => join(process.env['XDG_STATE_HOME'] ?? join(homedir(), '.local', 'state'), 'symphony-scs');

/** The folder of one group's keys, genesis and plugin. */
export const groupFolder = (name: string): string => made(join(state(), `group-${name}`));
/** The folders of all groups: those of demo, e2e and benchmarks. */
export const groupFolders = (): string[] => globSync('group-*', { cwd: state() }).map((name) => join(state(), name));
/** The cache of downloaded and prepared records. */
export const dataFolder = (): string => made(join(cacheFolder(), 'data'));

const made = (folder: string): string => {
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  return folder;
};
