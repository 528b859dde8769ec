/**
 * A Task carries the lasting notes of its quote, so that its answer shows them later. They have an
 * annotation of their own, because released plugins refuse a presentation with a further field.
 */
import * as z from 'zod';
import {
  encodeCanonical,
  isNoteCode,
  noteOf,
  parseJsonAs,
  sign,
  utf8,
  verifySignature,
  type Note,
} from '@scs/protocol/core';
import { GROUP, type Task, type TaskSpec } from '@scs/protocol/resources';
import { inOneLine } from '../one-line.ts';

export const NOTES = `${GROUP}/notes`;
/** The presentation and a manifest's own annotations leave this much room. */
const MAX_BYTES = 4096;
const SIGNATURE_LENGTH = 128;

const names = z.array(z.string()).exactOptional();
export const NoteKind = z.object({
  code: z.string(),
  about: z.object({ table: z.string().exactOptional(), columns: names, terms: names, sites: names }),
});
const Carried = z.array(NoteKind.extend({ text: z.string() }));
const OMITTED = noteOf('stored-note', 'This Task had no room for further warnings. Explain its SQL to see them.');
const DAMAGED = noteOf(
  'stored-note',
  `The warnings in this Task's annotation ${NOTES} were changed, and are not shown. Explain its SQL to see them.`,
);

const messageOf = ({ authorization }: TaskSpec, json: string): Uint8Array =>
  Buffer.concat([utf8('SCS::notes::v1'), encodeCanonical({ task: authorization?.signature ?? '', json })]);

const jsonOf = (notes: readonly Note[]): string => JSON.stringify(Carried.parse(notes));

/** The signature in hex, and then the notes as JSON. `seed` is the key that signed `spec`. */
export const notesAnnotation = (spec: TaskSpec, notes: readonly Note[], seed: string): string => {
  const kept: Note[] = [];
  for (const note of notes) if (Buffer.byteLength(jsonOf([...kept, note, OMITTED])) <= MAX_BYTES) kept.push(note);
  const json = jsonOf(kept.length < notes.length ? [...kept, OMITTED] : kept);
  return sign(seed, messageOf(spec, json)) + json;
};

export const carriedNotes = ({ metadata, spec }: Pick<Task, 'metadata' | 'spec'>): Note[] => {
  const annotation = metadata.annotations?.[NOTES];
  if (annotation === undefined || !spec.authorization) return [];
  const json = annotation.slice(SIGNATURE_LENGTH);
  const signature = annotation.slice(0, SIGNATURE_LENGTH);
  const notes =
    verifySignature(spec.authorization.publicKey, messageOf(spec, json), signature) && parseJsonAs(Carried, json);
  if (!notes) return [DAMAGED];
  // Another submitter or a later release may have written them.
  return notes.map(({ code, text, about }) => noteOf(isNoteCode(code) ? code : 'stored-note', inOneLine(text), about));
};
