/** A command as the help lists it. Its code is loaded only when it is needed (ADR 0113). */
import type { CliCommand } from './command.ts';

export interface ListedCommand {
  /** For example ['genesis', 'build']. */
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

export const loadAll = (commands: readonly ListedCommand[]): Promise<LoadedCommand[]> =>
  Promise.all(commands.map(async (listed) => ({ ...listed, ...(await listed.load()) })));
