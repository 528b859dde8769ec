/** The reference of the command line, made from the declarations of the commands. */
import { EXAMPLES } from '../../../cli/src/commands/lists/examples.ts';
import { meaningOf, spellingOf } from '../../../cli/src/shell/command.ts';
import type { LoadedCommand } from '../../../cli/src/shell/listed-command.ts';
import { wrapped } from '../../../protocol/scripts/wrapped.ts';
import { code, codeBlock, link, page, prose, table, withFullStop } from './markdown.ts';

/** A flag that so many commands share is described once. */
const COMMON_FROM = 15;

type Flag = [name: string, meaning: string];
type CommonFlags = ReadonlyMap<string, string>;

const nameOf = (command: LoadedCommand): string => command.words.join(' ');

const flagsOf = ({ options }: LoadedCommand): Flag[] =>
  Object.entries(options).map(([name, option]) => [spellingOf(name, option), meaningOf(option)]);

/** Returns the flags that many commands describe alike, each with its commonest text. */
const commonFlagsOf = (commands: readonly LoadedCommand[]): CommonFlags => {
  const flags = commands.flatMap(flagsOf);
  const uses = [...Map.groupBy(flags, (flag) => flag.join(' ')).values()];
  const frequent = uses.filter((occurrences) => occurrences.length >= COMMON_FROM);
  // Where a flag has two texts, the later entry of a Map wins.
  return new Map(frequent.toSorted((a, b) => a.length - b.length).flat());
};

const flagTable = (flags: readonly Flag[]): string =>
  table(
    ['Flag', 'Description'],
    flags.map(([flag, meaning]) => [code(flag), meaning.split('\n').map(prose).join('<br>')]),
  );

/** Indented lines and aligned columns are examples or lists, whose layout carries meaning. */
const textBlocks = (text: string | undefined): string[] =>
  (text?.split(/\n{2,}/) ?? []).map((paragraph) =>
    / {2}/.test(paragraph) ? codeBlock('text', paragraph) : wrapped(prose(paragraph)),
  );

const commandSection = (command: LoadedCommand, common: CommonFlags): string[] => {
  const summary = withFullStop(command.summary.replace(/^./, (first) => first.toUpperCase()));
  const specific = flagsOf(command).filter(([flag, meaning]) => common.get(flag) !== meaning);
  const shared = flagsOf(command).filter(([flag, meaning]) => common.get(flag) === meaning);
  const names = shared.map(([flag]) => code(flag.replace(/^-\w, /, '').replace(/ .*/, '')));
  const example = EXAMPLES[nameOf(command)];
  return [
    `## ${nameOf(command)}`,
    prose(summary),
    codeBlock('text', command.usage),
    ...textBlocks(command.about),
    ...(specific.length > 0 ? [flagTable(specific)] : []),
    ...textBlocks(command.footer),
    ...(example ? ['For example:', codeBlock('sh', example)] : []),
    ...(command.formerly ?? []).map((spelling) => `The older spelling ${code(spelling)} still works.`),
    ...(names.length > 0 ? [wrapped(`${link('Common flags', 'Common flags')}: ${names.join(', ')}.`)] : []),
  ];
};

export const commandsPage = (commands: readonly LoadedCommand[]): string => {
  const common = commonFlagsOf(commands);
  return page('cli/src/commands', [
    '# Commands',
    'These are all commands of the plugin `kubectl symphony`. `kubectl symphony COMMAND --help` prints the\nsame text in a terminal.',
    table(
      ['Command', 'Purpose'],
      commands.map((command) => [link(code(nameOf(command)), nameOf(command)), prose(command.summary)]),
    ),
    'The exit code is 0 on success, 1 for a problem that you can fix, 2 for wrong usage, and 70 for a bug\nin the plugin.',
    '## Common flags',
    flagTable([...common].toReversed()),
    ...commands.flatMap((command) => commandSection(command, common)),
  ]);
};
