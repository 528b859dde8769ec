/** The folders in which the tests' and the demo's clusters keep their state. */
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { xdg } from '../host/paths.ts';

const stateRoot = (): string => join(xdg('XDG_STATE_HOME', join('.local', 'state')), 'symphony-scs');

/**
 * Folder of one running cluster: keys, logs, pids, etcd's data, containers. `down --purge` removes
 * it.
 */
export const stateFolder = (name: string): string =>
  join(stateRoot(), name === defaultName ? 'cluster' : `cluster-${checkedName(name)}`);

/** Names of all clusters that have a state folder. */
export const knownNames = (): string[] =>
  existsSync(stateRoot())
    ? readdirSync(stateRoot(), { withFileTypes: true })
        .filter((item) => item.isDirectory() && /^cluster(-|$)/.test(item.name))
        .map((item) => (item.name === 'cluster' ? defaultName : item.name.slice('cluster-'.length)))
    : [];

/** Parent of the short-lived control planes that tests start. */
export const controlPlanesFolder = (): string => join(stateRoot(), 'control-planes');

export const defaultName = 'default';

/** Names become folder names: lower-case letters, digits and dashes only. Throws otherwise. */
export const checkedName = (name: string): string => {
  if (!/^[a-z0-9]([a-z0-9-]{0,30}[a-z0-9])?$/.test(name))
    throw new Error(`"${name}" is no name: use 1-32 of a-z, 0-9 and "-"`);
  return name;
};
