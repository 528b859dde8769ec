/** A file that would give a wrong answer is refused, and the printed line then gives the right one. */
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { Mapping } from '@scs/protocol/resources';
import { withTableFile } from '@scs/client/tables';
import { LONG_RUN } from '@scs/protocol/testing/long-run.ts';
import type { FileOptions } from '../index.ts';
import { csv, tried } from '../testing/exports.ts';

const N = 400;
const TABLE = '{ table: t, subject: id, columns: { ward: [north, south], dose: { type: integer, range: [0, 10] } } }';
const catalogue = withTableFile(TABLE, 't.yaml', 'CatalogueInvalid');

/** The setting that follows these words in a refusal, as `--mapping` would take it. */
const advised = (said: string, words: string): Partial<FileOptions> => {
  const line = new RegExp(`${words}.*? the mapping (.*)`, 'm').exec(said)?.[1] ?? '';
  expect(line, said).not.toBe('');
  const written = parse(line) as object;
  const settings = Object.entries(Mapping.parse(written)).filter(([field]) => field in written);
  return { mappings: [{ settings: Object.fromEntries(settings) }] };
};

type Refused = [name: string, file: string, select: string, advice: string, value: number, Partial<FileOptions>?];
const WIDE_DOSES = csv('id,ward,dose', N, (i) => [i, 'north', i % 4 ? 2 + (i % 2) : 20 + (i % 8)]);
const MONTHS = csv('patient_id,seen', N, (i) => [i, `01/0${1 + (i % 4)}/2024`]);
const JANUARY = "count(*) FROM t WHERE seen < '2024-02-01'";
const DELETED = csv('patient_id,is_deleted', N, (i) => [i, i % 4 === 0]);
const REFUSED: readonly Refused[] = [
  [
    'a code',
    csv('patient_id;temp', N, (i) => [`${i};${i % 10 ? `3${i % 10},5` : '-99,0'}`]),
    'avg(temp) FROM t',
    '"missing"',
    35.5,
  ],
  ['an open order of dates', MONTHS, JANUARY, 'day comes first', 100],
  ['deleted rows', DELETED, 'count(*) FROM t', 'leave them out', 300],
  ['values beyond a range', WIDE_DOSES, 'count(dose) FROM t', 'as missing', 300, { catalogue }],
];
const FURTHER: readonly Refused[] = [
  ['the other order of dates', MONTHS, JANUARY, 'month comes first', 400],
  ['marks that mean something else', DELETED, 'count(*) FROM t', 'right as it is', 400],
  ['values to clamp', WIDE_DOSES, 'count(dose) FROM t', 'nearer end', 400, { catalogue }],
  [
    'unlisted values',
    csv('id,ward', N, (i) => [i, i % 2 ? 'north' : 'east']),
    'count(*) FROM t',
    'as NULL',
    400,
    { catalogue },
  ],
  [
    'two codes that move a mean',
    csv('patient_id,age', N + 2, (i) => [i, i > N ? 999 : 41 + (i % 20)]),
    'avg(age) FROM t',
    '"missing"',
    50.5,
  ],
  [
    'a day for "none"',
    csv('patient_id,born', N, (i) => [i, i % 4 ? `19${50 + (i % 40)}-03-04` : '1900-01-01']),
    'count(born) FROM t',
    '"missing"',
    300,
  ],
  [
    'a row of totals',
    `${csv('patient_id,cost', N, (i) => [i, i % 2])}Total,200\n`,
    'count(*) FROM t',
    'leave them out',
    400,
  ],
  [
    'guests',
    csv('customer_id,n', N + 100, (i) => [i > N ? 'guest' : i, i % 2]),
    'count(*) FROM t',
    'stands for nobody',
    400,
  ],
];

test.each<Refused>([...REFUSED, ...(LONG_RUN ? FURTHER : [])])(
  'a refusal for %s has the line that gives the right value',
  async (_, file, select, advice, value, options) => {
    const ask = (more?: Partial<FileOptions>) => tried({ 't.csv': file }, `SELECT ${select}`, { ...options, ...more });
    const refused = await ask();
    expect(refused).toEqual({ said: expect.stringContaining('the file is refused') });
    expect((await ask(advised(refused.said, advice))).value).toBe(value);
  },
);

