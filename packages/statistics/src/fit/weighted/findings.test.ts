import { expect, test } from 'vitest';
import { normalTail } from '../../numbers/gaussian.ts';
import { about } from '../../testing/about.ts';
import { around } from '../estimates.ts';
import { aLastRound, measured, type RoundChanges } from '../testing/last-round.ts';
import { listed, numeric } from '../testing/studies.ts';
import { weightedFindings } from './findings.ts';

const AGE = numeric('age', 20, 60);
const WARD = listed('ward', ['a', 'b', 'c']);
const COST = numeric('cost', 0, 200);
const findingsOf = (...round: Parameters<typeof aLastRound>) => weightedFindings(aLastRound(...round).outcome);

test("coefficients, their joint test and the model's file are in the units of the columns", () => {
  const found = findingsOf({ kind: 'linear' }, [AGE, WARD, COST], {
    model: { coefficients: [0, 0.25, 0, 0] },
    gradient: [0, 25, 10, 20],
  });
  const expected = [
    ['(intercept)', -30, Math.sqrt(700)],
    ['age', 2.5, 0.5],
    ['ward[b]', 20, 20],
    ['ward[c]', 40, 20],
  ] as const;
  expect(found.coefficients).toEqual(
    about(
      expected.map(([term, value, standardError]) => ({
        term,
        ...around(value, standardError),
        standardError,
        p: 2 * normalTail(Math.abs(value) / standardError),
      })),
    ),
  );
  expect(found.jointTests).toEqual(about([{ of: 'ward', chiSquare: 5, degreesOfFreedom: 2, p: Math.exp(-2.5) }]));
  expect(found.model).toMatchObject(
    about({
      kind: 'linear',
      label: 'cost',
      intercept: -30,
      coefficients: [2.5, 20, 40],
      terms: [{ range: [20, 60] }, { value: 'b' }, { value: 'c' }],
    }),
  );
  expect([found.events, found.problems, found.cautions]).toEqual([undefined, [], []]);
});

const RARE = { centres: [0.5, 0.09, 0.91, 0.5] };
const note = (code: string, ...terms: string[]) => ({ code, about: terms.length > 0 ? { terms } : {} });

test.each<[string, RoundChanges, object[], object[], string[]]>([
  [
    'one hidden category',
    { hessian: [100, 100, 0, 100] },
    [],
    [note('term-without-interval', 'ward[b]')],
    ['age', 'ward[c]'],
  ],
  ['two hidden categories', { hessian: [100, 100, 0, 0] }, [note('effect-hidden', 'ward[b]', 'ward[c]')], [], ['age']],
  [
    'two that are rare',
    { hessian: [100, 100, 0, 0], model: RARE },
    [],
    [note('term-without-interval', 'ward[b]', 'ward[c]')],
    ['age'],
  ],
  ['a hidden number', { hessian: [100, 0, 100, 100] }, [note('effect-hidden', 'age')], [], ['ward[b]', 'ward[c]']],
  ['two moving categories', { gradient: [0, 0, 30, 30] }, [note('not-converged')], [], []],
  [
    'a hidden number and a rare moving category',
    { hessian: [100, 0, 100, 100], gradient: [0, 0, 30, 0], model: RARE },
    [note('effect-hidden', 'age'), note('not-converged')],
    [],
    ['ward[c]'],
  ],
])('%s cost no more intervals than they must', (_, changes, problems, cautions, bounded) => {
  const found = findingsOf({ kind: 'logistic' }, [AGE, WARD, listed('died')], changes);
  expect(found).toMatchObject({ problems, cautions, model: { kind: 'logistic' } });
  expect(
    found.coefficients!.filter(({ oddsRatio }) => Number.isFinite(oddsRatio?.high)).map(({ term }) => term),
  ).toEqual(bounded);
  expect(found.jointTests).toHaveLength(bounded.includes('ward[c]') ? 1 : 0);
});

// Skew allows for 0.7 times the slope, and clipping for 1.25 times.
test.each([
  [0.625, 0.75, []],
  [0.75, 0.75, ['age']],
  [-0.75, 0.875, ['age', 'ward[b]']],
])('an allowance widens the slopes %d and %d, and marks %j', (age, ward, marked) => {
  const { coefficients, cautions, jointTests } = findingsOf({ kind: 'linear' }, [AGE, WARD, COST], {
    model: { coefficients: [0, age, ward, 0] },
    sums: { tails: measured([50]), removed: measured([50]), residuals: measured([100, 100, 0]) },
  });
  const { low, high } = around(5 * age, 0.5);
  expect(coefficients![1]).toMatchObject(
    about(age > 0 ? { low: 0.7 * low, high: 1.25 * high } : { low: 1.25 * low, high: 0.7 * high }),
  );
  expect(cautions!.filter(({ code }) => code === 'term-biased')).toMatchObject(
    marked.length > 0 ? [{ about: { terms: marked }, text: expect.stringContaining('--budget') }] : [],
  );
  expect(jointTests![0]!.noiseOnly === true).toBe(marked.length > 1);
});

test("an interaction is multiplied out, is tested, and has no model's file", () => {
  const { coefficients, jointTests, model } = findingsOf(
    { kind: 'logistic' },
    [listed('a'), { ...listed('b'), interacts: ['a'] }, listed('y')],
    { model: { coefficients: [0, 0, 0, 0.25] } },
  );
  expect(coefficients!.map(({ value }) => value)).toEqual(about([0.25, -0.5, -0.5, 1]));
  expect([jointTests, model]).toMatchObject(about([[{ of: 'a:b', chiSquare: 6.25 }], undefined]));
});

test.each([
  [1.5, / 2 times the people, or 3 times the budget, or at most 1 of its 3 terms\.$/],
  [2.5, / 3 times the people, or 7 times the budget\.$/],
])('a fit that lacks %d times its signal says what it needs', (lack, advice) => {
  // The last round has 62 % of the budget, and the counts 1.4 %. Four terms need a ratio of 12.
  const counts = measured([500, 500, 0], ((1000 * lack) / 48) * Math.sqrt(62 / 1.4));
  const { outcome } = aLastRound({ kind: 'linear' }, [AGE, WARD, COST], { sums: { counts } });
  expect(weightedFindings({ ...outcome, state: { ...outcome.state, stop: 'noise' } }).problems).toMatchObject([
    { code: 'stopped-for-noise', text: expect.stringMatching(advice) },
  ]);
});
