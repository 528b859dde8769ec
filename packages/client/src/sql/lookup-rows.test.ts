import { expect, test } from 'vitest';
import { MAX_LIST_LENGTH } from '@scs/protocol/sql';
import { UsageError } from '../errors.ts';
import { lookupOfTexts, lookupsOfObjects } from './lookup-rows.ts';

test.each([
  ['0;-10.25; ', 'number'],
  ['1;007', 'text'],
  ['1a', 'text'],
  ['TRUE;false', 'boolean'],
  ['true;untrue', 'text'],
  ['falsely', 'text'],
  ['2024-02-29', 'date'],
  ['2024-02-29;2023-02-29', 'text'],
  [' ', 'text'],
])('the cells %j are of the type %s', (cells, type) =>
  expect(
    lookupOfTexts(
      'codes_2',
      [' ICD - Code'],
      cells.split(';').map((cell) => [cell]),
    ).columns,
  ).toEqual([{ name: 'icd_code', type }]),
);

test("objects keep their values' types, and may lack keys", () =>
  expect(
    lookupsOfObjects({
      k: [
        { a: '1', b: 1, '?': null },
        { b: 2n, '?': false },
      ],
    }).get('k'),
  ).toEqual({
    columns: [
      { name: 'a', type: 'text' },
      { name: 'b', type: 'number' },
      { name: 'column3', type: 'boolean' },
    ],
    rows: [
      ['1', '1', null],
      [null, '2', 'false'],
    ],
  }));

test.each<Parameters<typeof lookupsOfObjects>[0]>([
  { '1k': [{ a: 1 }] },
  { 'k!': [{ a: 1 }] },
  { k: [] },
  { k: [{}] },
  { k: [{ a: 1, A: 2 }] },
  { k: [{ a: 1 }, { a: '1' }] },
  { k: [{ a: 1 }, { a: true }] },
  { k: [{ a: NaN }] },
  { k: Array.from({ length: MAX_LIST_LENGTH + 1 }, () => ({ a: 1 })) },
])('lookup %# is refused', (lookups) => expect(() => lookupsOfObjects(lookups)).toThrow(UsageError));