type Ordinary = [name: string, file: string, select: string, value: number, Partial<FileOptions>?];
const ORDINARY: readonly Ordinary[] = [
  [
    'another letter case',
    csv('id,ward', N, (i) => [i, i % 2 ? 'North' : 'south']),
    "count(*) FROM t WHERE ward = 'north'",
    200,
    { catalogue },
  ],
  [
    'one date that shows the order',
    csv('patient_id,seen', N, (i) => [
      i,
      i === 7 ? '03/15/2024' : `0${1 + (i % 9)}/0${1 + (i % 8)}/20${10 + (i % 13)}`,
    ]),
    'count(*) FROM t WHERE extract(month FROM seen) <= 3',
    135,
  ],
];
const MORE_ORDINARY: readonly Ordinary[] = [
  ['doses that double', csv('patient_id,dose', N, (i) => [i, [1, 2, 2, 8][i % 4]]), 'avg(dose) FROM t', 3.25],
  [
    'old years as days',
    csv('patient_id,year', N, (i) => [i, `${1700 + 10 * (i % 25)}-01-01`]),
    'count(year) FROM t',
    400,
  ],
  ['a few outliers', csv('id,dose', N, (i) => [i, i > 3 ? i % 9 : 12]), 'count(dose) FROM t', 400, { catalogue }],
  ['prices that end in 9', csv('customer_id,price', N, (i) => [i, [9, 19, 29, 99][i % 4]]), 'avg(price) FROM t', 39],
  ['years as days', csv('patient_id,year', N, (i) => [i, `19${60 + (i % 20)}-01-01`]), 'count(year) FROM t', 400],
  ['a count of deleted things', csv('user_id,lines_deleted', N, (i) => [i, i % 5]), 'count(*) FROM t', 400],
  ['a mark that the statement heeds', DELETED, 'count(*) FROM t WHERE NOT is_deleted', 300],
];

test.each<Ordinary>([...ORDINARY, ...(LONG_RUN ? MORE_ORDINARY : [])])(
  'a file with %s needs no setting',
  async (_, file, select, value, options) => {
    expect(await tried({ 't.csv': file }, `SELECT ${select}`, options)).toMatchObject({ value });
  },
);

test('the advised range keeps the values as they are', async () => {
  const ask = (options: Partial<FileOptions>) => tried({ 't.csv': WIDE_DOSES }, 'SELECT avg(dose) FROM t', options);
  const range = /range: \[.*\]/.exec((await ask({ catalogue })).said)![0];
  const wider = withTableFile(TABLE.replace('range: [0, 10]', range), 't.yaml', 'CatalogueInvalid');
  expect([range, await ask({ catalogue: wider })]).toEqual(['range: [0, 30]', { value: 7.5, said: '' }]);
});

test('weekly files that overlap are refused, and equal purchases stay once the mapping says cumulative', async () => {
  // Each of 100 people buys twice a day, and one in ten the same thing.
  const days = (first: number, count: number): string =>
    csv('customer_id,day,item', 200 * count, (i) => {
      const person = Math.floor((i - 1) / 2) % 100;
      return [person + 1, `2025-03-${first + Math.floor((i - 1) / 200)}`, person % 10 === 0 ? 0 : i % 2];
    });
  const ask = (second: string, more?: Partial<FileOptions>) =>
    tried(
      { 'a/sale/1.csv': days(10, 3), 'a/sale/2.csv': second, 'a/shop.csv': 'shop_id\n1\n' },
      'SELECT count(*) FROM sale',
      more,
    );
  const { said } = await ask(days(12, 3));
  expect(said).toContain('200 rows repeat those of an earlier file');
  expect((await ask(days(12, 3), advised(said, 'only the new rows'))).value).toBe(1000);
  expect((await ask(days(13, 2))).value).toBe(1000);
});

test('a refusal lists all causes together, also beside a cell that does not map', async () => {
  const file = csv('id,ward,dose,deleted', N, (i) => [i, 'east', i === 9 ? 'x' : i % 5 ? i % 9 : -99, i % 2]);
  const { said } = await tried({ 't.csv': file }, 'SELECT count(*) FROM t', { catalogue });
  expect(said).toMatch(
    /row 9: expected a whole[^]+- column deleted[^]+- column dose has -99[^]+- column ward: 399 values/,
  );
  expect(said).not.toContain('outside 0 to 10');
});
