/** The result of `spec.query` or `spec.compute`, as a table and in its own JSON and CSV. */
import { expect, test } from 'vitest';
import type { Catalogue } from '@scs/protocol/catalogue';
import type { TaskResult } from '@scs/protocol/task';
import { answerOf } from '../sql/output/json.ts';
import { answerLines } from '../sql/output/text.ts';
import { answerTo, aResult as result } from '../testing/query-answer.ts';
import { resultCsv } from './csv.ts';
import { resultJson } from './json.ts';
import { formatRatio } from './measures.ts';

const NOW = new Date(0);
const textOf = (opened: TaskResult, of?: Catalogue): string => answerLines(answerTo(opened, of), NOW).join('\n');

test('S5: counts have intervals, and a suppressed cell has no row', () => {
  const cells = [{ label: 'under_45', count: 1412n }, { label: '45_and_over', count: 97n }, { label: 'unknown' }];
  expect(textOf(result(cells))).toMatchInlineSnapshot(`
    "age_group    count (people)  95 %
    under_45              1,412  ±10
    45_and_over              97  ±10

    - 1 of 3 cells is suppressed (unknown), because the noised count of people is below the minimum.
    - Noise: 3 Vaults, each with discrete Laplace at epsilon 0.5. It moves a count by at most ±10 in 95 of 100 cases.
    - Where few people match, a cell may be shown only because noise lifted it: then the truth lies below its interval.

    Confidence intervals cover noise, not sampling: they are about these people alone.
    task/coffee was answered by 3 of 3 Vaults."
  `);
});
test('a negative noisy count is shown as zero, and marked', () => {
  expect(textOf(result([{ label: 'all', count: -12n }], { vaults: 1 }))).toMatch(
    /^Mostly noise: count \(all\)\..*\n\n.*\n +0  0 to 6 \*\n/,
  );
});
test('the only cell is suppressed', () => {
  expect(textOf(result([{ label: 'all' }]))).toMatch(/^count.*\n +suppressed\n\n- The answer is suppressed/);
});
test('JSON for scripts', () => {
  expect(JSON.parse(resultJson(result([{ label: 'a', count: -1n }, { label: 'b' }])))).toEqual({
    envelope: 'ab'.repeat(32),
    vaults: 3,
    epsilon: '0.5',
    halfWidth95: 10,
    warnings: [expect.stringContaining('Mostly noise: count (a).')],
    cells: [
      { label: 'a', count: -1 },
      { label: 'b', suppressed: true },
    ],
  });
});

test("the signer's files leave out a count that is mostly noise, which is not suppressed", () => {
  const { files } = answerTo(
    result([
      { label: 'a', count: -1n },
      { label: 'b', count: 400n },
    ]),
  );
  expect(JSON.parse(files!.json(true)).cells).toEqual([
    { label: 'a', count: null },
    { label: 'b', count: 400 },
  ]);
  expect(files!.csv(true)).toMatch(/\na,count,subjects,,0,\d+,false,.*mostly noise\nb,count,subjects,400,/);
});

