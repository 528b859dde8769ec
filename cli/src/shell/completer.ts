/**
 * Generates the completion program that kubectl runs, from the table of commands. It is a shell
 * script, so pressing tab starts no Node. It prints one candidate per line, and finally `:4` for
 * "no files" or `:0` for "files".
 */
import { shellWord } from '@scs/runtime/escapes';
import type { LoadedCommand } from './listed-command.ts';

const offer = (candidates: readonly string[]): string => `offer ${candidates.map(shellWord).join(' ')}`;

/**
 * Lists the words that may follow `typed`. After a tab, each has its summary if it ends a command,
 * or else the words that may follow it in turn.
 */
const wordsAfter = (commands: readonly LoadedCommand[], typed: readonly string[]): string[] => {
  const depth = typed.length;
  const matching = commands.filter(({ words }) => words.length > depth && typed.every((word, i) => words[i] === word));
  const byNextWord = Map.groupBy(matching, ({ words }) => words[depth]!);
  return [...byNextWord].map(([word, subcommands]) => {
    const completed = subcommands.find(({ words }) => words.length === depth + 1);
    const laterWords = new Set(subcommands.map(({ words }) => words[depth + 1]));
    const description = completed?.summary ?? [...laterWords].join(', ');
    return `${word}\t${description}`;
  });
};

/** A usage line has these before the command's own words. */
const PROGRAM_WORDS = ['kubectl', 'symphony'];
const CHOICE_OF_WORDS = /^[a-z-]+(\|[a-z-]+)+$/;

/**
 * Returns the shell line that completes a command's argument. The first line of a command's usage
 * names its argument: a task, a Vault, or a choice like `bash|zsh`.
 */
const argumentCompletion = (
  commands: readonly LoadedCommand[],
  { words, usage, arguments: maxArguments }: LoadedCommand,
): string => {
  const firstArgument = usage.split(/\s+/)[PROGRAM_WORDS.length + words.length] ?? '';
  if (firstArgument.includes('task/')) return 'objects tasks.scp.symphony.foundation task/';
  if (words[0] === 'vault') return 'objects vaults.scp.symphony.foundation';
  const choices = CHOICE_OF_WORDS.test(firstArgument) ? firstArgument.split('|') : [];
  const candidates = [...choices, ...wordsAfter(commands, words)];
  return candidates.length === 0 && maxArguments ? 'files' : offer(candidates);
};

const flagsWithValue = ({ options }: LoadedCommand): string[] =>
  Object.entries(options)
    .filter(([, option]) => option.value)
    .flatMap(([name, { short }]) => (short ? [`--${name}`, `-${short}`] : [`--${name}`]));

/** Returns a command's branch of the script's `case` statement. */
const commandBranch = (commands: readonly LoadedCommand[], command: LoadedCommand): string => {
  const wordsBeforeFile = ['--', ...flagsWithValue(command)];
  const longFlags = [...Object.keys(command.options), 'help'].map((name) => `--${name}`);
  return `  '${command.words.join(' ')} '*)
    case $previous in ${wordsBeforeFile.join('|')}) files ;; esac
    case $current in -*) ${offer(longFlags)} ;; esac
    ${argumentCompletion(commands, command)} ;;`;
};

/** Returns a branch for each noun, such as `vault`, that has subcommands but is no command. */
const nounBranches = (commands: readonly LoadedCommand[]): string[] => {
  const subcommands = commands.filter(({ words }) => words.length > 1);
  const nouns = new Set(subcommands.map(({ words }) => words.slice(0, -1).join(' ')));
  for (const { words } of commands) nouns.delete(words.join(' '));
  return [...nouns].map((noun) => `  '${noun} ') ${offer(wordsAfter(commands, noun.split(' ')))} ;;`);
};

/**
 * Returns the script. `$current` is the word to complete, `$typed` all words before it, and
 * `$previous` the last of those. `files`, `offer` and `objects` each print an answer and exit.
 */
export const completer = (commands: readonly LoadedCommand[]): string => {
  // The shell takes the first branch that matches.
  const longestFirst = commands.toSorted((a, b) => b.words.length - a.words.length);
  const commandBranches = longestFirst.map((command) => commandBranch(commands, command));
  return `#!/bin/sh
# Written by kubectl symphony completion.
typed= previous= namespace= context= kubeconfig=
while [ $# -gt 1 ]; do
  case $previous in -n|--namespace) namespace=$1 ;; --context) context=$1 ;; --kubeconfig) kubeconfig=$1 ;; esac
  case $1 in --namespace=*) namespace=\${1#*=} ;; --context=*) context=\${1#*=} ;; --kubeconfig=*) kubeconfig=\${1#*=} ;; esac
  typed="$typed$1 " previous=$1
  shift
done
current=$1
files() { echo :0; exit; }
offer() {
  for word; do case $word in "$current"*) printf '%s\\n' "$word" ;; esac; done
  echo :4; exit
}
objects() {
  offer $(kubectl get "$1" -o name --request-timeout=2s --namespace="$namespace" --context="$context" --kubeconfig="$kubeconfig" \\
    2>/dev/null | sed "s|.*/|$2|")
}
case $previous in -n|--namespace) objects namespaces ;; esac
case $typed in
  ''|'help ') ${offer(wordsAfter(commands, []))} ;;
${nounBranches(commands).join('\n')}
${commandBranches.join('\n')}
esac
offer`;
};
