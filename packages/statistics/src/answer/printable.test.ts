import { expect, test } from 'vitest';
import { printableStatement, sampleFunction, type AggregateSource, type Statistic } from './printable.ts';
import { aDimension, aMeasure } from './testing/made-up.ts';

type Presented = Parameters<typeof printableStatement>[0];
const SUM = { label: 'n', scale: 'count', maxNorm: 1, sensitivity: 1, isGuessed: false } as const;
const planned = {
  dimensions: [aDimension('a'), aDimension('b')],
  sums: [{ of: { fn: 'people' } }, { of: { fn: 'count' }, sharedFactor: 7 }],
} as unknown as AggregateSource['planned'];

const printable = (change: Partial<Presented['aggregates'][number]> = {}, reads = [0, 1], sources = 1) =>
  printableStatement(
    {
      text: '',
      blocks: [{ keyCount: 2, measures: [aMeasure('count', [0]), aMeasure('mean', reads)] }],
      aggregates: [{ block: 0, keys: [1, 0], sums: [SUM, { ...SUM, perRow: { count: 0, most: 1 } }], ...change }],
      columns: [{ name: 'avg', direct: true, measures: [{ block: 0, measure: 1 }], key: { block: 0, index: 1 } }],
      postProcessing: { sql: '' },
      unlimitedPostProcessing: { sql: '' },
      aggregatesChosenRows: false,
    },
    Array.from({ length: sources }, () => ({ planned, isJoined: false })),
  );

test('indices become references', () => {
  const {
    blocks: [block],
    aggregates,
    columns,
    notes,
  } = printable();
  expect(aggregates).toMatchObject([
    { block, factors: [undefined, 7], sums: [{ of: { fn: 'people' } }, { limit: Infinity }] },
  ]);
  expect(columns).toMatchObject([{ measures: [{ block, measure: block!.measures[1] }], key: { block, index: 1 } }]);
  expect(notes).toEqual([]);
});

test.each<[string, Parameters<typeof printable>]>([
  ['too few keys', [{ keys: [0] }]],
  ['an unknown key', [{ keys: [0, 2] }]],
  ['an unknown block', [{ block: 1 }]],
  ['too few sums', [{ sums: [SUM] }, [0]]],
  ['an unknown count of rows', [{ sums: [SUM, { ...SUM, perRow: { count: 2, most: 1 } }] }]],
  ['a measure without sums', [{}, []]],
  ['a measure of an unknown sum', [{}, [0, 2]]],
  ['a limit on events that the plan lacks', [{ clipped: { partials: [] } }]],
  ['too few aggregates', [{}, [0], 2]],
])('a presentation with %s is refused', (_, changes) => {
  expect(() => printable(...changes)).toThrow(expect.objectContaining({ code: 'PresentationInvalid' }));
});

const MEDIAN = { kind: 'quantile', fraction: 0.5, edges: [], whole: false } as const;
test.each<[Statistic, string | undefined]>([
  [{ kind: 'sampleMean' }, 'sample_avg'],
  [{ ...MEDIAN, sample: true }, 'sample_median'],
  [MEDIAN, undefined],
  [{ kind: 'variance', sample: true }, undefined],
])('%o is the sample function %s', (statistic, name) => expect(sampleFunction(statistic)).toBe(name));
