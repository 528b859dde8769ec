import { expect, test } from 'vitest';
import type { Dimension } from '@scs/protocol/sql';
import { integer } from '../algebra/value.ts';
import { expressionSql } from '../testing/as-sql.ts';
import { postgres } from '../testing/few-rows.ts';
import { doublingSieve, evenSieve, hullOf, remainderSieves, widened, withRemainders, type Span } from './sieves.ts';

const binOf = ({ value, cells }: Dimension): number => {
  const bin = postgres.query(`SELECT ${expressionSql(value, new Map())}`).rows[0]![0];
  expect(cells).toContain(bin);
  return Number(bin);
};

test.each([
  [-99, Infinity, -Infinity],
  [9, Infinity, -Infinity],
  [10, 10, 14],
  [14, 10, 14],
  [20, 20, 24],
  [99, Infinity, -Infinity],
])('among even bins from 10 to 20, %i lies between %d and %d', (number, ...span) => {
  const { dimension, spanOf } = evenSieve(integer(number), [10, 20], 5);
  expect(dimension.cells).toHaveLength(5);
  expect(spanOf(binOf(dimension))).toEqual(span);
});

test.each([
  [0, 0, 15],
  [15, 0, 15],
  [16, 16, 31],
  [-32, -63, -32],
  [2 ** 40, 2 ** 33, 2 ** 34 - 1],
  [-(2 ** 40), 1 - 2 ** 34, -(2 ** 33)],
])('among doubling bins, %i gets that from %d to %d', (number, ...span) => {
  const { dimension, spanOf } = doublingSieve(integer(number));
  expect(spanOf(binOf(dimension))).toEqual(span);
});

test.each([
  [2 ** 20 - 1, 3],
  [2 ** 20, 4],
])('codes within %i are told by %i remainders', (width, count) => {
  const span: Span = [5000, 5000 + width];
  const codes = [...span, 6998, 77_777];
  const bins = [...codes, 4990, 5001 + width].map((code) => remainderSieves(integer(code), span).map(binOf));
  expect(bins[0]).toHaveLength(count);
  expect([
    ...withRemainders(
      span,
      bins[0]!.map((_, i) => bins.map((own) => own[i]!)),
    ),
  ]).toEqual(codes);
});

test('a span grows by half on each side, unless it starts at zero', () => {
  expect([widened([16, 31]), widened([0, 15])]).toEqual([
    [8, 39],
    [0, 23],
  ]);
  expect(
    hullOf([
      [5, 9],
      [1, 2],
    ]),
  ).toEqual([1, 9]);
});
