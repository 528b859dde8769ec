import { expect, test } from 'vitest';
import { aBoolean, aCohort, aList, answerWithSums, aNumber, noised } from '../testing/cohort-columns.ts';
import { containing, stub } from '../testing/stubs.ts';
import { groupsOf } from './columns.ts';
import { planComparison, planComparisonWithoutLeftOut } from './comparison.ts';
import { meanOf, rateOf } from './measures.ts';

const COHORT = aCohort(
  aList('sex', ['F', 'M']),
  aList('ward', ['a', 'b', 'c']),
  aBoolean('died'),
  aBoolean('smokes', true),
  aNumber('days', 0, 100),
  aNumber('gain', -1, 9),
  aNumber('one', 1, 1),
  aNumber('wide', -1, 2e9),
);
const plan = (spec: object = {}, expected = {}) =>
  planComparison(stub({ by: 'sex', outcome: 'died', ...spec }), COHORT, expected);
const inOneLine = (sql: string) => sql.replaceAll('"', '').replaceAll(/\s+/g, ' ');
const near = (value: number) => ({ value: expect.closeTo(value, 6) });
const NARROW = { days: '50+-5', people: 200 };

test.each([
  [{ by: 'x' }, 'by', 'It has sex, ward'],
  [{ by: 'days' }, 'by', '2 to 8'],
  [{ by: 'one' }, 'by', '2 to 8'],
  [{ reference: 'X' }, 'reference', 'F, M'],
  [{ outcome: 'ward' }, 'outcome', 'no number'],
  [{ outcome: 'one' }, 'outcome', 'vary'],
  [{ time: 'wide' }, 'time', 'narrow'],
  [{ by: 'died' }, 'outcome', 'also'],
  [{ time: 'died' }, 'outcome', 'also'],
  [{ per: 10 }, 'per', 'positive'],
  [{ time: 'days', per: 0 }, 'per', 'positive'],
  [{ time: 'days', per: Infinity }, 'per', 'positive'],
  [{ time: 'gain' }, 'time', 'negative'],
  [{ time: 'days', outcome: 'gain' }, 'outcome', 'negative'],
])('%j is refused at %s', (spec, field, why) =>
  expect(() => plan(spec)).toThrow(expect.objectContaining({ code: 'Usage', path: [field], message: containing(why) })),
);

test('the reference comes first, and a label names a boolean or a number', () =>
  expect(
    [...groupsOf(aBoolean('died'), 'true'), ...groupsOf(aNumber('n', 1, 2), undefined)].map(({ label }) => label),
  ).toEqual(['died', 'not died', 'n 1', 'n 2']));

test('each sum is centred, and states its bound', () => {
  expect(inOneLine(plan({ time: 'days' }).sql)).toBe(
    'SELECT sex, count(*), sum(least(died::int - 0.5, 0.5)), sum(least(days - 50, 50)), sum(least(abs(days - 50) * abs(days - 50) - 1250, 1250)), sum(least((died::int - 0.5) * (days - 50), 25)) FROM ( ROWS ) cohort WHERE sex IS NOT NULL AND died IS NOT NULL AND days IS NOT NULL GROUP BY 1',
  );
  expect(inOneLine(plan({ outcome: 'days' }, NARROW).sql)).toContain(
    'sum(least(least(greatest(days, 35), 65) - 50, 15))',
  );
});

test('people without a value form a group, except in release 7', () => {
  const known = 'sex IS NOT NULL AND smokes IS NOT NULL';
  const spec = stub({ by: 'sex', outcome: 'smokes' });
  const { sql, outputs } = planComparison(spec, { ...COHORT, isPerPerson: false });
  expect(inOneLine(sql)).toBe(
    `SELECT CASE WHEN ${known} THEN sex END, count(*), sum(least(CASE WHEN smokes THEN 1 ELSE 0 END - 0.5, 0.5)) FILTER (WHERE ${known}) FROM (SELECT subject, max(sex) AS sex, bool_or(smokes) AS smokes FROM ( ROWS ) cohort GROUP BY 1) person GROUP BY 1`,
  );
  expect(outputs).toEqual([containing('people with smokes'), containing('who lack')]);
  expect(planComparisonWithoutLeftOut(spec, COHORT).outputs).toHaveLength(1);
  expect(() => planComparisonWithoutLeftOut(stub({ by: 'ward', outcome: 'died' }), COHORT)).toThrow('only two groups');
});

// Each rho gives a noise of 10 for a bound of 1.
test.each([
  [{}, {}, 1, undefined, 0.02, '±1.96 points in the difference of two groups of 1,000,'],
  [{}, { died: '50%' }, 1, undefined, 0.02, '±4.6 points for two groups of 1,000 (±4.38 points without'],
  [{}, { 'sex[F]': '25%' }, 1, undefined, 0.02, '±2.92 points in the difference of two groups of 500 and 1,500'],
  [{ time: 'days' }, {}, 2.5, undefined, 0.05, '±14 events'],
  [{ outcome: 'days' }, {}, 1.5, [1, 1, 0.2], 0.022, '±1.96 in'],
  [{ outcome: 'days' }, { days: '75+-10' }, 1.5, [0.5, 1, 0.2], 0.017, '±1.91 for two groups of 1,000 (±0.877 '],
  [{ outcome: 'days' }, NARROW, 1.5, [0.2, 0.15, 0.03, 1, 0.2], 0.0158, '±0.604 for'],
])('the weights and the forecast of %j, expecting %j', (spec, expected, weight, sumWeights, rho, forecast) => {
  expect(plan(spec, expected)).toMatchObject({ weight, sumWeights });
  expect(plan(spec, expected).precision({ rho, draws: 2 })).toContain(forecast);
});