test('B7: sums, means and quantiles stand beside the counts', () => {
  const measured = result(
    [
      { label: 'under_45', count: 400n, values: [1_000_000n, -15n, 2_500n] },
      { label: 'over', count: 200n, values: [-3n, 100n, 0n] },
      { label: 'rest' },
    ],
    {
      epsilon: 800_000n,
      quantileRanges: [
        [null, null, [1, 2]],
        [null, null, [0, 0]],
        [null, null, null],
      ],
      measures: [
        { kind: 'sum', column: 'purchase.cents', low: 0, high: 5_000 },
        { kind: 'mean', column: 'purchase.cents', low: 0, high: 5_000 },
        {
          kind: 'quantile',
          column: 'purchase.cents',
          rank: { numerator: 5, denominator: 10 },
          grid: [0, 1_000, 2_500],
        },
      ],
    },
  );
  expect(textOf(measured)).toMatchInlineSnapshot(`
    "Mostly noise: mean of purchase.cents (under_45), sum of purchase.cents (over), mean of purchase.cents (over). Raise epsilon, lower the bounds, or ask about more people.

    age_group  count (people)  95 %  sum_spend  95 %            mean_spend  95 %        p50_spend  95 %
    under_45              400  ±25   1,000,000  ±124,219                 0  0 to 332 *      2,500  at least 1,000
    over                  200  ±25           0  0 to 124,216 *           1  0 to 711 *          0  at most 1,000

    * Mostly noise: the interval can't tell this number from zero.
    - 1 of 3 cells is suppressed (rest), because the noised count of people is below the minimum.
    - sum_spend is the sum of purchase.cents, with each subject's total clipped to 0..5000.
    - mean_spend is the mean of purchase.cents, with each subject's total clipped to 0..5000.
    - p50_spend is the quantile 0.5 of purchase.cents, with each subject's total rounded down to the grid 0, 1000, 2500.
    - Noise: 3 Vaults, each with discrete Laplace at epsilon 0.2. It moves a count by at most ±25 in 95 of 100 cases.
    - Where few people match, a cell may be shown only because noise lifted it: then the truth lies below its interval.

    Confidence intervals cover noise, not sampling: they are about these people alone.
    task/coffee was answered by 3 of 3 Vaults."
  `);
  // An open end alone does not make a quantile mostly noise.
  expect(answerOf(answerTo(measured), NOW).statements[0]?.rows[0]?.['p50_spend']).toEqual({
    value: 2500,
    low: 1000,
    high: Infinity,
  });
  expect(JSON.parse(resultJson(measured)).cells).toMatchInlineSnapshot(`
    [
      {
        "count": 400,
        "label": "under_45",
        "measures": [
          {
            "from": "875781",
            "measure": "sum of purchase.cents",
            "note": "each subject's total clipped to 0..5000",
            "to": "1124219",
            "value": "1000000",
          },
          {
            "from": "0.00",
            "measure": "mean of purchase.cents",
            "mostlyNoise": true,
            "note": "each subject's total clipped to 0..5000",
            "to": "331.21",
            "value": "0.00",
          },
          {
            "from": "1000",
            "measure": "quantile 0.5 of purchase.cents",
            "value": "2500",
          },
        ],
      },
      {
        "count": 200,
        "label": "over",
        "measures": [
          {
            "from": "0",
            "measure": "sum of purchase.cents",
            "mostlyNoise": true,
            "note": "each subject's total clipped to 0..5000",
            "to": "124216",
            "value": "-3",
          },
          {
            "from": "0.00",
            "measure": "mean of purchase.cents",
            "mostlyNoise": true,
            "note": "each subject's total clipped to 0..5000",
            "to": "710.39",
            "value": "0.50",
          },
          {
            "below": "1000",
            "measure": "quantile 0.5 of purchase.cents",
            "value": "0",
          },
        ],
      },
      {
        "label": "rest",
        "suppressed": true,
      },
    ]
  `);
});
test('a quantile from an earlier version of the protocol is unbounded, and a note gives its ranks', () => {
  const median = { kind: 'quantile', column: 'cents', rank: { numerator: 5, denominator: 10 } } as const;
  const old = result([{ label: 'all', count: 200n, values: [500n] }], { measures: [{ ...median, grid: [0, 500] }] });
  expect(textOf(old)).toMatch(/ unbounded\n.*p50_spend \(all\) has no interval: noise may have moved the rank/s);
});
test('a result that lacks a value is no result', () =>
  expect(() =>
    textOf(result([{ label: 'a', count: 50n }], { measures: [{ kind: 'sum', column: 'c', low: 0, high: 1 }] })),
  ).toThrow(RangeError));
test.each`
  a       | b     | text
  ${1n}   | ${3n} | ${'0.33'}
  ${2n}   | ${3n} | ${'0.67'}
  ${-1n}  | ${8n} | ${'-0.13'}
  ${0n}   | ${8n} | ${'0.00'}
  ${700n} | ${7n} | ${'100.00'}
`('$a / $b is $text', ({ a, b, text }: { a: bigint; b: bigint; text: string }) => expect(formatRatio(a, b)).toBe(text));

