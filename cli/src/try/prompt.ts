/** The prompt of `try`. As in psql, a statement ends with a semicolon. */
import { ScsError } from '@scs/client/core';
import { findTable } from '@scs/client/planner';
import { describeLines } from '@scs/client/sql';
import type { Trial } from '@scs/trial';
import type { Invocation, Terminal } from '../shell/command.ts';

const HELP = 'End a statement with a semicolon. \\d describes the tables, \\d NAME one of them, and \\q ends.';
const LEAVING = /^(\\q|quit|exit);?$/i;

const describe = async (trial: Trial, name: string): Promise<string> => {
  const tables = await trial.tables();
  const all = tables.map(({ table }) => table);
  const found = name === '' ? undefined : findTable(name, all);
  if (typeof found === 'string') return found;
  const wanted = tables.filter(({ table }) => !found || table === found);
  return wanted.map((table) => describeLines(table).join('\n')).join('\n\n');
};

/** Runs until the input ends. A refusal is printed, and the prompt goes on. */
export const runPrompt = async (
  { out, err, signal }: Invocation,
  terminal: Terminal,
  trial: Trial,
  answer: (text: string) => Promise<void>,
): Promise<void> => {
  err(trial.warning.text);
  err(HELP);
  let typed = '';
  for await (const line of terminal(() => (typed === '' ? 'try> ' : '...> '))) {
    const command = typed === '' || line.startsWith('\\') ? line.trim() : '';
    if (LEAVING.test(command)) return;
    if (/^\\d\b/.test(command)) out(await describe(trial, command.slice(2).replace(';', '').trim()));
    else if (/^(\\|help;?$)/i.test(command)) err(HELP);
    else if (typed !== '' || command !== '') typed += `${line}\n`;
    if (!typed.trimEnd().endsWith(';')) continue;
    const text = typed;
    typed = '';
    await answer(text).catch((cause: unknown) => {
      if (signal.aborted || !(cause instanceof ScsError)) throw cause;
      err(`${cause.message} (${cause.code})`);
    });
  }
};
