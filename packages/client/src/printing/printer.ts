/** Where a result is printed: a terminal, or a file in memory. */
import type { Note, Tool } from '@scs/protocol/core';
import type { TextStyle } from '../sql/output/text.ts';

export interface Printer extends TextStyle {
  readonly out: (line: string) => void;
  readonly outBytes: (bytes: Uint8Array) => void;
  /** Gets the warnings and notes for which the format has no place. */
  readonly err: (line: string) => void;
  /** Gets all of a result's warnings and notes as values, in every format. */
  readonly onNotes?: ((notes: readonly Note[]) => void) | undefined;
  /** Gets the CSV of each statement, if an answer is printed as CSV. */
  readonly onTables?: ((tables: readonly string[]) => void) | undefined;
  /** Gets the value of a result that is printed as JSON. */
  readonly onJson?: ((value: object) => void) | undefined;
  /** The front end in whose words the full notes are. `tool` words only the brief ones. */
  readonly notesFor?: Tool | undefined;
  readonly now: () => Date;
}

export const printJson = ({ out, onJson }: Printer, value: object): void => {
  onJson?.(value);
  out(JSON.stringify(value, null, 2));
};
