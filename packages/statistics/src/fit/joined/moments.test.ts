import { expect, test } from 'vitest';
import type { LookalikeDesign } from '@scs/planner/formats';
import { plusOrMinus } from '../../answer/intervals/possible.ts';
import type { StatementResult } from '../../answer/result.ts';
import { Z95 } from '../../numbers/gaussian.ts';
import { about } from '../../testing/about.ts';
import { asAnswered, asTruth, momentsIn, momentsSql, withDesignOf } from './moments.ts';

const design: LookalikeDesign = {
  label: 'y',
  terms: [
    { column: 'age', range: [20, 30] },
    { column: 'ward', value: 'b' },
    { column: 'ward', value: 'c' },
  ],
};
const sql = momentsSql('ROWS', design);

test('the statement counts from the least value, and asks for no product that is known', () => {
  const text = sql.replaceAll('"', '').replaceAll(/\s+/g, ' ');
  expect(text).toContain("age - 20 AS x0, CASE WHEN ward = 'b' THEN 1 ELSE 0 END AS x1,");
  expect(text).toContain('( ROWS ) person WHERE y IS NOT NULL AND age IS NOT NULL AND ward IS NOT NULL )');
  expect(text).toContain(
    'sum(x1) AS x1, sum(x2) AS x2 FROM term GROUP BY 1) sums, (SELECT sum(x0 * x0) AS x0_x0, sum(x0 * x1) AS x0_x1, sum(x0 * x2) AS x0_x2 FROM term) products0',
  );
});

test('only a statement that adds up the same moments takes an earlier design', () => {
  const planned = { statements: [sql, `${sql} LIMIT 1`, ` ${sql}`].map((text) => ({ text })) };
  expect(
    withDesignOf({ statements: [{ text: '', lookalike: design }] }, planned).statements.map(
      (one) => 'lookalike' in one,
    ),
  ).toEqual([true, false, false]);
  expect(withDesignOf({ statements: [] }, planned)).toBe(planned);
});

const resultOf = (...rows: number[][]) =>
  ({
    columns: ['label', 'people', 'x0', 'x1', 'x2', 'x0_x0', 'x0_x1', 'x0_x2'].map((name) => ({ name })),
    rows: rows.map((row) =>
      row.map((value) => ({
        text: String(value),
        interval: plusOrMinus(value, 10 * Z95),
        trial: { truth: value + 1 },
      })),
    ),
  }) as unknown as StatementResult;
const NO = [0, 900, 4000, 300, 200, 25_000, 1500, 1100];
const YES = [1, 100, 600, 30, 20, 25_000, 1500, 1100];

test('the moments are scaled to ranges of 1, and an indicator is its own square', () => {
  const { yes, no, products } = momentsIn(resultOf(NO, YES), design, asAnswered)!;
  expect([yes.people, no.sums[0], products[1]![1]!.deviation]).toEqual(
    about([{ value: 100, deviation: 10 }, { value: 400, deviation: 1 }, 14.142]),
  );
  expect(products.flat().map(({ value }) => value)).toEqual([250, 150, 110, 150, 330, 0, 110, 0, 220]);
  expect(momentsIn(resultOf(NO, YES), design, asTruth)!.yes.people).toEqual({ value: 101, deviation: 0 });
  expect(momentsIn(resultOf(YES), design, asAnswered)).toBeUndefined();
});
