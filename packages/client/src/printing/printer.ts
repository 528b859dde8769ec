/** Where a result is printed: a terminal, or a file in memory. */
import type { Note } from '@scs/protocol/core';
export interface Printer {
  readonly out: (line: string) => void;
  readonly outBytes: (bytes: Uint8Array) => void;
  /** Gets the warnings and notes for which the format has no place. */
  readonly err: (line: string) => void;
  /** Gets all of a result's warnings and notes as values, in every format. */
  readonly onNotes?: ((notes: readonly Note[]) => void) | undefined;
  /** Text then has only the warnings that could change a decision, and one closing line. */
  readonly isBrief?: boolean;
  readonly now: () => Date;
}
