import { expect, test } from 'vitest';
import { planned, refusal } from '../testing/few-rows.ts';
import { afterFindings, bins } from '../testing/findings.ts';

const counting = (rest: string): string => `SELECT count(*) FROM sale ${rest}`;

// The coarse bins of a number are 0 to 15, 16 to 31 and so on. Those of a year start in 1900.
test.each([
  ['GROUP BY n', [bins([0])], 'chose 24 values from 0 to 23 for n.', 25],
  ['GROUP BY n', [bins([1, 99])], '32 values from 8 to 39', 33],
  ['GROUP BY n', [bins([])], 'found no common value', 1],
  ['GROUP BY n * 1000', [bins([0])], '24 values from 0 to 23', 25],
  ['WHERE n >= 23 GROUP BY n', [bins([0])], 'chose only 23', 1],
  ['WHERE n <= 20 GROUP BY n', [bins([1])], '13 values from 8 to 20', 13],
  ['WHERE x >= 0.1 GROUP BY x', [bins([1])], '30 values from 0.1 to 0.39', 30],
  ['GROUP BY n', [bins([7, 0])], '1040 values from 0 to 2047', 1041],
  // The fine bins of 8192 to 16383 start at 4096, and are 128 wide.
  ['GROUP BY n', [bins([10]), bins([2])], '256 values from 4160 to 4415', 257],
  ['GROUP BY n', [bins([11]), bins([5], [5], [5])], 'only 16389', 2],
  ['GROUP BY extract(year FROM day)', [bins([0, 32])], '8 values from 2022 to 2029', 9],
  ["GROUP BY date_trunc('month', day)", [bins([2])], '24 values from 1900-08-01 to 1902-07-01', 25],
  ['GROUP BY day', [bins([2])], '181 values from 1900-02-16 to 1900-08-15', 182],
])('%s after %j', (rest, findings, said, cells) => {
  const statement = afterFindings(counting(rest), ...findings);
  expect(statement).toMatchObject({
    preliminary: [],
    mayBeBiased: false,
    notes: [{ code: 'cells-searched', text: expect.stringContaining(said) }],
  });
  expect(statement.aggregates[0]!.dimensions[0]!.cells).toHaveLength(cells);
});

test.each([
  ['GROUP BY n', [0.2, 0.4], 11],
  ['WHERE n < -900 GROUP BY n', [0.2, 0.4], 10],
  ["GROUP BY date_trunc('month', day)", [0.2], 11],
  ['WHERE x BETWEEN 1 AND 1.5 GROUP BY x', [], 51],
])('%s is quoted with searches for the shares %j, and %i cells', (rest, shares, cells) => {
  const { preliminary, aggregates } = planned(counting(rest));
  const sums = [{ of: { fn: 'people' }, label: 'people', unit: 'people', scale: 'count', maxNorm: 1 }];
  const measures = [{ statistic: { kind: 'count' }, sums: [0], type: 'bigint', unit: 'people', whole: true }];
  expect(preliminary).toMatchObject(
    shares.map((share) => ({
      purpose: 'keys',
      share,
      statement: { aggregates: [{ keys: [0], sums }], blocks: [{ measures }] },
    })),
  );
  expect(aggregates[0]!.dimensions[0]!.cells).toHaveLength(cells);
});

test('numbers beyond 2^32 are not searched further', () =>
  expect(() => afterFindings(counting('GROUP BY n'), bins([30]))).toThrow(refusal('SqlTooManyCells', 'was paid')));

test.each([
  ["sale GROUP BY to_char(day, 'YYYY-MM')", 1, false],
  ["(SELECT to_char(day, 'YYYY-MM') m FROM sale) s", 0, false],
  ["(SELECT to_char(day, 'YYYY-MM') m FROM sale) s WHERE m > '2'", 1, true],
])('the label in %s needs %i searches, and may bias: %s', (from, length, mayBeBiased) => {
  const statement = planned(`SELECT count(*) FROM ${from}`);
  expect([statement.preliminary?.length, statement.mayBeBiased]).toEqual([length, mayBeBiased]);
});

test.each(['(SELECT max(day) FROM sale WHERE subject = s.subject)', 'max(day) OVER (PARTITION BY subject)'])(
  'a label of %s is refused, and the advice runs',
  (day) => {
    const inPlace = `SELECT m, count(*) FROM (SELECT to_char(${day}, 'YYYY') m FROM sale s) t GROUP BY 1`;
    expect(() => planned(inPlace)).toThrow(refusal('SqlCellsUnknown', 'as a column of a subquery'));
    const advised = `SELECT to_char(d, 'YYYY'), count(*) FROM (SELECT ${day} d FROM sale s) t GROUP BY 1`;
    expect(planned(advised).preliminary).toHaveLength(1);
  },
);
