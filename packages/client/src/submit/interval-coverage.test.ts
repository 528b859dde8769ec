/** The intervals of `result` contain the truth under the noise that slices really draw (B7). */
import { expect, test } from 'vitest';
import { textsOf } from '@scs/protocol/core';
import { noiseOutput, outputParts, vectorOf, type Plan, type QueryPlan } from '@scs/protocol/plan';
import { quantileOfHistogram } from '@scs/protocol/privacy';
import { decodeTaskResult, encodeTaskResult, withQuantileRanges, type TaskResult } from '@scs/protocol/task';
import { computing } from '@scs/protocol/testing/compute.ts';
import { aCatalogueOfNumbers, aGenesis } from '@scs/protocol/testing/genesis.ts';
import { LONG_RUN } from '@scs/protocol/testing/long-run.ts';
import { ofKind } from '@scs/protocol/testing/plans.ts';
import { aTask, type TaskBuilder } from '@scs/protocol/testing/task.ts';
import { displayMeasure } from '../spec-query/measures.ts';
import { vectorSums } from '../spec-query/vector.ts';
import { resultWarnings } from '../spec-query/warnings.ts';
import { resolveTask } from './resolve-task.ts';

const RUNS = 200;
/** Correct intervals contain the truth in fewer runs than this for 2 of 1,000 choices of seeds. */
const LEAST_HITS = 181;
const VAULTS = 3;
const genesis = aGenesis({ catalogue: aCatalogueOfNumbers() });
const resolved = (task: TaskBuilder) => resolveTask(task.maxFee('1000').spec(), genesis, [1, 1, 1]);
const measuring = (measure: object, epsilon: string): QueryPlan =>
  ofKind(
    'query',
    resolved(
      aTask()
        .asking({ groupBy: undefined, measures: [{ kind: 'mean', attribute: 'spend', ...measure }] })
        .epsilon(epsilon),
    ).plan,
  );

/** The first Vault holds all data, and each adds its noise. */
const noisySums = (plan: Plan, exact: readonly bigint[], run: number): bigint[] =>
  Array.from({ length: VAULTS }, (_, vault) => {
    const seed = new Uint8Array(32).fill(vault + 1);
    new DataView(seed.buffer).setUint32(0, run);
    return noiseOutput(seed, vault === 0 ? exact : exact.map(() => 0n), plan);
  }).reduce((sums, output) => sums.map((sum, i) => sum + output[i]!));
const resultOf = (plan: Plan, cell: Omit<TaskResult['cells'][number], 'label'>): TaskResult => ({
  envelope: 'ab'.repeat(32),
  cells: [{ label: 'all', ...cell }],
  vaults: VAULTS,
  epsilon: plan.epsilon,
  cellsPerSubject: 1,
  ...(plan.kind === 'query' && plan.measures && { measures: plan.measures }),
});
const runs = <T>(one: (run: number) => T): T[] => Array.from({ length: RUNS }, (_, run) => one(run));

const grid = [0, 250, 500, 1000, 2000, 4000, 8000, 10_000];
const quantilePlan = (rank: string, epsilon: string): QueryPlan => {
  const plan = measuring({ kind: 'quantile', rank }, epsilon);
  return { ...plan, measures: plan.measures!.map((measure) => ({ ...measure, grid })) };
};
if (LONG_RUN)
  test.each([
    { name: 'a few in each bin', rank: '0.5', epsilon: '0.1', bins: [30, 30, 30, 30, 30, 30, 30, 30], widest: 8 },
    {
      name: 'two humps with nothing between',
      rank: '0.5',
      epsilon: '0.5',
      bins: [0, 500, 0, 0, 0, 0, 502, 0],
      widest: 6,
    },
    { name: 'a thin tail', rank: '0.95', epsilon: '0.3', bins: [200, 100, 50, 20, 10, 8, 6, 6], widest: 6 },
    { name: 'many subjects', rank: '0.5', epsilon: '0.5', bins: [900, 900, 900, 900, 900, 900, 900, 0], widest: 1 },
  ])('a quantile: $name', ({ rank, epsilon, bins, widest }) => {
    const plan = quantilePlan(rank, epsilon);
    const exact = bins.map(BigInt);
    const wanted = { numerator: BigInt(Number(rank) * 100), denominator: 100n };
    const truth = grid[quantileOfHistogram(exact, wanted)]!;
    const shown = runs((run) => {
      const sums = noisySums(plan, [exact.reduce((a, b) => a + b), ...exact], run);
      const values = [BigInt(grid[quantileOfHistogram(sums.slice(1), wanted)]!)];
      const result = withQuantileRanges(resultOf(plan, { count: sums[0]! > 0n ? sums[0]! : 1n, values }), plan, sums);
      const { from = -Infinity, below = Infinity } = displayMeasure(result, result.cells[0]!, 0);
      return grid.filter((value) => value >= Number(from) && value < Number(below));
    });
    expect(shown.filter((steps) => steps.includes(truth)).length).toBeGreaterThanOrEqual(LEAST_HITS);
    expect(shown.map(({ length }) => length).toSorted((a, b) => a - b)[RUNS / 2]).toBeLessThanOrEqual(widest);
  });