test('the needs of the outcome and of the groups multiply', () =>
  expect(plan({}, { died: '50%', 'sex[F]': '20%' }).need).toBeCloseTo((0.16 / 0.34) * 2.125));

test('three risks are compared in all pairs', () => {
  const result = plan({ by: 'ward' }).read(answerWithSums({ a: [100, -30], b: [200, -20], c: [100, 30] }));
  expect(result).toMatchObject({
    kind: 'comparison',
    measure: 'risk',
    ratio: near(2),
    warnings: [],
    methods: [containing('binomial'), containing('MOVER')],
    groups: [20, 80, 80].map((events) => ({ events: near(events) })),
    contrasts: [
      { reference: 'a', group: 'b', difference: near(0.2) },
      { reference: 'a', group: 'c', difference: near(0.6) },
      { reference: 'b', group: 'c', difference: near(0.4) },
    ],
  });
  // Wilson's interval of 20 in 100.
  expect(result.groups[0]!.estimate).toMatchObject({ low: expect.closeTo(0.1334, 3), high: expect.closeTo(0.2888, 3) });
  expect([result.leftOut, result.groups[0]!.time]).toEqual([undefined, undefined]);
});

test('a rate counts events in the time of its group', () =>
  expect(plan({ time: 'days', per: 10_000 }).read(answerWithSums({ F: [100, -30, -1000, 0, 0], M: [] }))).toMatchObject(
    { unit: 'per 10,000 days', groups: [{ time: near(4000), estimate: near(50) }, { estimate: null }] },
  ));

test('the variance of sampling follows from the squares', () => {
  // Four people have 0, 0, 2 and 4 events in 1, 3, 4 and 4 days. The squared residuals make 6.5.
  const events = aNumber('n', 0, 4);
  const days = aNumber('t', 0, 4);
  expect(rateOf(events, days, 1).quotient(noised([4, -2, 4, 2, 4, 4], 1)).sampling).toEqual([0, (8.5 / 8) * 12, 0]);
  // With 0, 0, 1 and 1 events, they make 0.5.
  expect(rateOf(aBoolean('n'), days, 1).quotient(noised([4, 0, 4, 2, 2])).sampling[1]).toBeCloseTo(6);
  // The values 0, 0, 2, 4 and 4.
  expect(meanOf(events).quotient(noised([5, 0, 6])).sampling).toEqual([40, 0, 0]);
});

test.each<[object, Record<string, number[]>, number, [string, string, object][]]>([
  [{}, { F: [1000, 0], M: [1000, 0] }, 10, []],
  [{}, { F: [1000, 0], M: [1000, 0] }, 14, [['noise-inconclusive', 'larger budget', { terms: ['"M" against "F"'] }]]],
  [{}, { F: [1000, 0], M: [1000, 47] }, 10, [['noise-inconclusive', '', {}]]],
  [{}, { F: [1000, 0], M: [1000, 200] }, 14, []],
  [{}, { F: [1000, 0], M: [1000, -200] }, 14, []],
  [
    { outcome: 'days' },
    { F: [100, 0, -124_900], M: [100, 0, -124_900] },
    14,
    [['noise-inconclusive', 'cohort.expect', {}]],
  ],
  [{}, { F: [1000, 0], M: [] }, 1, [['group-suppressed', '"M"', {}]]],
  [
    { outcome: 'smokes' },
    { F: [100, 0], M: [200, 0], NULL: [50, 0] },
    1,
    [['people-left-out', '50 of 350', { columns: ['smokes'] }]],
  ],
  [{ outcome: 'smokes' }, { F: [100, 0], M: [200, 0], NULL: [2, 0] }, 1, []],
  [{ outcome: 'gain' }, { F: [100, -450, 800], M: [100, 0, 0] }, 0, [['no-ratio', 'mean', { columns: ['gain'] }]]],
  [
    { time: 'days' },
    { F: [100, 0, -5001, 0, 0], M: [100, 0, 0, 0, 0] },
    1,
    [['noisy-time-at-risk', '"F"', { columns: ['days'] }]],
  ],
])('the warnings of %j on %j with a noise of %i', (spec, sums, noise, warnings) =>
  expect(plan(spec).read(answerWithSums(sums, noise)).warnings).toMatchObject(
    warnings.map(([code, text, about]) => ({ code, text: containing(text), about })),
  ),
);

test.each([
  [1, 1000, 51, undefined, false],
  [400, 1000, 51.5, { low: 35, high: 65 }, false],
  [400, 9000, 51, undefined, true],
])('with a noise of %i and a second plain sum of %i, the first mean is %d', (noise, second, mean, limits, isUnmet) => {
  const { groups, winsorised, warnings, methods } = plan({ outcome: 'days' }, NARROW).read(
    answerWithSums({ F: [4000, 4000, 0, 6000, -341_000], M: [4000, second, 0, 0, -350_000] }, noise),
  );
  expect([groups[0]!.estimate, groups[0]!.events, winsorised, methods.length]).toMatchObject([
    near(mean),
    undefined,
    limits,
    limits ? 3 : 2,
  ]);
  expect(warnings.some(({ code }) => code === 'expectation-unmet')).toBe(isUnmet);
});
