import type { Note, Tool } from '@scs/protocol/core';
import type { FileMapping, KeptRecords } from '@scs/trial';

/** The caller of a trial gives these besides its options. */
export interface TrialHooks {
  /** Gets the lines that matter only while the user waits. */
  readonly progress?: (line: string) => void;
  /** Gets the notes on the files as values, besides their lines. */
  readonly onNotes?: (notes: readonly Note[]) => void;
  /** Prints only the warnings that could change a decision. `onNotes` still gets all. */
  readonly isBrief?: boolean;
  /** The front end in whose words the notes on the files are, if it is not a command. */
  readonly tool?: Tool;
  /** Each `--mapping` overrides these. */
  readonly mappings?: readonly FileMapping[];
  /** Opens the files, and may reuse the records of an earlier question. */
  readonly open?: KeptRecords['open'];
}
