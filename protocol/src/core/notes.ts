/**
 * Notes and warnings. Programs decide by a note's code, severity and subject, and only show its
 * text.
 */
import { NOTE_SEVERITIES, type NoteCode } from './note-codes.ts';

/**
 * `info` explains a result, a `warning` can change a decision, and `critical` says that the
 * numbers may be wrong beyond their intervals.
 */
export type NoteSeverity = 'info' | 'warning' | 'critical';

/**
 * The things that a note concerns, by their names. It holds no number of an answer and no cell of a
 * record.
 */
export interface NoteSubject {
  readonly table?: string;
  readonly columns?: readonly string[];
  /** Terms of a model. */
  readonly terms?: readonly string[];
  /** Vaults, or the sites of a trial. */
  readonly sites?: readonly string[];
}

export interface Note {
  readonly code: NoteCode;
  readonly severity: NoteSeverity;
  readonly about: NoteSubject;
  /** For people. Unlike the other fields, it may quote an answer or a record. */
  readonly text: string;
}

export const noteOf = (code: NoteCode, text: string, about: NoteSubject = {}): Note => ({
  code,
  severity: NOTE_SEVERITIES[code],
  about,
  text,
});

/** The sentences that a printer shows, and that released formats hold. */
export const textsOf = (notes: readonly Note[]): string[] => notes.map(({ text }) => text);

/** Puts the name of a file, step or site in front of a note's text, and adds to its subject. */
export const prefixedNote = (prefix: string, note: Note, about: NoteSubject = {}): Note => ({
  ...note,
  about: { ...note.about, ...about },
  text: `${prefix}${note.text}`,
});

/**
 * Leaves out the notes that would repeat a sentence, either an earlier one of theirs or one of
 * `said`.
 */
export function distinctNotes<N extends Note>(notes: readonly N[], said: readonly Note[] = []): N[] {
  const seen = new Set(textsOf(said));
  return notes.filter(({ text }) => {
    const isNew = !seen.has(text);
    seen.add(text);
    return isNew;
  });
}
