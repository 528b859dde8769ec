/**
 * The group that `group new`, `join --invitation` or `group use` chose last. The user's
 * configuration names its folder, and the folder holds its settings.
 */
import { existsSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import * as z from 'zod';
import { ScsError } from './errors.ts';
import { parseYamlWithSchema } from './files/yaml-file.ts';

/** Each field is the default of the flag of that name. Paths are relative to the folder. */
const GroupSettings = z.strictObject({
  genesis: z.string(),
  keys: z.string().optional(),
  kubeconfig: z.string().optional(),
  'chain-url': z.string().optional(),
});
export type GroupSettings = z.infer<typeof GroupSettings>;
export const SETTINGS_FILE = 'settings.yaml';

export interface GroupChoice {
  readonly text: (name: 'genesis' | 'kubeconfig' | 'context') => string | undefined;
  readonly variable: (name: string) => string | undefined;
  /** The remembered group as it was read earlier, which then holds. */
  readonly group?: Partial<GroupSettings>;
}

/** The file that holds the folder's path. A process without a home remembers nothing. */
export const groupPointer = ({ variable }: GroupChoice): string | undefined => {
  const home = variable('HOME');
  const configuration = variable('XDG_CONFIG_HOME') ?? (home && join(home, '.config'));
  return configuration && join(configuration, 'symphony-scs', 'group');
};

export const rememberedFolder = (choice: GroupChoice): string | undefined => {
  const pointer = groupPointer(choice);
  return pointer && existsSync(pointer) ? readFileSync(pointer, 'utf8').trimEnd() : undefined;
};

/**
 * Returns the remembered settings, with absolute paths. Returns none if the user names a genesis,
 * which may be another group's.
 */
export const rememberedGroup = (choice: GroupChoice): Partial<GroupSettings> => {
  if (choice.text('genesis') ?? choice.variable('SCS_GENESIS')) return {};
  if (choice.group) return choice.group;
  const folder = rememberedFolder(choice);
  if (folder === undefined) return {};
  const file = join(folder, SETTINGS_FILE);
  if (!existsSync(file))
    throw new ScsError(
      'GroupMissing',
      `The remembered group is gone from ${folder}. Run kubectl symphony group use FOLDER, or delete ${groupPointer(choice)}.`,
    );
  const settings = parseYamlWithSchema(GroupSettings, readFileSync(file, 'utf8'), file, 'GroupInvalid');
  const { genesis, keys } = settings;
  const namesCluster = (choice.text('kubeconfig') ?? choice.text('context')) !== undefined;
  const kubeconfig = namesCluster ? undefined : settings.kubeconfig;
  return {
    ...settings,
    genesis: resolve(folder, genesis),
    keys: keys && resolve(folder, keys),
    kubeconfig: kubeconfig && resolve(folder, kubeconfig),
  };
};