test('B4: the ranges of quantiles survive sealing, and its size does not tell whether they are shown', () => {
  const plan = quantilePlan('0.5', '0.5');
  const sums = Array.from({ length: 1 + outputParts(plan)[1]!.length }, () => 500n);
  const [shown, hidden] = [{ count: 4000n, values: [1000n] }, {}].map((cell) =>
    withQuantileRanges(resultOf(plan, cell), plan, sums),
  );
  expect([shown!.quantileRanges, hidden!.quantileRanges]).toEqual([[[[3, 4]]], [[null]]]);
  expect(decodeTaskResult(encodeTaskResult(shown!))).toEqual(shown);
  expect(encodeTaskResult(hidden!)).toHaveLength(encodeTaskResult(shown!).length);
});

test('a quantile from an earlier version of the protocol claims no interval', () => {
  const result = resultOf(quantilePlan('0.5', '0.5'), { count: 200n, values: [500n] });
  expect(displayMeasure(result, result.cells[0]!, 0)).toEqual({
    value: '500',
    note: 'no interval: noise may have moved the rank to between 0.40 and 0.60',
  });
});

test.each([
  [100, 30],
  [100, 9_990],
  [2_000, 4_000],
])('the mean of %i subjects is %i: its interval holds it, within the bounds of the attribute', (subjects, mean) => {
  const plan = measuring({}, '0.5');
  const shown = runs((run) => {
    const [count, sum] = noisySums(plan, [BigInt(subjects), BigInt(subjects * mean)], run);
    const result = resultOf(plan, { count: count!, values: [sum!] });
    const { from, value, to } = displayMeasure(result, result.cells[0]!, 0);
    return [0, Number(from), Number(value), Number(to), 10_000];
  });
  expect(shown.filter(([, from, , to]) => from! <= mean && mean <= to!).length).toBeGreaterThanOrEqual(LEAST_HITS);
  for (const ascending of shown) expect(ascending).toEqual(ascending.toSorted((a, b) => a - b));
});

test('features of different sizes: the small one is announced as noise, marked, and its interval is still true', () => {
  const features = [
    { name: 'records', kind: 'count' as const, most: 365 },
    { name: 'spent', kind: 'sum' as const, attribute: 'spend', most: 10_000 },
  ];
  const { plan: small, warnings } = resolved(
    computing({ features, output: { vector: {} } }, aTask().asking().epsilon('0.1')),
  );
  expect(textsOf(warnings)).toContainEqual(
    expect.stringMatching(/^Noise will drown records, .* The noise follows spent, .* a task of its own\.$/),
  );
  const truth = [101_415n, 18_000_000n];
  const results = runs((run) => {
    const [count, ...values] = noisySums(small, [2_400n, ...truth], run);
    return { ...resultOf(small, { count: count! }), vector: { ...vectorOf(small)!, values } };
  });
  const sums = results.map((result) => vectorSums(result, small));
  for (const [i, sum] of truth.entries())
    expect(sums.filter((of) => of[i]!.low! <= sum && sum <= of[i]!.high!).length).toBeGreaterThanOrEqual(LEAST_HITS);
  expect(sums.every(([records]) => records!.low! >= 0n && records!.high! < 365n * 3000n)).toBe(true);
  expect(sums.filter(([records, spent]) => records!.mostlyNoise && !spent!.mostlyNoise).length).toBeGreaterThanOrEqual(
    LEAST_HITS,
  );
  const negative = results.find(({ vector }) => vector.values[0]! < 0n)!;
  expect(textsOf(resultWarnings(negative, { plan: small }))[0]).toMatch(/^Mostly noise: records\. /);
});

test.each([
  ['0.5', '±10', []],
  [
    '0.01',
    '±497',
    ['Noise will drown each count, unless far more than 497 subjects stand behind the number. Raise epsilon.'],
  ],
])('at epsilon %s, resolve expects %s on a count', (epsilon, figure, warnings) =>
  expect(resolved(aTask().asking().epsilon(epsilon))).toMatchObject({
    expected: { errors: [{ figure }] },
    warnings: warnings.map((text: unknown) => ({ text })),
  }),
);
