/** The folder in which one party keeps its keys, the genesis, and what it installs. */
import { existsSync } from 'node:fs';
import { mkdir, rename, rm, writeFile } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import * as z from 'zod';
import type { Genesis } from '@scs/protocol/governance';
import { loadGenesis } from '@scs/client/cluster';
import {
  fileWriteError,
  genesisFileOf,
  groupPointer,
  parseYamlWithSchema,
  printYaml,
  readPublicFile,
  readText,
  ScsError,
  SETTINGS_FILE,
  writeKeyFolder,
  type GroupSettings,
} from '@scs/client/core';
import { keyFolderName, type NewKeys } from '../keys/generate.ts';
import type { Invocation, Options } from '../shell/command.ts';
import { SEATS } from './group-file.ts';

export const GENESIS_FILE = 'genesis.bin';
export const REGISTRY_OPTIONS = {
  registry: { value: 'PREFIX', help: "where your cluster pulls the release's images, such as registry.example/scs" },
} satisfies Options;

const Values = z.object({ image: z.object({ registry: z.string().optional() }).optional() });

const unwritable = (path: string) => (cause: Error) => Promise.reject(fileWriteError(cause, path));

/**
 * Writes a file atomically. Only its owner can read the file, and an interruption leaves the old
 * one or the new one.
 */
export const writePrivate = async (path: string, content: string | Uint8Array): Promise<void> => {
  const partial = `${path}.partial`;
  await mkdir(dirname(path), { recursive: true, mode: 0o700 })
    .then(() => rm(partial, { force: true }))
    .then(() => writeFile(partial, content, { mode: 0o600, flag: 'wx', flush: true }))
    .then(() => rename(partial, path))
    .catch(unwritable(path));
};

export const namespaceObject = (name: string): object => ({
  apiVersion: 'v1',
  kind: 'Namespace',
  metadata: { name, labels: { 'pod-security.kubernetes.io/enforce': 'restricted' } },
});
export const manifestText = (objects: readonly object[]): string =>
  `${objects.map((object) => printYaml(object)).join('\n---\n')}\n`;

export class GroupFolder {
  readonly path: string;
  /** The folders that `ensureKeys` has created in this run. */
  readonly #made: string[] = [];
  constructor(path: string) {
    this.path = path;
  }

  at(...names: readonly string[]): string {
    return join(this.path, ...names);
  }

  /** Returns the genesis of an earlier run, if there was one. */
  async genesis(): Promise<Genesis | undefined> {
    return existsSync(this.at(GENESIS_FILE)) ? loadGenesis(this.at(GENESIS_FILE)) : undefined;
  }

  /** Stores these keys unless the identity has some already, and returns their folder. */
  async ensureKeys(keys: NewKeys): Promise<string> {
    const folder = this.at('keys', keyFolderName(keys.public));
    if (existsSync(folder)) return folder;
    // `mkdir` returns the topmost folder that it created, or undefined if all existed.
    const parent = await mkdir(dirname(folder), { recursive: true, mode: 0o700 }).catch(unwritable(folder));
    await writeKeyFolder(folder, keys);
    this.#made.push(parent ?? folder);
    return folder;
  }

  /** Removes the keys that this run has made. Call it only while nothing refers to them. */
  async discardNewKeys(): Promise<void> {
    for (const path of this.#made) await rm(path, { recursive: true, force: true });
  }

  async #earlierRegistry(): Promise<string | undefined> {
    const file = this.at('values.yaml');
    if (!existsSync(file)) return undefined;
    return parseYamlWithSchema(Values, await readText(file, 'Helm values'), file, 'GroupInvalid').image?.registry;
  }

  /** Writes secrets.yaml for kubectl and values.yaml for Helm. */
  async writeInstallation({ text }: Invocation<'registry'>, objects: readonly object[], values: object): Promise<void> {
    const registry = text('registry') ?? (await this.#earlierRegistry());
    const heading = '# kubectl symphony writes this file again. Give Helm your own values in a second one.';
    const valuesText = printYaml({ ...(registry && { image: { registry } }), ...values });
    await writePrivate(this.at('secrets.yaml'), manifestText(objects));
    await writePrivate(this.at('values.yaml'), `${heading}\n${valuesText}\n`);
  }

  /**
   * Writes the settings and .gitignore. An existing file is kept, as the user may have edited it.
   */
  async writeSettings(settings: Omit<GroupSettings, 'genesis'>): Promise<void> {
    const files = {
      '.gitignore': `keys/\nkubeconfig*\nsecrets.yaml*\n*.invitation*\n${settings['chain-url'] ? `${SETTINGS_FILE}*\n` : ''}`,
      [SETTINGS_FILE]: `${printYaml({ genesis: GENESIS_FILE, ...settings })}\n`,
    };
    for (const [name, text] of Object.entries(files))
      if (!existsSync(this.at(name))) await writePrivate(this.at(name), text);
  }

  /** Makes this folder the plugin's default group. */
  async remember(invocation: Invocation): Promise<void> {
    const pointer = groupPointer(invocation);
    if (pointer === undefined) return invocation.err('Warning: $HOME is not set, so the group is not remembered.');
    await writePrivate(pointer, `${resolve(this.path)}\n`);
    invocation.out(`The plugin now uses the group in ${resolve(this.path)}.`);
    for (const name of ['SCS_GENESIS', 'SCS_KEYS', 'SCS_CHAIN_URL'].filter(invocation.variable))
      invocation.err(`Warning: $${name} overrides the remembered group. Unset it.`);
  }

  /** Returns the key folders of this genesis' masters that are here. Throws ScsError if none is. */
  async masterKeys({ masters }: Genesis): Promise<string[]> {
    const keyFolders: string[] = [];
    for (const [i, seat] of SEATS.entries()) {
      const folder = this.at('keys', `master-${seat}`);
      if (existsSync(folder) && (await readPublicFile(folder)).publicKey === masters[i]?.publicKey)
        keyFolders.push(folder);
    }
    if (keyFolders.length > 0) return keyFolders;
    throw new ScsError(
      'KeysMissing',
      `${this.at('keys')} has no key of a current master. Choose the operator's folder: kubectl symphony group use FOLDER.`,
    );
  }
}

export const OPERATOR_OPTIONS = {
  genesis: { value: 'FILE', help: "genesis file, with the folder keys beside it (default: the remembered group's)" },
  'system-namespace': { value: 'NS', default: 'scs', help: 'namespace of the masters (default: scs)' },
  context: { value: 'NAME', help: "kubeconfig context of the masters' cluster" },
  kubeconfig: { value: 'FILE', help: 'kubeconfig file' },
} satisfies Options;

/** Returns the genesis and its folder, which also has the operator's keys. Throws ScsError. */
export const operatorsGroup = async (invocation: Invocation): Promise<{ folder: GroupFolder; genesis: Genesis }> => {
  const file = genesisFileOf(invocation);
  if (!file) throw new ScsError('GenesisMissing', 'Which group? Run kubectl symphony group use FOLDER.');
  return { folder: new GroupFolder(dirname(file)), genesis: await loadGenesis(file) };
};
