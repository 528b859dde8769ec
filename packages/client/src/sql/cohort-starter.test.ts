import { expect, test } from 'vitest';
import { failureOf, stub } from '../testing/stubs.ts';
import { cohortStarter } from './cohort-starter.ts';

const SEX = { name: 'sex', type: 'text', values: ['F', 'M'] };
const DIED = { name: 'died', type: 'boolean' };
const numbers = (length: number) =>
  Array.from({ length }, (_, i) => ({ name: `n${i}`, type: i % 2 ? 'decimal' : 'integer', range: {} }));
const starter = (columns: object[], domain?: string) =>
  cohortStarter(
    [stub({ name: 'visit', columns }), stub({ name: 'person', onePerSubject: true, columns })],
    domain,
    (name) => name,
  );

test.each([
  [
    [SEX, DIED],
    [
      "SELECT sex = 'M' AS is_second",
      'count(*) AS "people",\n    100 * sample_avg(died::int) AS "died %"\n',
      'FROM person',
      'b."people", NULL),\n',
      'b."died %" - a."died %"',
      '"F", "M", difference',
    ],
  ],
  [
    [DIED, SEX],
    ['SELECT died AS', `"people",\n    100 * sample_avg((sex = 'M')::int) AS "sex M %"`, '"not died", "died"'],
  ],
  [
    [...numbers(7), SEX],
    ['sample_avg(n1) AS "n1 mean"', 'stddev(n6) AS "n6 SD"', 'b."n6 SD", NULL', 'b."n6 mean" - ', 'b."n6 median" - '],
  ],
  [
    [SEX, ...numbers(32)],
    ['left out: n31.', '"people",\n    sample_median(binned(n0))'],
  ],
  [
    [
      { name: 'six', type: 'text', values: 'abcdef'.split('') },
      SEX,
      { name: 'seven', type: 'text', values: 'abcdefg'.split('') },
      { name: 'wide', type: 'integer' },
    ],
    ['left out: seven, wide.', '"six a %"'],
  ],
  [
    [SEX, { ...DIED, name: 'a'.repeat(61) }, { ...DIED, name: 'b'.repeat(62) }],
    ['a %"', 'AS row_3'],
  ],
])('the first column of two values splits the others (%#)', (columns, parts) => {
  for (const part of parts) expect(starter(columns)).toContain(part);
});

test('a table of events is no cohort', async () =>
  expect(await failureOf(() => starter([SEX], 'visit'))).toMatch(/^UnknownAttribute.*visit is none/));
