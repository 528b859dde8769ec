/** `--notes` turns a brief answer into one with all notes. */
import type { Tool } from '@scs/client/sql';
import type { Invocation, Options } from '../shell/command.ts';

export const NOTES_OPTION = {
  notes: { help: 'show all notes in full, not only the warnings that could change a decision' },
} satisfies Options;

type Given = Invocation<'output', 'notes'>;

/** The other formats go to programs and their logs, which get every note. */
export const isBrief = ({ text, flag }: Given): boolean => text('output') === 'text' && !flag('notes');

export const printerOf = (invocation: Given, tool?: Tool) => ({ ...invocation, isBrief: isBrief(invocation), tool });
