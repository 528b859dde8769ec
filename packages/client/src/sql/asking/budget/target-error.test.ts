import { expect, test } from 'vitest';
import type { Report } from '@scs/planner';
import { planned } from '@scs/planner/internal/testing/few-rows.ts';
import { Z95 } from '@scs/statistics/numbers';
import { evenBudget } from './split.ts';
import { pricedAmong, pricedBudgets, pricingFor, type Target } from './target-error.ts';

/** With two draws of noise, a count of 100 people has this error at a rho of 1. */
const TARGET: Target = {
  error: Z95 / 100,
  isRequired: false,
  leastCharge: 0,
  epochRho: 100,
  taskRho: 100,
  people: undefined,
};
const LARGE = { fewest: 1e5, most: 1e6 };
const reportOf = (text: string) => ({ statements: [planned(`SELECT ${text}`)] as Report['statements'] }) as Report;
/** Prices a count that may take a rho of 8. An earlier result has shown `cellSize` people. */
const priced = (cellSize: number | undefined, more: Partial<Target>, setting = {}) => {
  const report = reportOf('count(*) FROM person');
  const aggregate = report.statements[0]!.aggregates[0]!;
  const earlier = new Map(cellSize ? [[aggregate.sumKeys[0]!, { cellSize }]] : []);
  const knowledge = {
    earlier,
    known: { histograms: new Map(), given: new Map() },
    setting: { draws: 2, threshold: 1, ...setting },
  };
  const limits = [evenBudget(aggregate, 8, knowledge)];
  const { pricing, likely } = pricingFor({ ...TARGET, ...more }, report, limits, knowledge);
  return {
    toSize: pricing.toSize.size,
    sizedToSave: pricing.sizedToSave.size,
    likely: likely[0]!.rho,
    rho: pricedBudgets(pricing, limits, knowledge)[0]!.rho,
  };
};

test.each<[number | undefined, Partial<Target>, number, number]>([
  [100, {}, 1, 1.25],
  [50, {}, 4, 2],
  [50, { isRequired: true }, 4, 5],
  [10, { isRequired: true }, 8, 8],
  [undefined, {}, 8, 2],
  [100, { leastCharge: 1.5 }, 1.5, 7.5],
  [1e9, {}, 1.5e-6, 6e-5],
  // An error of 5 % takes 0.154 for 100 people, and 15 % of the limit is spare among many people.
  [100, { error: 0.08 }, 0.154, 0.192],
  [20, { error: 0.08 }, 3.84, 2],
  [20, { error: 0.08, people: LARGE }, 1.5, 1.88],
  [20, { error: 0.08, questions: 10 }, 1.5, 1.88],
  [30, { error: 0.08, people: LARGE }, 1.2, 1.5],
  [100, { error: 0.08, people: LARGE }, 0.154, 0.192],
])('%s people under %j cost %d, and the first Task reckons with %d', (people, more, rho, likely) => {
  const outcome = priced(people, more);
  expect([outcome.rho / rho, outcome.likely / likely]).toEqual([expect.closeTo(1, 1), expect.closeTo(1, 1)]);
});

test.each<[number | undefined, Partial<Target>, number]>([
  [undefined, {}, 0],
  [undefined, { isRequired: true }, 1],
  [100, { isRequired: true }, 0],
  [undefined, { people: { fewest: 1, most: 16_384 } }, 0],
  [undefined, { people: { fewest: 1, most: 16_385 } }, 1],
  [undefined, { people: { fewest: 0, most: 1e6 } }, 0],
  [undefined, { people: { fewest: 1, most: 1e6 }, leastCharge: 1.7 }, 0],
])('with %s people under %j, a first Task sizes %d sums', (people, more, count) =>
  expect(priced(people, more).toSize).toBe(count),
);

test.each([
  ['avg(n), sum(n) / 2', 1, 1],
  ['sum(n) - sum(x)', 0, 1],
  ['round(100.0 * sum(n) / nullif(count(*), 0), 1)', 1, 1],
  ['(sum(n) - sum(x)) / count(*)', 0, 1],
  ['1.0 * sum(n) / sum(count(*)) OVER ()', 0, 1],
  ['sum(n), stddev(n)', 0, 0],
  ['kind', 0, 0],
])('%s has %d priced aggregates by default, and %d on request', (list, ...counts) =>
  expect(
    [false, true].map(
      (isRequired) => pricedAmong(reportOf(`${list} FROM sale GROUP BY kind`), { ...TARGET, isRequired }).size,
    ),
  ).toEqual(counts),
);

const SOME = { people: { fewest: 1, most: 1e5 } };

test.each<[number | undefined, Partial<Target>, object, number, number]>([
  [undefined, SOME, {}, 1, 1],
  [undefined, { ...SOME, leastCharge: 1.6 }, {}, 1, 1],
  [undefined, { ...SOME, isRequired: true }, {}, 1, 0],
  [undefined, { people: { fewest: 1e4, most: 1e5 } }, {}, 1, 0],
  [undefined, SOME, { keepsRanges: true }, 0, 0],
  [undefined, SOME, { savesFees: true }, 0, 0],
  [100, SOME, {}, 0, 0],
])('with %s people under %j and %j, %d sums are sized, and %d only to save', (people, more, setting, ...counts) => {
  const { toSize, sizedToSave } = priced(people, more, setting);
  expect([toSize, sizedToSave]).toEqual(counts);
});

/** Prices a count that a first Task sizes to save budget, and in which it finds so many people. */
const sized = (found: number, fewest: number, more = {}) => {
  const report = reportOf('count(*) FROM person');
  const aggregate = { ...report.statements[0]!.aggregates[0]!, ...more };
  const known = { histograms: new Map(), given: new Map() };
  const before = { earlier: new Map(), known, setting: { draws: 2e4, threshold: 1 } };
  const limits = [evenBudget(aggregate, 8, before)];
  const { pricing } = pricingFor({ ...TARGET, error: 0.08, people: { fewest, most: 1e6 } }, report, limits, before);
  const histograms = new Map([[aggregate.sumKeys[0]!, { values: [BigInt(found)], edges: [1], deviation: 1 }]]);
  const [budget] = pricedBudgets(pricing, limits, { ...before, known: { ...known, histograms } } as never);
  return { savers: pricing.sizedToSave.size, takesAll: budget!.rho === limits[0]!.rho };
};

test.each([
  [12_500, 5000, true],
  [12_501, 5000, false],
  [12_500, 5001, false],
])('a group of %i, in Vaults of at least %i people, takes all of its limit: %s', (found, fewest, takesAll) => {
  expect(sized(found, fewest)).toEqual({ savers: 1, takesAll });
});

test('a join is sized to save budget too', () => expect(sized(1, 5000, { isJoined: true }).savers).toBe(1));
