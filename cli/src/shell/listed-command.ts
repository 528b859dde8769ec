/**
 * A command as the help lists it. Its code is loaded only when it is needed
 * (docs/design/tooling.md, "The plugin's bundle").
 */
import type { CliCommand } from './command.ts';

export interface ListedCommand {
  /** For example ['vault', 'import']. */
  readonly words: readonly string[];
  readonly summary: string;
  /** Puts the command into the default help, which must fit a screen of 24 lines and 80 columns. */
  readonly common?: true;
  readonly load: () => Promise<CliCommand>;
}
export interface CommandList {
  /** Says who needs these commands. */
  readonly heading: string;
  readonly commands: readonly ListedCommand[];
}
export type LoadedCommand = ListedCommand & CliCommand;

/** A module exports the command `vault rotate-key` as `vaultRotateKey`. */
type ExportName<Name extends string> = Name extends `${infer First} ${infer Rest}`
  ? `${First}${Capitalize<ExportName<Rest>>}`
  : Name extends `${infer First}-${infer Rest}`
    ? `${First}${Capitalize<Rest>}`
    : Name;

/** Lists the command `name`, whose module is loaded on first use. */
export const listed = <Name extends string>(
  name: Name,
  loadModule: () => Promise<Record<ExportName<NoInfer<Name>>, CliCommand>>,
  summary: string,
): ListedCommand => {
  const exported = name.replaceAll(/[ -](.)/g, (_, letter: string) => letter.toUpperCase()) as ExportName<Name>;
  return { words: name.split(' '), summary, load: async () => (await loadModule())[exported] };
};
/** Like `listed`, for a command that the default help shows. */
export const common: typeof listed = (name, loadModule, summary) => ({
  ...listed(name, loadModule, summary),
  common: true,
});

/** Puts commands under a word such as `group`. Their modules export them without that word. */
export const under = (noun: string, commands: readonly ListedCommand[]): ListedCommand[] =>
  commands.map((command) => ({ ...command, words: [noun, ...command.words] }));

export const loadAll = (commands: readonly ListedCommand[]): Promise<LoadedCommand[]> =>
  Promise.all(commands.map(async (command) => ({ ...command, ...(await command.load()) })));
