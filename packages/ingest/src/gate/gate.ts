/**
 * The gate through which every file passes: in a check, a trial, an import and a source.
 * It reads only the file's notes, and `fates.ts` says which of them refuse.
 */
import { distinctNotes, type Note, type NoteCode } from '@scs/protocol/core';
import type { Mapping } from '@scs/protocol/resources';
import { printable } from '../findings.ts';
import { toYamlFlow } from '../guess/settings.ts';
import { ImportError } from '../import-error.ts';
import { importNote, type ImportNote } from '../import-note.ts';
import { fateOf, isCause } from './fates.ts';

type Accepting = Pick<Mapping, 'accept'>;
const IN_DOUBT = 'the file is refused, because answers would be wrong';

/** The entry of `mapping.accept` for a note. It names the column, so that the others are still checked. */
const entryOf = ({ code, about: { columns: [column] = [] } }: Note): string =>
  column === undefined ? code : `${code}:${column}`;

const isAccepted = (note: Note, { accept = [] }: Accepting): boolean =>
  fateOf(note) === 'ask' && (accept.includes(note.code) || accept.includes(entryOf(note)));

const causesAmong = (notes: readonly Note[], mapping: Accepting): Note[] =>
  distinctNotes(notes.filter((note) => isCause(note) && !isAccepted(note, mapping)));

const causeLines = (note: Note, text: string): string[] => {
  const accepting = `if the file is right as it is, give the mapping accept: ${toYamlFlow([entryOf(note)])}`;
  return fateOf(note) === 'ask' ? [text, accepting] : [text];
};

/** The message goes into a Vault's status, so it has each cause without its counts and values. */
const refusalFor = (causes: readonly (Note & { readonly logged?: string })[]): ImportError => {
  const listed = causes.map((note) => causeLines(note, note.logged ?? note.code).join('; '));
  return new ImportError('FileInDoubt', printable(`${IN_DOUBT}: ${listed.join('. Also, ')}`)).withCauses(causes);
};

/** Adds the causes among the notes to another refusal, so that the owner learns of all at once. */
export const withFurtherCauses = <E>(error: E, notes: readonly Note[], mapping: Accepting): E =>
  error instanceof ImportError
    ? error.withCauses(distinctNotes([...error.causes, ...causesAmong(notes, mapping)]))
    : error;

/**
 * Returns the notes of a file that may be stored. An accepted cause leaves only its name, because a
 * report outlives an erasure, and the cause may quote a person. Throws ImportError FileInDoubt.
 */
export const passGate = <N extends Note>(notes: readonly N[], mapping: Accepting): (N | ImportNote)[] => {
  const causes = causesAmong(notes, mapping);
  if (causes.length > 0) throw refusalFor(causes);
  return notes.map((note) => (isCause(note) ? importNote('accepted')`the mapping accepts ${entryOf(note)}` : note));
};

/** These may hide a revocation. The other causes are about records. */
const CAUSES_IN_CONSENTS: readonly NoteCode[] = ['merged-cells', 'ids-cut', 'impossible-phones'];

/** Returns the refusal of a file of consents, and does not throw it, because its revocations must still be stored. */
export const refusalOfConsents = (notes: readonly Note[], mapping: Accepting): ImportError | undefined => {
  const causes = causesAmong(notes, mapping).filter(({ code }) => CAUSES_IN_CONSENTS.includes(code));
  return causes.length > 0 ? refusalFor(causes) : undefined;
};

/** A setting is easier to copy from the end of a line, so each choice gets its own. */
const BEFORE_CHOICE = /; (?=(?:if|to) )/;

/** The lines that list a refusal's causes. They quote the file, so only its owner may see them. */
export const causeList = ({ causes }: ImportError): string[] =>
  causes.flatMap((note) =>
    causeLines(note, note.text.replace(/\.$/, ''))
      .flatMap((line) => line.split(BEFORE_CHOICE))
      .map((line, i) => printable(`${i === 0 ? '-' : ' '} ${line}`)),
  );

/** A refusal in full, for the file's owner alone. `ending` closes a message that has no list of causes. */
export const ownersMessage = (error: ImportError, ending = ''): string => {
  if (error.causes.length === 0) return error.message + ending;
  const opening =
    error.code === 'FileInDoubt' ? `${IN_DOUBT}:` : `${error.message}. The file is also refused for this:`;
  return [opening, ...causeList(error), 'The file passes once each cause is resolved.'].join('\n');
};
