/**
 * The folders for the demo's keys, genesis and prepared data. They lie outside the checkout, and
 * `make clean-cluster` removes them.
 */
import { globSync, mkdirSync, rmSync } from 'node:fs';
import { homedir } from 'node:os';
import { join, resolve } from 'node:path';
import { cacheFolder } from '../scripts/host/paths.ts';

export const repository = resolve(import.meta.dirname, '../..');
const state = (): string => join(process.env['XDG_STATE_HOME'] ?? join(homedir(), '.local', 'state'), 'symphony-scs');

/** The folder of one group's keys, genesis and plugin. */
export const groupFolder = (name: string): string => made(join(state(), `group-${name}`));
/** Removes every group: keys of demo, e2e and benchmarks. */
export const removeGroups = (): void => {
  for (const group of globSync('group-*', { cwd: state() }))
    rmSync(join(state(), group), { recursive: true, force: true });
};
/** The cache of downloaded and prepared records. */
export const dataFolder = (): string => made(join(cacheFolder(), 'data'));

const made = (folder: string): string => {
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  return folder;
};
