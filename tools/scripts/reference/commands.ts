/** The reference of the command line, made from the declarations of the commands. */
import { EXAMPLES } from '../../../cli/src/commands/lists/examples.ts';
import { spellingOf } from '../../../cli/src/shell/command.ts';
import type { LoadedCommand } from '../../../cli/src/shell/listed-command.ts';
import { wrapped } from '../../../protocol/scripts/wrapped.ts';
import { code, codeBlock, link, page, prose, table, withFullStop } from './markdown.ts';

/** A flag that so many commands share is described once. */
const MIN_COMMON_USES = 15;

interface Flag {
  /** Such as `-n, --namespace NAME`. */
  readonly spelling: string;
  readonly meaning: string;
}
/** The common flags by their spelling, with the least frequent first. */
type CommonFlags = ReadonlyMap<string, Flag>;

const nameOf = (command: LoadedCommand): string => command.words.join(' ');

const flagsOf = ({ options }: LoadedCommand): Flag[] =>
  Object.entries(options).map(([name, option]) => ({ spelling: spellingOf(name, option), meaning: option.help }));

/** Turns `-n, --namespace NAME` into `--namespace`. */
const longNameOf = ({ spelling }: Flag): string => spelling.replace(/^-\w, /, '').replace(/ .*/, '');

/** Returns the flags that many commands describe alike, each with its commonest text. */
const commonFlagsOf = (commands: readonly LoadedCommand[]): CommonFlags => {
  const usesByText = Map.groupBy(commands.flatMap(flagsOf), ({ spelling, meaning }) => `${spelling} ${meaning}`);
  const leastFrequentFirst = [...usesByText.values()]
    .filter((uses) => uses.length >= MIN_COMMON_USES)
    .toSorted((a, b) => a.length - b.length)
    .map((uses) => uses[0]!);
  // Where a flag has two texts, the more frequent one overwrites the other.
  return new Map(leastFrequentFirst.map((flag) => [flag.spelling, flag]));
};

const flagTable = (flags: readonly Flag[]): string =>
  table(
    ['Flag', 'Description'],
    flags.map(({ spelling, meaning }) => [code(spelling), meaning.split('\n').map(prose).join('<br>')]),
  );

/** Indented lines and aligned columns are examples or lists, whose layout carries meaning. */
const hasLayout = (paragraph: string): boolean => / {2}/.test(paragraph);

const textBlocks = (text: string | undefined): string[] => {
  const paragraphs = text?.split(/\n{2,}/) ?? [];
  return paragraphs.map((paragraph) =>
    hasLayout(paragraph) ? codeBlock('text', paragraph) : wrapped(prose(paragraph)),
  );
};

const commonFlagsLine = (flags: readonly Flag[]): string => {
  const names = flags.map((flag) => code(longNameOf(flag)));
  return wrapped(`${link('Common flags', 'Common flags')}: ${names.join(', ')}.`);
};

const asSentence = (text: string): string => withFullStop(text.replace(/^./, (first) => first.toUpperCase()));

const commandSection = (command: LoadedCommand, common: CommonFlags): string[] => {
  const isCommon = ({ spelling, meaning }: Flag): boolean => common.get(spelling)?.meaning === meaning;
  const ownFlags = flagsOf(command).filter((flag) => !isCommon(flag));
  const commonFlags = flagsOf(command).filter(isCommon);
  const example = EXAMPLES[nameOf(command)];

  const blocks = [`## ${nameOf(command)}`, prose(asSentence(command.summary)), codeBlock('text', command.usage)];
  blocks.push(...textBlocks(command.about));
  if (ownFlags.length > 0) blocks.push(flagTable(ownFlags));
  blocks.push(...textBlocks(command.footer));
  if (example) blocks.push('For example:', codeBlock('sh', example));
  if (commonFlags.length > 0) blocks.push(commonFlagsLine(commonFlags));
  return blocks;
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
    flagTable([...common.values()].toReversed()),
    ...commands.flatMap((command) => commandSection(command, common)),
  ]);
};
