/**
 * Notes and warnings. Programs decide by a note's code, severity and subject, and only show its
 * text.
 */
import { ifSettable, mention, msg, perTool, spellOut, type Message } from './message.ts';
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

/** A warning at a glance: what is wrong, and the one thing to do about it. */
export interface Advice {
  readonly fault: string;
  readonly remedy: Message;
}

/** `share` is a percentage, such as '26%'. Without it, any larger budget helps. */
export const moreBudget = (share?: string): Message => {
  const larger = msg`Give a larger ${mention('budget')}.`;
  return perTool(
    { result: 'Ask again with a larger budget.', study: 'Give this step a larger budget.' },
    share ? ifSettable(msg`For less noise, try ${mention('budget', share)}.`, larger) : larger,
  );
};
export const MORE_BUDGET: Message = moreBudget();

export interface Note {
  readonly code: NoteCode;
  readonly severity: NoteSeverity;
  readonly about: NoteSubject;
  /** For people. Unlike the fields above, it may quote an answer or a record. */
  readonly text: string;
  /** Replaces the text in a brief answer. */
  readonly advice?: Advice;
  /** Present if the text names a setting. The text then has the plugin's flag for it. */
  readonly wording?: Message;
}

const textFields = (wording: Message): Pick<Note, 'text' | 'wording'> =>
  typeof wording === 'string' ? { text: wording } : { text: spellOut(wording), wording };

export const wordingOf = ({ wording, text }: Note): Message => wording ?? text;

export const reworded = (note: Note, text: Message): Note => {
  const { wording: _, ...rest } = note;
  return { ...rest, ...textFields(text) };
};

export const noteOf = (code: NoteCode, text: Message, about: NoteSubject = {}): Note => ({
  code,
  severity: NOTE_SEVERITIES[code],
  about,
  ...textFields(text),
});

export const withAdvice = (note: Note, fault: string, remedy: Message): Note => ({
  ...note,
  advice: { fault, remedy },
});

/** Its text is the fault with all `remedies`. A brief answer gives only `remedy`. */
export const advisingNote = (
  code: NoteCode,
  { fault, remedies, remedy }: Advice & { readonly remedies: Message },
  about: NoteSubject = {},
): Note => withAdvice(noteOf(code, msg`${fault} ${remedies}`, about), fault, remedy);

/** The sentences that a printer shows, and that released formats hold. */
export const textsOf = (notes: readonly Note[]): string[] => notes.map(({ text }) => text);

/** Puts the name of a file, step or site in front of a note's text, and adds to its subject. */
export const prefixedNote = (prefix: string, note: Note, about: NoteSubject = {}): Note => ({
  ...note,
  about: { ...note.about, ...about },
  ...textFields(msg`${prefix}${wordingOf(note)}`),
  ...(note.advice && { advice: { ...note.advice, fault: `${prefix}${note.advice.fault}` } }),
});

/** Drops each note whose text is that of an earlier note, or of a note in `said`. */
export function distinctNotes<N extends Note>(notes: readonly N[], said: readonly Note[] = []): N[] {
  const seen = new Set(textsOf(said));
  return notes.filter(({ text }) => {
    const isNew = !seen.has(text);
    seen.add(text);
    return isNew;
  });
}
