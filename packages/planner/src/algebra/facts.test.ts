import { expect, test } from 'vitest';
import { lowered } from '../testing/few-rows.ts';
import { valuesOf } from './facts.ts';
import { pointsOf, toConstant } from './value-set.ts';

/** Writes up to five values as a list, and more as their ends. */
const possible = (value: string, where: string): string => {
  const { relation, values } = lowered(`SELECT ${value} FROM sale WHERE ${where || 'true'}`);
  const { type, points, low, high, nullable } = valuesOf(values[0]!.expression, relation.facts);
  const ends = [low, high].map((end) => (Number.isFinite(end) ? toConstant(type, end) : '')).join('..');
  return [
    ...(points && points.length <= 5 ? points.map((point) => toConstant(type, point)) : [ends]),
    ...(nullable ? ['NULL'] : []),
  ].join(' ');
};

test.each([
  ['n', 'n > 1 AND n < 9', '2..8'],
  ['n', '1 <= n AND 9 >= n', '1..9'],
  ['n', '1.5 < n AND 8.5 > n', '2..8'],
  ['n', 'n BETWEEN 1.5 AND 8.5', '2..8'],
  ['x', 'x > 1 AND x < 2', '1.000000001..1.999999999'],
  ['n', 'NOT (n < 1 OR n > 9)', '1..9'],
  ['n', 'NOT (n <= 1 OR n >= 9)', '2..8'],
  ['n', 'n = i', '1..8'],
  ['n', 'n = 1 OR n = 5 OR n IS NULL', '1 5 NULL'],
  ['n', 'n = 1 OR paid', '.. NULL'],
  ['n', 'n = 1.5', ''],
  ['size', 'size <> 2', '1 3'],
  ['size', 'NOT size <> 2', '2'],
  ['size', 'size <> size + 1', '1 2 3'],
  ['size', 'size IS NOT NULL', '1 2 3'],
  ['kind', "kind NOT IN ('tea')", 'milk ice'],
  ['kind', 'length(kind) = 3', 'tea ice'],
  ['paid', 'NOT paid', 'false'],
  ['n > 1', 'n > 1', 'true'],
  ['i > 1', '', 'false true'],
  ['i > n', '', 'false true NULL'],
  ['n IS NULL', '', 'false true'],
  ['i + size', '', '2..11 NULL'],
  ['i - n', 'n > 0', '..7'],
  ['n * 0', '', '0..0 NULL'],
  ['-i', '', '-8..-1'],
  ['size * 0.1', '', '0.1 0.2 0.3 NULL'],
  ['i / 3', '', '0 1 2'],
  ['1 / (i - 1)', '', '.. NULL'],
  ['1 / (1 - i)', '', '.. NULL'],
  ['1 / x', 'x BETWEEN 0.5 AND 2', '0.5..2'],
  ['1 / x', 'x > 0 AND x < 2', '0..'],
  ['(i - 1) % 3', '', '0..2'],
  ['n % -3', '', '-2..2 NULL'],
  ['x % 3', 'x > 0', '0..3'],
  ['i % (i - 1)', '', '0..6 NULL'],
  ['abs(x)', 'x BETWEEN -3 AND 2', '0..3'],
  ['abs(x)', 'x BETWEEN -3 AND -2', '2..3'],
  ['abs(n)', 'n BETWEEN -50000 AND 50000', '0..50000'],
  ['x', 'x IN (123456789.12)', '123456789.12'],
  ['round(x)', 'x BETWEEN -2.5 AND 2.5', '-3..3'],
  ['floor(x)', 'x BETWEEN -2.5 AND 2.5', '-3..2'],
  ['least(i, 2)', '', '1 2'],
  ['least(size, 9)', '', '1 2 3 9'],
  ['greatest(0, size)', '', '0 1 2 3'],
  ['coalesce(size, 0)', '', '0 1 2 3'],
  ['CASE WHEN i < 3 THEN i WHEN i < 8 THEN 0 ELSE i END', '', '0 1 2 8'],
  ['CASE WHEN size > 1 THEN 0 ELSE size END', '', '0 1 NULL'],
  ['CASE WHEN i > size THEN 1 ELSE i END', '', '1..8'],
  ['day', 'extract(year FROM day) = 2021', '2021-01-01..2021-12-31'],
  ['day', 'extract(isoyear FROM day) = 2021', '2021-01-04..2022-01-02'],
  ['day', 'extract(year FROM day) = 2024 AND extract(month FROM day) = 2', '2024-02-01..2024-02-29'],
  ['day', "date_trunc('month', day) BETWEEN '2024-01-15' AND '2024-03-01'", '2024-02-01..2024-03-31'],
  ['at', "at::date = '2024-01-01'", '2024-01-01 00:00:00..2024-01-01 23:59:59.999999'],
  ["at + interval '1 month'", "at::date = '2024-01-31'", '2024-02-29 00:00:00..2024-02-29 23:59:59.999999'],
  ['day', "at > '2024-01-01 12:00' AND day > at", '2024-01-02..'],
  ["day + interval '1 month'", "day >= '2024-01-31'", '2024-02-29..'],
  ['extract(hour FROM at)', '', '0..23 NULL'],
  ['extract(week FROM day)', '', '1..53 NULL'],
  ['extract(month FROM day)', "day BETWEEN '2023-12-31' AND '2024-01-01'", '1 12'],
  ["extract(year FROM age(day, '2000-06-01'))", "day >= '2024-01-01'", '23..'],
  ['sqrt(x)', 'x BETWEEN -1 AND 9', '0..3 NULL'],
  ['sqrt(x)', 'x >= 0', '0..'],
  ['exp(x)', 'x <= 0', '0..1'],
  ['log(x)', 'x BETWEEN 0 AND 100', '-9..2 NULL'],
  ['log(2, n)', 'n BETWEEN 1 AND 1024', '0..10'],
  ['log(x, 2)', 'x > 1', '.. NULL'],
  ['ln(n)', 'n <= 1', '0..0 NULL'],
  ['sqrt(x)', 'x BETWEEN 2 AND 3', '1.414213..1.732052'],
  ['power(x, 3)', 'x BETWEEN 0 AND 2', '0..8'],
  ['power(x, -1)', 'x BETWEEN 0 AND 2', '.. NULL'],
  ['power(x, 3)', 'x BETWEEN -1 AND 2', '.. NULL'],
])('%s under %j may be %s', (value, where, values) => expect(possible(value, where)).toBe(values));

const LONG = 23_851_234_567_890_121n;
test.each([
  [`n - ${LONG - 121n}`, `n IN (${LONG}, ${LONG + 1n})`, [121, 122]],
  [`n - ${LONG - 121n}`, `n IN (${LONG}, ${LONG + 1n}) AND n <> ${LONG}`, [122]],
  [`n - ${LONG - 121n}`, `n IN (${LONG}, ${LONG + 1n}) AND n NOT IN (${LONG}, 1)`, [122]],
  [`n - ${LONG - 121n}`, `n BETWEEN ${LONG} AND ${LONG + 1n}`, [121, 122]],
  ['n / 1000000', 'n = 23851234567999999', [23_851_234_567]],
  [`(size + ${LONG}) - ${LONG}`, 'size > 0', [1, 2, 3]],
])('%s where %s keeps its values, although a float rounds the operands', (value, where, values) => {
  const { relation, values: selected } = lowered(`SELECT ${value} FROM sale WHERE ${where}`);
  expect(pointsOf(valuesOf(selected[0]!.expression, relation.facts))).toEqual(expect.arrayContaining(values));
});
