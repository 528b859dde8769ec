import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import {
  countEpsilon,
  epsilonShare,
  measuresOf,
  type Plan,
  type PlanCompute,
  type PlanProgram,
  type PlanWhere,
  type QueryPlan,
} from '@scs/protocol/plan';
import { commitTo, encodeTaskResult, verifyResultOpening, withOpening } from '@scs/protocol/task';
import { MAX_SQL_OUTPUT_VALUES, unitsOf } from '@scs/protocol/sql';
import { somePlanTerms } from '@scs/protocol/testing/plans.ts';
import { column, planOf, scan, sum } from '@scs/protocol/testing/sql/sql.ts';
import { combine, sumOutputs } from './combine.ts';

const plan = (minimumResultCardinality: number, overlapBound: number, cells = 1): QueryPlan => ({
  domain: 'retail.purchase',
  usage: 'marketing',
  kind: 'query',
  where: [],
  group: {
    column: 'household.age',
    cells: Array.from({ length: cells }, (_, i) => ({ label: `c${i}`, values: [`${i}`] })),
  },
  cellsPerSubject: 2,
  epsilon: 500_000n,
  microRho: 125_000n,
  minimumResultCardinality,
  overlapBound,
});
const nonce = '00'.repeat(32);

test.each`
  noisy  | minimum | overlap | shown
  ${60n} | ${20}   | ${3}    | ${true}
  ${59n} | ${20}   | ${3}    | ${false}
  ${20n} | ${20}   | ${1}    | ${true}
  ${19n} | ${20}   | ${1}    | ${false}
  ${0n}  | ${1}    | ${1}    | ${false}
  ${-5n} | ${1}    | ${1}    | ${false}
  ${1n}  | ${1}    | ${1}    | ${true}
`(
  'S5, B1: a noisy count of $noisy at minimum $minimum, overlap $overlap: shown is $shown',
  ({ noisy, minimum, overlap, shown }) => {
    const result = combine('ab', plan(minimum, overlap), [noisy], 1);
    expect(result.cells).toEqual([shown ? { label: 'c0', count: noisy } : { label: 'c0' }]);
  },
);

test('S5: the sum decides, cell by cell, not any one Vault', () => {
  const outputs = [
    { cells: [30n, -4n, 10n], nonce },
    { cells: [-9n, 5n, 11n], nonce },
  ];
  expect(combine('ab', plan(21, 1, 3), sumOutputs(outputs), outputs.length)).toEqual({
    envelope: 'ab',
    cells: [{ label: 'c0', count: 21n }, { label: 'c1' }, { label: 'c2', count: 21n }],
    vaults: 2,
    epsilon: 500_000n,
    cellsPerSubject: 2,
  });
});

test('M2: the order of the slices does not matter', async () => {
  await fc.assert(
    fc.property(
      fc.array(fc.array(fc.bigInt(-1000n, 1000n), { minLength: 3, maxLength: 3 }), { minLength: 1 }),
      (all) => {
        const outputs = all.map((cells) => ({ cells, nonce }));
        expect(combine('ab', plan(5, 2, 3), sumOutputs(outputs.toReversed()), outputs.length)).toEqual(
          combine('ab', plan(5, 2, 3), sumOutputs(outputs), outputs.length),
        );
      },
    ),
  );
});

test('B7, S5: measures are added over the Vaults, quantiles read off the sum; a suppressed cell has none', () => {
  const measured: Plan = {
    ...plan(10, 1, 2),
    measures: [
      { kind: 'mean', column: 'c', low: 0, high: 100 },
      { kind: 'quantile', column: 'c', rank: { numerator: 1, denominator: 2 }, grid: [0, 50, 100] },
    ],
  };
  const outputs = [
    { cells: [8n, 5n, 300n, -7n, 4n, 3n, 1n, 9n, 9n, 9n], nonce },
    { cells: [8n, 4n, 310n, 900n, -1n, 5n, 2n, 0n, 0n, 0n], nonce },
  ];
  const result = combine('ab', measured, sumOutputs(outputs), outputs.length);
  expect(result.cells).toEqual([{ label: 'c0', count: 16n, values: [610n, 50n] }, { label: 'c1' }]);
  expect(result.measures).toEqual(measuresOf(measured));
});

