/** The notes that a result of any kind may have. */
import { noteOf, type Note, type NoteSubject } from '@scs/protocol/core';
import { PILOT_CAVEAT } from '@scs/protocol/governance';
import { coverageWarning, type Coverage } from '@scs/protocol/task';

export const PROVISIONAL = noteOf('provisional-result', 'Provisional: the challenge window is still open.');
export const IMPORTS_UNKNOWN = noteOf(
  'imports-unknown',
  'It is not known whether the Vaults have imported records since this answer.',
);
export const OF_PILOT = noteOf('pilot-group', PILOT_CAVEAT);

export const aboutLacking = ({ missing = [], unsupplied = [] }: Partial<Coverage> = {}): NoteSubject => ({
  sites: [...missing, ...unsupplied].map(({ vault }) => vault),
  columns: [...new Set(unsupplied.flatMap(({ columns }) => columns))],
});

export const incompleteNotes = (coverage: Coverage | undefined): Note[] => {
  const text = coverageWarning(coverage);
  return text === undefined ? [] : [noteOf('incomplete-result', text, aboutLacking(coverage))];
};

/** `text` is the protocol's warning of an unanswered challenge, if there is one. */
export const unconfirmedNotes = (text: string | undefined): Note[] =>
  text === undefined ? [] : [noteOf('unconfirmed-result', text)];
