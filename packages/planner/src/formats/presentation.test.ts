import { expect, test } from 'vitest';
import { countsValues, formatOf, Presentation, presentationJson } from './presentation.ts';

const STATISTICS = [
  ...['count', 'sum', 'mean', 'sampleMean', 'correlation', 'slope', 'intercept'].map((kind) => ({ kind })),
  ...['variance', 'deviation', 'covariance'].map((kind) => ({ kind, sample: true })),
  { kind: 'quantile', fraction: 0.5, edges: [-Infinity, 1, Infinity], whole: true, sample: true, damped: true },
];
const blockOf = (statistics: object[]) => ({
  keyCount: 2,
  measures: statistics.map((statistic) => ({
    statistic,
    sums: [0, 1],
    type: 'numeric',
    whole: false,
    ranges: [{ low: 0, high: 1 }],
    possible: { low: 0, high: Infinity },
    divisor: 100,
  })),
});
const sums = ['count', 'integer', 'decimal', 'square'].map((scale) => ({
  label: 'sum(x)',
  scale,
  maxNorm: Infinity,
  declared: { norm: 2, rows: 2, tables: 1 },
  sensitivity: 1,
  perRow: { count: 1, most: 2 },
  isGuessed: false,
}));
const STATEMENT = {
  text: 'SELECT 1',
  blocks: [blockOf(STATISTICS)],
  aggregates: ['none', 'fewerRows'].map((effect) => ({
    block: 0,
    keys: [1],
    sums,
    clipped: { partials: [{ domain: 'sale', limit: 8 }], effect },
  })),
  columns: [{ name: 'x', measures: [{ block: 0, measure: 1 }], direct: true, key: { block: 0, index: 1 } }],
  postProcessing: { sql: 'SELECT 1' },
  unlimitedPostProcessing: { sql: 'SELECT 1' },
  aggregatesChosenRows: false,
  answeredBy: [0, 1],
};
const terms = [
  { column: 'age', range: [0, 9] },
  { column: 'kind', value: 'tea' },
];

test.each([
  [{}, 1, false],
  [{ lookalike: { label: 'buys', terms } }, 2, false],
  [
    {
      allowsForSelection: true,
      blocks: [blockOf([]), blockOf([...STATISTICS, { kind: 'distinct', bins: [2], most: 2 }])],
    },
    3,
    true,
  ],
  [{ allowsForSelection: true, statesBounds: true }, 5, false],
  [{ statesBounds: true, showsFaintCells: true }, 6, false],
])('a presentation is read back whole, in the oldest format that holds it, case %#', (more, format, counts) => {
  const given = {
    statements: [STATEMENT, { ...STATEMENT, ...more }],
    histogramLabels: ['sum(x)'],
    sealedHistograms: 'AAAA',
  };
  const read = Presentation.parse(JSON.parse(presentationJson(given)));
  expect(read).toEqual(given);
  expect([formatOf(read), countsValues(read.statements[1]!)]).toEqual([format, counts]);
});
