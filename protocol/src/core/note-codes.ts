/**
 * Every kind of note, with its severity. Codes are in lower case, which tells them from the codes
 * of errors.
 */

const OF_IMPORTS = {
  'rows-left-out': 'warning',
} as const;

const OF_ANSWERS = {
  'may-be-biased': 'warning',
} as const;

export const NOTE_SEVERITIES = { ...OF_IMPORTS, ...OF_ANSWERS };

export type NoteCode = keyof typeof NOTE_SEVERITIES;