const cents = {
  name: 'purchase.cents',
  domain: 'retail',
  type: 'integer',
  state: 'active',
  directlyQueryable: false,
} as const;
const catalogue = {
  domains: [],
  queryAttributes: [],
  canonicalAttributes: [{ ...cents, description: 'Price paid, in cents.' }],
};
const spending = result([{ label: 'young, "single"', count: 400n, values: [1_000_000n] }, { label: '=1+1' }], {
  measures: [{ kind: 'mean', column: 'purchase.cents', low: 0, high: 5_000 }],
});
test("a mean carries its attribute's label and unit", () => {
  expect(textOf(spending, catalogue)).toMatch(/mean_spend \(cents\).* 2,500 .*purchase.cents \(Price paid\)/s);
  expect(JSON.parse(resultJson(spending, catalogue)).cells[0].measures).toMatchObject([
    { label: 'Price paid', unit: 'cents' },
  ]);
});
test('CSV has a row for each number, and no label becomes a formula', () => {
  expect(resultCsv(spending, catalogue)).toMatchInlineSnapshot(`
    "cell,measure,unit,value,low,high,suppressed,vaults_answered,vaults_total,missing_vaults,note
    "young, ""single""",count,subjects,400,380,420,false,3,,,
    "young, ""single""",mean of purchase.cents,cents,2500.00,2144.35,2893.09,false,3,,,each subject's total clipped to 0..5000
    '=1+1,count,subjects,,,,true,3,,,
    '=1+1,mean of purchase.cents,cents,,,,true,3,,,"
  `);
});

const vector = { kind: 'vector' as const, length: 3, bound: 1, microRho: 31_250n };
const counted = [{ label: 'all', count: 900n }];
test('a vector is a table of its own, and its intervals are not said to hold together', () => {
  const sums = { ...vector, names: ['switched', 'stayed', 'rare'], values: [-3n, 412n, null] };
  // Four Vaults with a deviation of 4 each.
  const opened = result(counted, { vaults: 4, vector: sums });
  expect(textOf(opened)).toMatchInlineSnapshot(`
    "Mostly noise: switched. All numbers of a vector get the noise that its largest needs: ask for small ones in a task of their own.

    -- Sums
    name      sum  95 %
    switched   -3  ±16 *
    stayed    412  ±16

    * Mostly noise: the interval can't tell this number from zero.
    - A sum is suppressed where fewer people than the minimum could make it up: rare.
    - Noise: discrete Gaussian. It moves a sum by at most ±16 in 95 of 100 cases.
    - Each interval holds by itself, so among 20 sums, expect one that misses.
    - Note that each subject's numbers are clipped to length 1 if they are longer, and the interval is of those clipped numbers.

    -- Subjects
    count (people)  95 %
               900  ±23

    - Noise: 4 Vaults, each with discrete Laplace at epsilon 0.25. It moves a count by at most ±23 in 95 of 100 cases.
    - Where few people match, a cell may be shown only because noise lifted it: then the truth lies below its interval.

    Confidence intervals cover noise, not sampling: they are about these people alone.
    task/coffee was answered by 4 of 4 Vaults."
  `);
  expect(JSON.parse(resultJson(opened))).toMatchObject({ vector: { values: [-3, 412, null], halfWidth95: 16 } });
});
test('a sum above all that its people can add is shown as the most, and stays in JSON', () => {
  const opened = result(counted, { vector: { ...vector, length: 1, values: [965n] } });
  // With three half widths of the count, there are at most 960 people.
  expect(answerOf(answerTo(opened), NOW).statements[0]?.rows).toMatchObject([
    { sum: { value: 960, low: 951, high: 960 } },
  ]);
  expect(JSON.parse(resultJson(opened))).toMatchObject({ vector: { values: [965] } });
});
test('the sums of a vector without names have places', () => {
  const [sums] = answerOf(
    answerTo(result(counted, { vector: { ...vector, values: [500n, null, 700n] } })),
    NOW,
  ).statements;
  expect(sums?.rows).toMatchObject([
    { place: 0, sum: { value: 500 } },
    { place: 2, sum: { value: 700 } },
  ]);
});
test.each([
  [[{ label: 'all' }], 'The vector is suppressed with its count.'],
  [counted, 'fewer people than the minimum could make up each of its sums'],
])('a suppressed vector names its cause: %#', (cells, cause) => {
  expect(textOf(result(cells, { vector }))).toContain(cause);
  expect(JSON.parse(resultJson(result(cells, { vector })))).toMatchObject({ vector: { suppressed: true } });
});
