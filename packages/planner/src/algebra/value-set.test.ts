import { expect, test } from 'vitest';
import { dateParts, formatDay, parseDay, periods } from '@scs/protocol/sql';
import { postgres } from '../testing/few-rows.ts';
import {
  anyOf,
  DATE_PARTS,
  endOfPeriod,
  intersection,
  listOf,
  pointsOf,
  startOfPeriod,
  union,
  within,
} from './value-set.ts';

const DAYS = ['1969-12-31', '2020-12-31', '2021-01-03', '2021-01-04', '2024-02-29', '2024-04-01', '2024-12-30'];
const days = DAYS.map((day) => parseDay(day)!);
const ofDays = (sql: string) => postgres.query(`SELECT ${sql} FROM unnest('{${DAYS.join()}}'::date[]) d`).rows;
const range = (low: number, high: number) => within(anyOf('integer', false), low, high);

test.each(dateParts)("the %s of a day is PostgreSQL's", (part) =>
  expect(days.map((day) => [String(DATE_PARTS[part].of(day))])).toEqual(ofDays(`extract(${part} FROM d)`)),
);

test.each(periods)('a %s begins and ends as in PostgreSQL', (period) => {
  const length = period === 'quarter' ? '3 months' : `1 ${period}`;
  expect(days.map((day) => [startOfPeriod(period, day), endOfPeriod(period, day)].map(formatDay))).toEqual(
    ofDays(`date_trunc('${period}', d)::date, (date_trunc('${period}', d) + '${length}')::date - 1`),
  );
});

test.each([
  [range(2, 4), [2, 3, 4]],
  [range(2, 5), undefined],
  [range(2, 2), [2]],
  [range(2, 0), []],
  [within(anyOf('decimal', false), 1, 2), undefined],
  [listOf('integer', [10, 9, 9, 1], false), [1, 9, 10]],
  [listOf('integer', [1, 2, 3, 4], false), undefined],
  [union(range(1, 2), range(9, 9)), [1, 2, 9]],
  [intersection(range(1, 3), listOf('decimal', [0, 1, 1.5, 3, 4], true)), [1, 3]],
])('set %# is listed if it has at most three values', (set, points) => expect(pointsOf(set, 3)).toEqual(points));

test('a union keeps a period that all its days have', () => {
  const months = { ...anyOf('date', false), period: 'month' } as const;
  expect(
    [months, listOf('date', [], true), listOf('date', [5], true)].map((other) => union(months, other).period),
  ).toEqual(['month', 'month', undefined]);
});
