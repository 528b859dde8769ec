/** The reference of the command line, made from the text that each command prints for `--help`. */
import type { LoadedCommand } from '../../cli/src/shell/listed-command.ts';
import { wrapped } from '../../protocol/scripts/wrapped.ts';
import { code, codeBlock, link, page, prose, table, withFullStop } from './markdown.ts';

/** For example `  -f, --file FILE   manifest of the Task`. A flag's value has no small letters. */
const FLAG_LINE = /^ {2}((?:-\w, )?--[\w-]+(?: [A-Z][^a-z\s]*(?=\s|$))?)\s*(.*)$/;
const CONTINUED_LINE = /^ {3,}(\S.*)$/;
/** A flag that so many commands share is described once. */
const COMMON_FROM = 15;

type Flag = [name: string, meaning: string];
type CommonFlags = ReadonlyMap<string, string>;

const nameOf = (command: LoadedCommand): string => command.words.join(' ');

/** Splits a paragraph of help into its flags and the lines that describe no flag. */
const splitFlags = (paragraph: string): { flags: Flag[]; others: string[] } => {
  const flags: Flag[] = [];
  const others: string[] = [];
  let current: Flag | undefined;
  for (const line of paragraph.split('\n')) {
    const [flag, continued] = [FLAG_LINE.exec(line), CONTINUED_LINE.exec(line)];
    if (flag) {
      current = [flag[1]!, flag[2]!];
      flags.push(current);
    } else if (current && continued) {
      current[1] += `<br>${continued[1]}`;
    } else {
      current = undefined;
      others.push(line);
    }
  }
  return { flags, others };
};

/** Returns the flags that many commands describe alike, each with its commonest text. */
const commonFlagsOf = (commands: readonly LoadedCommand[]): CommonFlags => {
  const flags = commands.flatMap((command) => splitFlags(command.help).flags);
  const uses = [...Map.groupBy(flags, (flag) => flag.join(' ')).values()];
  const frequent = uses.filter((same) => same.length >= COMMON_FROM);
  // Where a flag has two texts, the later entry of a Map wins.
  return new Map(frequent.toSorted((a, b) => a.length - b.length).flat());
};

const flagTable = (flags: readonly Flag[]): string =>
  table(
    ['Flag', 'Description'],
    flags.map(([flag, meaning]) => [code(flag), meaning.split('<br>').map(prose).join('<br>')]),
  );

const paragraphBlocks = (paragraph: string, common: CommonFlags): string[] => {
  const { flags, others } = splitFlags(paragraph);
  const own = flags.filter(([flag, meaning]) => common.get(flag) !== meaning);
  const text = others.join('\n');
  // Indented lines and aligned columns are examples or lists, whose layout carries meaning.
  const rendered = / {2}/.test(text) ? codeBlock('text', text) : wrapped(prose(text));
  return [...(text === '' ? [] : [rendered]), ...(own.length > 0 ? [flagTable(own)] : [])];
};

const commandSection = (command: LoadedCommand, common: CommonFlags): string[] => {
  const [usage = '', ...paragraphs] = command.help.split(/\n{2,}/);
  const summary = withFullStop(command.summary.replace(/^./, (first) => first.toUpperCase()));
  const shared = splitFlags(command.help).flags.filter(([flag, meaning]) => common.get(flag) === meaning);
  const names = shared.map(([flag]) => code(flag.replace(/^-\w, /, '').replace(/ .*/, '')));
  return [
    `## ${nameOf(command)}`,
    prose(summary),
    codeBlock('text', usage),
    ...paragraphs.flatMap((paragraph) => paragraphBlocks(paragraph, common)),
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
