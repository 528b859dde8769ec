import { mention, msg, type Tool } from '@scs/protocol/core';
import { ScsError } from './errors.ts';
import type { Kubeconfig } from './kubeconfig/kubeconfig.ts';
import { rememberedGroup, type GroupChoice } from './remembered-group.ts';

/** The plugin's options that say where a group is, by the names of their flags. */
export type SettingName =
  | 'kubeconfig'
  | 'context'
  | 'namespace'
  | 'genesis'
  | 'system-namespace'
  | 'chain-url'
  | 'keys';

/** How to reach a group. The plugin fills it from its flags, and `connect` from its options. */
export interface Settings extends GroupChoice {
  /** The front end in whose words `err` gets its warnings, if it is not a command. */
  readonly tool?: Tool | undefined;
  readonly text: (name: SettingName) => string | undefined;
  /** Reads an environment variable. An empty one counts as unset. */
  readonly variable: (name: string) => string | undefined;
  /**
   * Whether the flag is set. Both flags need a cluster, so with either of them `--genesis` does not
   * mean offline.
   */
  readonly flag: (name: 'budget' | 'dry-run') => boolean;
  /** Receives each line of warnings and progress. */
  readonly err: (line: string) => void;
  readonly now: () => Date;
  readonly signal: AbortSignal;
  /** If it is given, every request goes through it, and no kubeconfig is read again. */
  readonly kubeConfig?: Kubeconfig;
  /** Sends each request to the API server, and may repeat it. */
  readonly retrying?: <T>(request: () => Promise<T>) => Promise<T>;
}

/** `--genesis`, $SCS_GENESIS, or the remembered group's. */
export const genesisFileOf = (settings: Settings): string | undefined =>
  settings.text('genesis') ?? settings.variable('SCS_GENESIS') ?? rememberedGroup(settings).genesis;

/** `--chain-url`, $SCS_CHAIN_URL, or the remembered group's. */
export const chainUrlOf = (settings: Settings): string | undefined =>
  settings.text('chain-url') ?? settings.variable('SCS_CHAIN_URL') ?? rememberedGroup(settings)['chain-url'];

/** `--keys FOLDER`, $SCS_KEYS, or the remembered group's. */
export const keysIfGiven = (settings: Settings): string | undefined =>
  settings.text('keys') ?? settings.variable('SCS_KEYS') ?? rememberedGroup(settings).keys;

/** Throws ScsError when no folder is named. */
export const keysOf = (settings: Settings): string => {
  const keys = keysIfGiven(settings);
  if (!keys)
    throw new ScsError(
      'KeysMissing',
      msg`Which key? Give ${mention('keys', 'FOLDER')} (made by kubectl symphony keygen) or set SCS_KEYS.`,
    );
  return keys;
};

/** Like `keysOf`, before a question. Keys from `keygen` alone could not ask, so it advises `join`. */
export const requireKeys = (settings: Settings): void => {
  if (keysIfGiven(settings)) return;
  throw new ScsError(
    'KeysMissing',
    msg`Which key? If you have one, give ${mention('keys', 'FOLDER')} or set SCS_KEYS.\nTo join a group, ask its operator for an invitation, and run kubectl symphony join --invitation FILE. Without a group, use kubectl symphony try --data FILE.`,
  );
};

/** The same settings, as if these options had been given. */
export const withTexts = <S extends Settings>(settings: S, texts: Readonly<Record<string, string | undefined>>): S => ({
  ...settings,
  text: (name) => texts[name] ?? settings.text(name),
});
