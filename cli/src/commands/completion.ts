/**
 * `completion` sets up tab completion. The shell asks kubectl, which runs the program
 * kubectl_complete-symphony from the PATH.
 */
import { mkdir, rename, writeFile } from 'node:fs/promises';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { ScsError, UsageError } from '@scs/client/core';
import { shellWord } from '@scs/runtime/escapes';
import { defineCommand, type CliCommand } from '../shell/command.ts';
import { completer } from '../shell/completer.ts';
import { loadAll, type ListedCommand } from '../shell/listed-command.ts';

const setupByShell = new Map<string, (folder: string) => string>([
  ['bash', (folder) => `export PATH="$PATH":${folder}\nsource <(kubectl completion bash)`],
  [
    'zsh',
    (folder) =>
      `export PATH="$PATH":${folder}\n(( $+functions[compdef] )) || { autoload -Uz compinit && compinit; }\nsource <(kubectl completion zsh)`,
  ],
  ['fish', (folder) => `set -gx PATH $PATH ${folder}\nkubectl completion fish | source`],
]);

/** Several shells may start at once, so the file is written atomically. */
const installCompleter = async (folder: string, script: string): Promise<void> => {
  const file = join(folder, 'kubectl_complete-symphony');
  await mkdir(folder, { recursive: true });
  await writeFile(`${file}.${process.pid}`, `${script}\n`, { mode: 0o755 });
  await rename(`${file}.${process.pid}`, file);
};

export const completion = (commands: readonly ListedCommand[]): CliCommand =>
  defineCommand({
    usage: 'kubectl symphony completion bash|zsh|fish',
    about: `Writes the program that kubectl asks for completions into $XDG_DATA_HOME/symphony-scs (default: ~/.local/share/symphony-scs),
and prints the lines that turn it on. Bash needs the package bash-completion. Put one of these into your shell's start file:

  source <(kubectl symphony completion bash)
  source <(kubectl symphony completion zsh)
  kubectl symphony completion fish | source`,
    options: {},
    arguments: 1,
    run: async ({ positionals: [shell = ''], variable, out }) => {
      const lines = setupByShell.get(shell);
      if (!lines) throw new UsageError('Which shell? Give bash, zsh or fish.');
      const folder = join(variable('XDG_DATA_HOME') ?? join(homedir(), '.local/share'), 'symphony-scs');
      await installCompleter(folder, completer(await loadAll(commands))).catch((cause: Error) => {
        throw new ScsError(
          'FileUnwritable',
          `${folder} can't be written, so set XDG_DATA_HOME to another folder: ${cause.message}`,
        );
      });
      out(lines(shellWord(folder)));
    },
  });
