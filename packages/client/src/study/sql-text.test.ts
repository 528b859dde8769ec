import { expect, test } from 'vitest';
import { loadPostgres } from '@scs/planner/postgres';
import { filtered, pieceOf, readsCohort, withCohort } from './sql-text.ts';

const postgres = await loadPostgres();

test.each([
  ['-- a', ''],
  [" f(a,\n  'ä') -- b\n> /* c */ 1;", "f(a, 'ä') > 1"],
])('the piece %j is %j', (text, piece) => expect(pieceOf(text, postgres)).toBe(piece));
test.each(['(a', 'a) OR (b', 'a; b', "'a", "'a\nb'"])('%j is no piece', (text) =>
  expect(() => pieceOf(text, postgres)).toThrow(expect.objectContaining({ code: 'StudyInvalid' })),
);
test.each([
  ['SELECT 1 FROM a, cohort', true],
  ['SELECT 1 FROM a.cohort', false],
  ['SELECT cohort FROM a', false],
  ['FROM cohort', false],
])('%s reads the cohort: %s', (text, reads) => expect(readsCohort(text, postgres)).toBe(reads));

test('the cohort and its conditions join a statement', () => {
  expect(['TABLE a', '/* ä */ With a', 'with recursive a'].map((text) => withCohort(text, 'R', postgres))).toEqual([
    'WITH cohort AS (R)\nTABLE a',
    'WITH cohort AS (R), a',
    'WITH RECURSIVE cohort AS (R), a',
  ]);
  expect([filtered('R', []), filtered('R', ['a OR b', 'c'])]).toEqual([
    'R',
    'SELECT * FROM (R) people WHERE (a OR b) AND (c)',
  ]);
});
