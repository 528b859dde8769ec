import { expect, test } from 'vitest';
import { aBoolean, aCohort, aList, answerWithSums, aNumber, noised } from '../testing/cohort-columns.ts';
import { containing, stub } from '../testing/stubs.ts';
import { planBaseline } from './baseline.ts';
import { meanVariable, medianVariable, sharesVariable } from './variables.ts';

const COHORT = aCohort(
  aList('sex', ['F', 'M']),
  aBoolean('died'),
  aNumber('six', 1, 6),
  aNumber('seven', 1, 7, { nullable: true }),
  aNumber('wide', 0, Infinity),
  aNumber('age', 0, 10),
);
const plan = (spec: object, cohort = COHORT) => planBaseline(stub(spec), cohort);
const near = (value: number) => ({ value: expect.closeTo(value, 2) });
const histogram = (edges: number[], counts: number[]) => ({
  sums: [{ edges, numbers: noised(counts, 0.01) }],
  size: { value: counts.reduce((a, b) => a + b), deviation: 0.01 },
});

test('each column is shown by its kind, or left out with a warning', () => {
  const { outputs, warnings, weight, precision, sql } = plan({ by: 'sex', means: ['age'] });
  expect(outputs).toEqual(
    [/of sex/, /^died.* 2 values$/, /^six.* 6 values$/, /7 bands from 1 to 7, and without/, /^age.* squares$/].map(
      (line) => expect.stringMatching(line),
    ),
  );
  expect([weight, warnings]).toMatchObject([1.2, [{ code: 'variable-omitted', about: { columns: ['wide'] } }]]);
  expect(precision({ rho: 0.06, draws: 2 })).toBe('counts ±20, which is ±1.96 points in a group of 1,000');
  expect(sql).toContain('(ORDER BY CASE "died" WHEN false THEN 1 WHEN true THEN 2 END)');
  expect(sql).toContain('binned(coalesce("seven", 0), 1, 2, 3, 4, 5, 6, 7)');
});

test.each([
  [{ variables: ['age', 'wide'] }, ['variables', 1]],
  [{ variables: ['x'] }, ['variables', 0]],
  [{ means: ['sex'] }, ['means', 0]],
  [{ variables: [] }, []],
  [{ by: 'x' }, ['by']],
  [{ reference: 'F' }, ['reference']],
])('%j is refused at %j', (spec, path) => expect(() => plan(spec)).toThrow(expect.objectContaining({ path })));

test.each([
  [31, [31]],
  [32, [16, 16]],
])('%i variables make statements of %j', (length, sizes) => {
  const { sql } = plan({}, aCohort(...Array.from({ length }, (_, i) => aBoolean(`c${i}`))));
  expect(sql.split(';').map((one) => one.match(/percentile_disc/g)!.length)).toEqual(sizes);
  expect(sql).toMatch(/^SELECT count[^]*cohort$/);
});

test('means of 5 and 6 with a deviation of 2 differ by half of it', () =>
  expect(
    plan({ by: 'sex', variables: [], means: ['age'] }).read(
      answerWithSums({ F: [100, 0, -854], M: [100, 100, -754] }, 0.01),
    ),
  ).toMatchObject({
    kind: 'baseline',
    groups: [{ people: near(100) }, { label: 'M' }],
    warnings: [],
    methods: ['Means', 'standardised', 'no sampling'].map((text) => containing(text)),
    variables: [
      {
        kind: 'mean',
        hasMissing: false,
        groups: [5, 6].map((mean) => ({ mean: near(mean), deviation: near(2) })),
        differences: [null, near(0.5)],
      },
    ],
  }));

test('a deviation that is mostly noise has a warning', () =>
  expect(plan({ variables: [], means: ['age'] }).read(answerWithSums({ all: [100, 0, -1230] }, 1))).toMatchObject({
    groups: [{ label: 'all' }],
    methods: { length: 2 },
    warnings: [{ code: 'noisy-deviation', about: { columns: ['age'] } }],
  }));

test('a mean is of the people with a value, and needs two', () => {
  const { read, aggregates } = meanVariable(aNumber('x', 0, 10, { nullable: true }));
  const groups = [80, 2, 1].map((known) => ({
    size: { value: 100, deviation: 0 },
    sums: [known, 0, known].map((sum) => ({ edges: [], numbers: noised([sum]) })),
  }));
  expect(aggregates[2]).toBe('count(*) FILTER (WHERE "x" IS NOT NULL)');
  expect(read(groups)).toMatchObject({
    hasMissing: true,
    groups: [{ mean: near(6) }, { mean: near(6) }, null],
    missing: [{ people: near(20), share: near(0.2) }, {}, {}],
  });
});

test('shares are of the people with a value, and a boolean shows only true', () => {
  const { read, aggregates } = sharesVariable(aBoolean('x', true), ['false', 'true']);
  expect(aggregates[0]).toContain('ELSE 0 END');
  expect(
    read(
      [
        [25, 20, 80],
        [0, 80, 20],
        [50, 0, 0],
      ].map((counts) => histogram([0, 1, 2, 3], counts)),
    ),
  ).toMatchObject({
    kind: 'shares',
    hasMissing: true,
    levels: [{ value: 'true', groups: [{ share: near(0.8) }, { share: near(0.2) }, null] }],
    differences: [null, near(-1.5), null],
  });
});

test('quartiles are interpolated, and are rough where one bin has most people', () => {
  const { read } = medianVariable(aNumber('x', 0, 30, { type: 'decimal' }), 20);
  const [even, peaked] = [
    [400, 200, 400],
    [200, 600, 200],
  ].map((counts) => histogram([0, 10, 20, 30], counts));
  expect(read([even!, null])).toMatchObject({
    kind: 'median',
    isCoarse: false,
    groups: [{ lowerQuartile: near(6.25), median: near(15), upperQuartile: near(23.75) }, null],
  });
  expect(read([even!, peaked!])).toMatchObject({ isCoarse: true, differences: [null, near(0)] });
  expect(medianVariable(aNumber('x', 0, 30), 20).read([histogram([0, 10, 11, 31], [200, 600, 200])]).isCoarse).toBe(
    false,
  );
});
