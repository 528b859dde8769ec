/**
 * A saved answer to SQL keeps the numbers that it printed, because a later release may estimate
 * otherwise. They are encrypted under a key that follows from the private result key and the
 * result, so nobody else can read them, write them, or move them to another file.
 */
import { createCipheriv, createDecipheriv, createHmac, randomBytes } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import { distinctNotes, isNoteCode, noteOf, textsOf, type Note } from '@scs/protocol/core';
import { extendedNumber, presentationJson, storedNote } from '@scs/planner/formats';
import { ScsError } from '../errors.ts';
import { NoteKind } from '../task/carried-notes.ts';
import { uncheckedNotes, unmeasuredNotes } from './output/clipping-notes.ts';
import type { PrintableAnswer } from './output/printable-answer.ts';

/** JSON writes NaN as null, which prints as an open end. */
const Interval = z.object({ low: extendedNumber.catch(-Infinity), high: extendedNumber.catch(Infinity) });
const Value = z.object({
  text: z.string().nullable(),
  raw: z.string().optional(),
  interval: Interval.extend({ unbiased: Interval.optional() }).optional(),
  mostlyNoise: z.boolean().optional(),
  mayBeBiased: z.boolean().optional(),
  isFaint: z.boolean().optional(),
  isWithheld: z.boolean().optional(),
});

/**
 * The printed rows and notes of each table. Files store this format, so later releases may only add
 * optional fields.
 */
const Printed = z.array(
  z.object({
    rows: z.array(z.array(Value.extend({ clipped: Value.optional() }))),
    suppressed: z.array(z.array(z.union([z.string(), z.boolean(), z.null()]))),
    notes: z.array(z.string()),
    /** One for each note. Absent in the saved results of releases 6 and 7. */
    noteKinds: z.array(NoteKind).optional(),
  }),
);
type Printed = z.infer<typeof Printed>;

const CIPHER = 'aes-256-gcm';
const TAG = { authTagLength: 16 };
const NONCE_BYTES = 12;

const keyOf = (resultSeed: string, sealedResult: Uint8Array): Buffer =>
  createHmac('sha256', resultSeed).update('scs printed numbers').update(sealedResult).digest();

export const printedOf = ({ tables }: PrintableAnswer): Printed => {
  const printed = tables.map(({ result, notes }) => ({ ...result, notes: textsOf(notes), noteKinds: notes }));
  return Printed.parse(JSON.parse(presentationJson(printed)));
};

export const sealPrinted = (printed: Printed, resultSeed: string, sealedResult: Uint8Array): string => {
  const nonce = randomBytes(NONCE_BYTES);
  const cipher = createCipheriv(CIPHER, keyOf(resultSeed, sealedResult), nonce, TAG);
  return Buffer.concat([nonce, cipher.update(presentationJson(printed)), cipher.final(), cipher.getAuthTag()]).toString(
    'base64',
  );
};

/** Decrypts what `sealPrinted` wrote. Throws ScsError. */
export const openPrinted = (text: string, resultSeed: string, sealedResult: Uint8Array): Printed => {
  const bytes = Buffer.from(text, 'base64');
  try {
    const cipher = createDecipheriv(CIPHER, keyOf(resultSeed, sealedResult), bytes.subarray(0, NONCE_BYTES), TAG);
    cipher.setAuthTag(bytes.subarray(-TAG.authTagLength));
    const json = Buffer.concat([cipher.update(bytes.subarray(NONCE_BYTES, -TAG.authTagLength)), cipher.final()]);
    return Printed.parse(JSON.parse(json.toString()));
  } catch {
    throw new ScsError(
      'SavedResultInvalid',
      "The file's printed numbers are damaged, or are those of another result. Remove its field printed to have them recomputed.",
    );
  }
};

const RECOMPUTED = noteOf(
  'intervals-recomputed',
  'This result does not store its printed numbers. Its intervals are recomputed, and may differ from those that an earlier release printed.',
);
const KEPT = noteOf(
  'saved-numbers',
  'These are the numbers that were saved, and this release computes others from the proven sums. To see those, remove the field printed from a copy of the file.',
);

const notesIn = ({ notes, noteKinds }: Printed[number]): Note[] =>
  notes.map((text, i) => {
    const kind = noteKinds?.[i];
    return kind && isNoteCode(kind.code) ? noteOf(kind.code, text, kind.about) : storedNote(text);
  });

/**
 * Restores the saved numbers where this release computes others. Warns then, or if none are saved.
 */
export const asPrinted = <Answer extends PrintableAnswer>(answer: Answer, printed: Printed | undefined): Answer => {
  if (!printed) return { ...answer, warnings: [...answer.warnings, RECOMPUTED] };
  const current = printedOf(answer);
  if (current.every(({ rows }, i) => isDeepStrictEqual(rows, printed[i]?.rows))) return answer;
  const tables = answer.tables.map((table, i) => {
    const saved = printed[i] ?? current[i]!;
    const { rows, suppressed } = saved;
    // A column's mark is not saved, so one that the saving release lacked needs its reason. So does an unchecked interval.
    const notes = notesIn(saved);
    const reasons = distinctNotes([...unmeasuredNotes(table.result), ...uncheckedNotes(table.result)], notes);
    return { ...table, notes: [...reasons, ...notes], result: { ...table.result, rows, suppressed } };
  });
  return { ...answer, tables, warnings: [...answer.warnings, KEPT] };
};
