/** The prompt of `try`. As in psql, a statement ends with a semicolon. */
import { budgetName } from '@scs/protocol/governance';
import { ScsError } from '@scs/client/core';
import { findTable } from '@scs/client/planner';
import { describeLines, type PrintableTrial } from '@scs/client/sql';
import type { Trial } from '@scs/trial';
import type { Invocation, Terminal } from '../shell/command.ts';

const HELP = 'End a statement with a semicolon. \\d describes the tables, \\d NAME one of them, and \\q ends.';
const QUIT_COMMAND = /^(\\q|quit|exit);?$/i;
const DESCRIBE_COMMAND = /^\\d\b/;
/** Any unknown command with a backslash also gets the help. */
const HELP_COMMAND = /^(\\|help;?$)/i;

/** Answers `\d` or `\d NAME`. For an unknown name, it returns the planner's message. */
const describeTables = async (trial: Trial, command: string): Promise<string> => {
  const name = command.replace(DESCRIBE_COMMAND, '').replace(';', '').trim();
  const tables = await trial.tables();
  const definitions = tables.map(({ table }) => table);
  const match = name === '' ? undefined : findTable(name, definitions);
  if (typeof match === 'string') return match;
  const wanted = tables.filter(({ table }) => !match || table === match);
  return wanted.map((table) => describeLines(table).join('\n')).join('\n\n');
};

/** A group answers a repeated question for free, and a trial does not. So this is an upper limit. */
const runningTotal = (charges: readonly PrintableTrial[]): string => {
  const percent = charges.reduce((sum, { budget }) => sum + Number.parseFloat(budget), 0);
  const rounded = Number(percent.toPrecision(3));
  const excess = rounded > 100 ? ' That is more than you would have.' : '';
  return `These ${charges.length} questions would take up to ${rounded}% of ${budgetName(charges[0]!.budgetPeriod)}.${excess}`;
};

/** Runs until the input ends. A refusal is printed, and the prompt goes on. */
export const runPrompt = async (
  { out, err, signal }: Invocation,
  terminal: Terminal,
  trial: Trial,
  answer: (text: string) => Promise<PrintableTrial | undefined>,
): Promise<void> => {
  err(trial.warning.text);
  err(HELP);
  const charges: PrintableTrial[] = [];
  let pending = '';
  for await (const line of terminal(() => (pending === '' ? 'try> ' : '...> '))) {
    // Inside an unfinished statement, only a line that begins with a backslash is a command.
    const isInStatement = pending !== '' && !line.startsWith('\\');
    const trimmed = line.trim();
    if (isInStatement) pending += `${line}\n`;
    else if (QUIT_COMMAND.test(trimmed)) return;
    else if (DESCRIBE_COMMAND.test(trimmed)) out(await describeTables(trial, trimmed));
    else if (HELP_COMMAND.test(trimmed)) err(HELP);
    else if (trimmed !== '') pending = `${line}\n`;

    if (!pending.trimEnd().endsWith(';')) continue;
    const text = pending;
    pending = '';
    const charge = await answer(text).catch((cause: unknown) => {
      if (signal.aborted || !(cause instanceof ScsError)) throw cause;
      err(`${cause.message} (${cause.code})`);
    });
    if (!charge) continue;
    charges.push(charge);
    if (charges.length > 1) err(runningTotal(charges));
  }
};
