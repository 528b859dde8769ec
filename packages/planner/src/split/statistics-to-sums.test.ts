import { expect, test } from 'vitest';
import { aggregateText } from '../plan-text.ts';
import { planned, refusal } from '../testing/few-rows.ts';

const measured = (text: string) => {
  const { blocks, aggregates } = planned(`SELECT ${text}`);
  const measure = blocks[0]!.measures[0]!;
  return { ...measure, sums: measure.sums.map((i) => aggregates[0]!.sums[i]!) };
};

test.each([
  ['count(i)', { kind: 'count' }, 'count()'],
  ['count(n) FILTER (WHERE paid)', { kind: 'count' }, 'count(n) where paid'],
  ['count(DISTINCT subject)', { kind: 'count' }, 'people()'],
  ['count(DISTINCT (subject, kind))', { kind: 'count' }, 'countDistinct(kind)'],
  ['sum(n)', { kind: 'sum' }, 'sum(n)'],
  ['avg(x)', { kind: 'mean' }, 'count(x); sum(x)'],
  ...['stddev', 'stddev_samp', 'stddev_pop', 'variance', 'var_samp', 'var_pop'].map(
    (name): [string, object, string] => [
      `${name}(x)`,
      { kind: name.startsWith('var') ? 'variance' : 'deviation', sample: !name.endsWith('pop') },
      'count(x); sum(x); sum(multiply(x, x))',
    ],
  ),
])('%s is %j of %s', (call, statistic, sums) => {
  const measure = measured(`${call} FROM sale`);
  expect([measure.statistic, measure.sums.map(({ of }) => aggregateText(of)).join('; ')]).toEqual([statistic, sums]);
});

test.each([
  ['covar_pop', { kind: 'covariance', sample: false }, 4],
  ['covar_samp', { kind: 'covariance', sample: true }, 4],
  ['regr_slope', { kind: 'slope' }, 5],
  ['regr_intercept', { kind: 'intercept' }, 5],
  ['corr', { kind: 'correlation' }, 6],
])('%s takes the moments of complete pairs', (name, statistic, count) => {
  const { sums, ...measure } = measured(`${name}(n, x) FROM sale`);
  expect(measure).toMatchObject({ statistic, type: 'float8', whole: false });
  expect(sums.map(({ label }) => label)).toEqual(
    ['count(n, x)', 'sum(n)', 'sum(x)', 'sum(n * x)', 'sum(x^2)', 'sum(n^2)'].slice(0, count),
  );
  for (const { of } of sums) expect(aggregateText(of)).toContain('where and(not(isNull(n)), not(isNull(x)))');
});

test.each<[string, object]>([
  [
    'count(*) FROM sale',
    { type: 'bigint', unit: 'rows', whole: true, sums: [{ label: 'count(*)', scale: 'count', maxNorm: Infinity }] },
  ],
  ['count(age) FROM person', { unit: 'people', sums: [{ scale: 'count', maxNorm: 1 }] }],
  [
    'sum(age) FROM person',
    { whole: true, unit: 'years', possible: { low: 0, high: Infinity }, sums: [{ maxNorm: 100, scale: 'integer' }] },
  ],
  [
    'sum(-age) FILTER (WHERE age < 31) FROM person',
    { possible: { low: -Infinity, high: 0 }, sums: [{ maxNorm: 30, rowLimit: 30 }] },
  ],
  ['percentile_cont(0.25) WITHIN GROUP (ORDER BY x USING >) FROM sale', { statistic: { fraction: 0.75 } }],
  ['sum(x) FROM sale', { whole: false, sums: [{ scale: 'decimal' }] }],
  ['avg(i) FROM sale', { whole: false, possible: { low: 1, high: 8 }, sums: [{}, { perRow: { count: 2, most: 8 } }] }],
  [
    'avg(age) FROM person',
    {
      ranges: [{ low: 0, high: 100 }],
      sums: [{}, { maxNorm: 50, isCentred: true, uncentred: { label: 'sum(age)', maxNorm: 100 } }],
    },
  ],
  [
    'stddev_pop(age) FROM person',
    { unit: 'years', possible: { high: 50 }, sums: [{}, {}, { maxNorm: 1250, scale: 'square' }] },
  ],
  ['variance(age) FROM person WHERE age >= 20', { unit: undefined, possible: { low: 0, high: 3200 } }],
  ['avg((age > 50)::int) FROM person', { sums: [{}, { maxNorm: 1 }] }],
  ['sample_avg((age > 50)::int) FROM person', { statistic: { kind: 'sampleMean' }, sums: [{}, { maxNorm: 1 }] }],
  ['sample_avg(age) FROM person', { whole: false, sums: [{ label: 'count(age)' }, { maxNorm: 50 }, { squaresOf: 2 }] }],
  [
    'sample_median(age) FROM person',
    { statistic: { fraction: 0.5, sample: true }, type: 'float8', whole: false, sums: [{ maxNorm: 1 }] },
  ],
  [
    'percentile_disc(0.25) WITHIN GROUP (ORDER BY size DESC) FROM sale',
    {
      statistic: { fraction: 0.75, edges: [1, 2, 3, 4], whole: true, damped: true },
      type: 'bigint',
      whole: true,
      sums: [{ of: { edges: ['2', '3'] } }],
    },
  ],
  [
    'percentile_disc(0.25) WITHIN GROUP (ORDER BY x) FROM sale',
    { statistic: { fraction: 0.25, whole: false }, whole: false },
  ],
  [
    'count(DISTINCT size) FROM sale',
    {
      statistic: { kind: 'distinct', bins: [4], most: 3 },
      whole: true,
      sums: [{ maxNorm: 1, of: { edges: ['1', '2', '3'] } }],
    },
  ],
  ['count(DISTINCT paid) FROM sale', { statistic: { most: 2 } }],
  ['avg(at - day) FROM sale', { unit: 'days' }],
])('the bounds and units of %s', (text, measure) => expect(measured(text)).toMatchObject(measure));

test.each([
  ['bill) FROM sale', ['shared-key']],
  ['(subject, bill)) FROM sale', []],
  ['bill) FROM invoice', []],
])('count(DISTINCT %s warns of %j', (text, codes) =>
  expect(planned(`SELECT count(DISTINCT ${text}`).warnings.map(({ code }) => code)).toEqual(codes),
);

test.each([
  ['SqlMixesPeople', 'count(DISTINCT n)'],
  ['SqlMixesPeople', 'bool_or(paid)'],
  ['SqlUnsupported', 'percentile_cont(0) WITHIN GROUP (ORDER BY n)'],
  ['SqlUnsupported', 'percentile_cont(1) WITHIN GROUP (ORDER BY n)'],
  ['SqlUnsupported', 'percentile_cont(0.5 ORDER BY n)'],
  ['SqlUnsupported', 'sample_avg(n)'],
  ['SqlInvalid', 'corr(n)'],
  ['SqlInvalid', 'count()'],
])('%s: %s', (code, text) => expect(() => planned(`SELECT ${text} FROM sale`)).toThrow(refusal(code)));
