/** The reference of the command line, made from the text that each command prints for `--help`. */
import type { LoadedCommand } from '../../cli/src/shell/listed-command.ts';
import { wrapped } from '../../protocol/scripts/wrapped.ts';
import { code, codeBlock, link, page, prose, table, withFullStop } from './markdown.ts';

/** For example `  -f, --file FILE   manifest of the Task`. A flag's value has no small letters. */
const FLAG_LINE = /^ {2}((?:-\w, )?--[\w-]+(?: [A-Z][^a-z\s]*(?=\s|$))?)\s*(.*)$/;
const CONTINUED_LINE = /^ {3,}(\S.*)$/;

const nameOf = (command: LoadedCommand): string => command.words.join(' ');

/** Splits a paragraph of help into its flags and the lines that describe no flag. */
const splitFlags = (paragraph: string): { flags: [string, string][]; others: string[] } => {
  const flags: [string, string][] = [];
  const others: string[] = [];
  let current: [string, string] | undefined;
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

const paragraphBlocks = (paragraph: string): string[] => {
  const { flags, others } = splitFlags(paragraph);
  const rows = flags.map(([flag, meaning]) => [code(flag), meaning.split('<br>').map(prose).join('<br>')]);
  const text = others.join('\n');
  // Indented lines and aligned columns are examples or lists, whose layout carries meaning.
  const rendered = / {2}/.test(text) ? codeBlock('text', text) : wrapped(prose(text));
  return [...(text === '' ? [] : [rendered]), ...(rows.length > 0 ? [table(['Flag', 'Description'], rows)] : [])];
};

/** Throws when the help leaves out a flag that the command takes. */
const commandSection = (command: LoadedCommand): string[] => {
  const mentioned = new Set(command.help.match(/(?<=--)[\w-]+/g));
  const missing = Object.keys(command.options).find((flag) => !mentioned.has(flag));
  if (missing !== undefined)
    throw new Error(`The help of "${nameOf(command)}" does not mention its flag --${missing}.`);
  const [usage = '', ...paragraphs] = command.help.split(/\n{2,}/);
  const summary = withFullStop(command.summary.replace(/^./, (first) => first.toUpperCase()));
  return [`## ${nameOf(command)}`, prose(summary), codeBlock('text', usage), ...paragraphs.flatMap(paragraphBlocks)];
};

export const commandsPage = (commands: readonly LoadedCommand[]): string =>
  page('cli/src/commands', [
    '# Commands',
    'These are all commands of the plugin `kubectl symphony`. `kubectl symphony COMMAND --help` prints the\nsame text in a terminal.',
    table(
      ['Command', 'Purpose'],
      commands.map((command) => [link(code(nameOf(command)), nameOf(command)), prose(command.summary)]),
    ),
    'The exit code is 0 on success, 1 for a problem that you can fix, 2 for wrong usage, and 70 for a bug\nin the plugin.',
    ...commands.flatMap(commandSection),
  ]);
