import { expect, test } from 'vitest';
import { storedNote } from './stored-notes.ts';

test.each([
  ['May be biased: a subquery was answered first.', 'noised-subquery'],
  ['May be biased: 12 people had more than a row holds.', 'join-clipped'],
  ['May be biased by clipping.', 'clipping-uncorrected'],
  ['This Task only prepared the statement.', 'preliminary-task'],
  ['A private search found 3. All others are in the row (other).', 'keys-searched'],
  ['A private search chose 3 values.', 'cells-searched'],
  ['The top list is uncertain.', 'top-list-uncertain'],
  ['A rank is unbounded where a rival is hidden.', 'rival-suppressed'],
  ['10 of 12 cells are suppressed.', 'cells-suppressed'],
])('%s is %s, but not if it is quoted', (text, code) => {
  expect(storedNote(text)).toMatchObject({ code, text });
  expect(storedNote(`"${text}"`).code).toBe('stored-note');
});

test.each([
  ['The cast gives NULL for a.', 'cast-gives-null'],
  ['day is ordered by its characters and not as a date.', 'date-ordered-as-text'],
])('%s is %s', (text, code) => expect(storedNote(text).code).toBe(code));