const tea: PlanWhere = [[{ op: 'in', column: 'shelf', values: ['tea'] }]];
const features = (where: PlanWhere, ...bounds: number[]): PlanProgram => ({
  kind: 'features',
  features: bounds.map((most) => ({ name: 'tea', kind: 'count', where, most, scale: 'linear' })),
});
const module: PlanProgram = {
  kind: 'module',
  digest: nonce,
  inputs: [],
  parameters: [],
  fuel: 1,
  pages: 1,
  mostRecords: 1,
};
/** The threshold is 60. */
const TERMS = somePlanTerms({ minimumResultCardinality: 20, overlapBound: 3 });
const vectorPlan = (program: PlanProgram, length: number, bound: number, more: Partial<PlanCompute> = {}): Plan => ({
  ...TERMS,
  kind: 'compute',
  where: [],
  compute: { program, output: { kind: 'vector', length, bound, microRho: 1n }, ...more },
});

test.each<[string, PlanProgram, number, bigint[], (bigint | null)[] | undefined]>([
  ['a group of three is suppressed', features(tea, 1), 1, [3n], undefined],
  ['each number stands for itself', features(tea, 1, 1, 1), 2, [59n, 60n, -70n], [null, 60n, null]],
  ['three who buy much are still three', features(tea, 100, 1), 101, [300n, 300n], [null, 300n]],
  ['a bound below the most of a feature counts', features(tea, 100), 5, [300n], [300n]],
  ['a feature of all who take part is shown with their count', features([], 100), 100, [300n], [300n]],
  ['a rule that few meet is suppressed', { kind: 'rule', features: [], ranges: [] }, 1, [59n], undefined],
  ["a module's numbers count by size", module, 10, [599n, 600n, -599n, -600n], [null, 600n, null, -600n]],
])('S5: in a vector, %s', (_, program, bound, sums, shown) => {
  expect(combine('ab', vectorPlan(program, sums.length, bound), [200n, ...sums], 3).vector?.values).toEqual(shown);
});

test('I2: a round of training shows all its sums', () => {
  expect(combine('ab', vectorPlan(module, 2, 10, { round: { index: 0 } }), [200n, 1n, 0n], 3).vector?.values).toEqual([
    1n,
    0n,
  ]);
});

test('M3, B4: a vector with suppressed numbers opens, and its sealed size does not tell how many they are', () => {
  const long = vectorPlan(module, 100, 1);
  const sizes = [0, 1, 50, 100].map((shown) => {
    const sum = {
      numbers: [200n, ...Array.from({ length: 100 }, (_, i) => (i < shown ? 10n ** 18n : 3n))],
      blinding: 1n,
    };
    const result = withOpening(combine(nonce, long, sum.numbers, 3), long, commitTo(sum), sum);
    expect(verifyResultOpening(result, long, commitTo(sum))).toBe(true);
    return encodeTaskResult(result).length;
  });
  expect(new Set(sizes).size).toBe(1);
});

test('B7: the result of a best part says that its count has half of epsilon', () => {
  const best: Plan = {
    ...TERMS,
    kind: 'compute',
    where: [],
    compute: { program: module, output: { kind: 'audience', bestPerMillion: 1 } },
  };
  expect([epsilonShare(combine('ab', best, [200n], 3)), countEpsilon(best)]).toEqual([250_000n, 250_000n]);
});

test('S5, M3, M5: a report hides its small cells, proves the others, and has one size that a master takes', () => {
  const cells = Array.from({ length: MAX_SQL_OUTPUT_VALUES / 2 }, (_, i) => String(i));
  const sums = [sum({ fn: 'sum', value: column('spend') })];
  const report: Plan = {
    ...TERMS,
    kind: 'report',
    sql: { ...planOf([scan('spend')], [{ value: column('spend'), cells }], sums), sources: [] },
  };
  const person = unitsOf('1').bound;
  const sealed = (shownCells: number) => {
    const numbers = [
      ...cells.map((_, i) => 60n * person - BigInt(i >= shownCells)),
      ...cells.map((_, i) => BigInt(-i)),
    ];
    const commitment = commitTo({ numbers, blinding: 7n });
    const result = withOpening(combine(nonce, report, numbers, 3), report, commitment, { numbers, blinding: 7n });
    return { result, commitment, bytes: encodeTaskResult(result).length };
  };
  const { result, commitment, bytes } = sealed(2);
  expect(result.numbers!.filter((number) => number !== null)).toEqual([60n * person, 60n * person, 0n, -1n]);
  expect(verifyResultOpening(result, report, commitment)).toBe(true);
  expect(verifyResultOpening({ ...result, numbers: result.numbers!.with(cells.length, 1n) }, report, commitment)).toBe(
    false,
  );
  expect([sealed(0).bytes, sealed(cells.length).bytes]).toEqual([bytes, bytes]);
  expect(bytes).toBeLessThan(599 * 1024);
});
