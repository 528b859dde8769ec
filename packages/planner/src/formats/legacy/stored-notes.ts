/**
 * Presentations, and the results that releases 6 and 7 saved, hold notes as bare sentences. These
 * patterns are part of those formats, so they don't change when a message is reworded.
 */
import { noteOf, type Note, type NoteCode } from '@scs/protocol/core';

const STORED: readonly (readonly [RegExp, NoteCode])[] = [
  [/^May be biased: a subquery/, 'noised-subquery'],
  [/^May be biased: .* had more than a row/, 'join-clipped'],
  [/^May be biased/, 'clipping-uncorrected'],
  [/^This Task only prepared/, 'preliminary-task'],
  [/^A private search .* All others are in the row/, 'keys-searched'],
  [/^A private search .* Running totals include/, 'ends-pooled'],
  [/^A private search/, 'cells-searched'],
  [/ is grouped by \d+ common value/, 'common-values-only'],
  [/ may be in several currencies/, 'currencies-listed'],
  [/^A pattern sees only/, 'pattern-on-long-text'],
  [/ gives NULL for /, 'cast-gives-null'],
  [/ is ordered by its characters and not as a date/, 'date-ordered-as-text'],
  [/^The top list is uncertain/, 'top-list-uncertain'],
  [/^A rank is unbounded where a rival/, 'rival-suppressed'],
  [/^(The answer|\d+ of \d+ cells) (is|are) suppressed/, 'cells-suppressed'],
];

/** An unknown sentence counts as a warning, so that no filter hides it. */
export const storedNote = (text: string): Note =>
  noteOf(STORED.find(([pattern]) => pattern.test(text))?.[1] ?? 'stored-note', text);
