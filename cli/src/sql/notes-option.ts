/** `--notes` turns a brief answer into one with all notes. */
import { briefText, lastingNotes, notesIn, type Quote, type Tool } from '@scs/client/sql';
import { distinctNotes, type Note } from '@scs/protocol/core';
import type { Invocation, Options } from '../shell/command.ts';

export const NOTES_OPTION = {
  notes: { help: 'show all notes in full, not only the warnings that could change a decision' },
} satisfies Options;

type Given = Invocation<'output', 'notes'>;

/** The other formats go to programs and their logs, which get every note. */
export const isBrief = ({ text, flag }: Given): boolean => text('output') === 'text' && !flag('notes');

export const printerOf = (invocation: Given, tool?: Tool) => ({ ...invocation, isBrief: isBrief(invocation), tool });

export const noteLine = ({ severity, text }: Note): string => `${severity === 'info' ? 'Note' : 'Warning'}: ${text}`;

/** Prints a quote's notes before the payment. A stored answer shows the lasting ones itself. */
export const printQuote = (invocation: Given, quote: Quote, today?: string, tool: Tool = 'command'): void => {
  if (today) invocation.err(`current_date is ${today}.`);
  const notes = distinctNotes(quote.warnings, quote.isStored ? lastingNotes(quote) : []);
  for (const note of notesIn(tool, notes))
    invocation.err(noteLine(isBrief(invocation) ? { ...note, text: briefText(note, { tool }) } : note));
};
