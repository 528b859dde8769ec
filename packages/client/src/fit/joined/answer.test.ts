import { expect, test } from 'vitest';
import { about } from '@scs/statistics/internal/testing/about.ts';
import type { PrintableAnswer } from '../../sql/output/printable-answer.ts';
import { estimate, withBars } from '../../testing/made-up-answers.ts';
import { fitLines } from '../output/text.ts';
import { lookalikeOf } from './answer.ts';

const lookalike = { label: 'buyer', terms: [{ column: 'age', range: [20, 70] }] };

/** 3000 people have the mean age 40, and 1000 buyers are older. Each sum has a margin of 10. */
const fitOf = (olderBy: number, variance: number, groups = 2, more = {}) => {
  const squares = 3000 * 20 ** 2 + 1000 * (20 + olderBy) ** 2 + 4000 * variance;
  const rows = [
    [0, 3000, 60_000, squares],
    [1, 1000, 1000 * (20 + olderBy), squares],
  ]
    .slice(0, groups)
    .map((row) =>
      row.map((truth) => ({ text: String(truth), interval: { low: truth - 10, high: truth + 10 }, trial: { truth } })),
    );
  const result = { columns: ['label', 'people', 'x0', 'x0_x0'].map((name) => ({ name })), rows };
  return lookalikeOf({
    tables: [{ lookalike, result, notes: [] }],
    warnings: [],
    tasks: [],
    ...more,
  } as unknown as PrintableAnswer)!;
};

test("a lookalike's model and means are in the units of its columns", () => {
  expect(fitOf(10, 100)).toMatchObject(
    about({
      fit: { kind: 'logistic', label: 'buyer' },
      notes: [{ code: 'ranking-model' }, { code: 'interval-meaning' }],
      statistics: {
        trusted: true,
        coefficients: [],
        curves: [],
        people: estimate(4000, 3986, 4014),
        model: { kind: 'logistic', coefficients: [0.1], intercept: Math.log(1 / 3) - 4.5 },
        lookalike: { terms: [{ labelled: estimate(50, 49.7, 50.3), others: { value: 40 } }] },
      },
    }),
  );
});

test("a trial's table has the coefficients without noise too", () => {
  const { trial: _, ...answer } = fitOf(10, 100, 2, { trial: {} });
  const lines = withBars(fitLines(answer, new Date(0)));
  expect(lines.slice(0, 8)).toEqual([
    'Linear discriminant of buyer, over 4,000 ±14 people.',
    '',
    'mean if buyer|mean of the others|coef|without noise',
    'age|50.00 (49.69 to 50.31)|40.000 (39.933 to 40.067)|0.1|0.1',
    '',
    'buyer is true of 1,000 ±10 people.',
    '',
    expect.stringMatching(/^- The model ranks/),
  ]);
});

test.each([
  [0, 100, 2, 'no-clear-difference', { columns: ['buyer'] }],
  [10, 0, 2, 'effect-hidden', { terms: ['age'] }],
  [10, 100, 1, 'fit-suppressed', { columns: ['buyer'] }],
])('a difference of %i with the variance %i in %i groups is %s', (olderBy, variance, groups, code, subject) => {
  expect(fitOf(olderBy, variance, groups).statistics).toMatchObject({
    trusted: false,
    problems: [{ code, about: subject }],
  });
});
