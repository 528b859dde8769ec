/**
 * Generates the completion program that kubectl runs, from the table of commands. It is a shell
 * script, so pressing tab starts no Node. It prints one candidate per line, and finally `:4` for
 * "no files" or `:0` for "files".
 */
import { spellingsOf, type LoadedCommand } from './listed-command.ts';

export const quoted = (text: string): string => `'${text.replaceAll("'", `'\\''`)}'`;
const offer = (candidates: readonly string[]): string => `offer ${candidates.map(quoted).join(' ')}`;

/** The words that may follow `start`, each with its summary where it ends a command. */
const wordsAfter = (commands: readonly LoadedCommand[], start: readonly string[]): string[] => {
  const below = commands.filter(
    ({ words }) => words.length > start.length && start.every((word, i) => words[i] === word),
  );
  return [...Map.groupBy(below, ({ words }) => words[start.length]!)].map(([word, subcommands]) => {
    const exact = subcommands.find(({ words }) => words.length === start.length + 1);
    return `${word}\t${exact?.summary ?? [...new Set(subcommands.map(({ words }) => words[start.length + 1]))].join(', ')}`;
  });
};

/**
 * Returns the shell line that completes a command's argument. The first line of a command's usage
 * names its argument: a task, a Vault, or a choice like `bash|zsh`.
 */
const argumentsOf = (
  commands: readonly LoadedCommand[],
  { words, usage, arguments: maxArguments }: LoadedCommand,
): string => {
  const firstArgument = usage.split(/\s+/)[2 + words.length] ?? '';
  if (firstArgument.includes('task/')) return 'objects tasks.scp.symphony.foundation task/';
  if (words[0] === 'vault') return 'objects vaults.scp.symphony.foundation';
  const choices = [
    ...(/^[a-z-]+(\|[a-z-]+)+$/.test(firstArgument) ? firstArgument.split('|') : []),
    ...wordsAfter(commands, words),
  ];
  return choices.length === 0 && maxArguments ? 'files' : offer(choices);
};

/** Returns a command's branch of the script's `case` statement. */
const caseOf = (commands: readonly LoadedCommand[], command: LoadedCommand): string => {
  const options = Object.entries(command.options);
  const flagsWithValue = options.flatMap(([name, { value, short }]) =>
    value ? [`--${name}`, ...(short ? [`-${short}`] : [])] : [],
  );
  const patterns = spellingsOf(command).map((words) => `'${words.join(' ')} '*`);
  return `  ${patterns.join('|')})
    case $previous in ${['--', ...flagsWithValue].join('|')}) files ;; esac
    case $current in -*) ${offer([...options.map(([name]) => `--${name}`), '--help'])} ;; esac
    ${argumentsOf(commands, command)} ;;`;
};

export const completer = (commands: readonly LoadedCommand[]): string => {
  const nouns = new Set(commands.flatMap(({ words }) => (words.length > 1 ? [words.slice(0, -1).join(' ')] : [])));
  for (const { words } of commands) nouns.delete(words.join(' '));
  const longestFirst = commands.toSorted((a, b) => b.words.length - a.words.length);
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
${[...nouns].map((noun) => `  '${noun} ') ${offer(wordsAfter(commands, noun.split(' ')))} ;;`).join('\n')}
${longestFirst.map((command) => caseOf(commands, command)).join('\n')}
esac
offer`;
};
