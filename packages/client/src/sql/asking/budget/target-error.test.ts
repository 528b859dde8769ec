import { expect, test } from 'vitest';
import type { Report } from '@scs/planner';
import { planned } from '@scs/planner/internal/testing/few-rows.ts';
import { Z95 } from '@scs/statistics/numbers';
import { reportOn, storedAnswerTo } from '../../../testing/small-reports.ts';
import { stub } from '../../../testing/stubs.ts';
import type { StoredTask } from '../runner.ts';
import { evenBudget } from './split.ts';
import {
  leastSearchFor,
  pricedAmong,
  pricedBudgets,
  pricingFor,
  storedForTarget,
  type Target,
} from './target-error.ts';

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
  // Without a price, one of several questions takes only its even share.
  [undefined, { questions: 10, partOfLimit: 2 }, 4, 2],
  [undefined, { partOfLimit: 0.5 }, 8, 2],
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
  ['sqrt(sum(n))', 1, 1],
  ['sum(n) - lag(sum(n)) OVER (ORDER BY kind)', 1, 1],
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

const basis = { known: { histograms: new Map(), given: new Map() }, setting: { draws: 2, threshold: 1 } };
const OLDER = { planner: 8 };

/** Plans a statement that may take a rho of 8. Earlier results show `cellSize` in each of its sums. */
const planFor = (text: string, more: Partial<Target>, ofReport: object = {}, cellSize?: number) => {
  const report = { ...reportOf(text), ...ofReport };
  const aggregate = report.statements[0]!.aggregates[0]!;
  const knowledge = { ...basis, earlier: new Map(cellSize ? aggregate.sumKeys.map((key) => [key, { cellSize }]) : []) };
  const limits = [evenBudget(aggregate, 8, knowledge)];
  const { pricing, likely } = pricingFor({ ...TARGET, ...more }, report, limits, knowledge);
  return { aggregate, pricing, likely: likely[0]!.rho, rho: pricedBudgets(pricing, limits, knowledge)[0]!.rho };
};
const COUNT = 'count(*) FROM person';
const ONE_VAULT = { only: ['a/a'] };
const atLeast = (fewest: number) => ({ people: { fewest, most: 1e6 } });

test.each<[Partial<Target>, object, boolean]>([
  [{}, {}, false],
  [atLeast(12_500), {}, false],
  [atLeast(12_501), {}, true],
  [atLeast(12_501), OLDER, false],
  [{ questions: 10 }, OLDER, true],
  [{ questions: 10 }, ONE_VAULT, false],
  [{ questions: 10, hasPaid: true }, {}, false],
  [{ isRequired: true, hasPaid: true }, ONE_VAULT, true],
])('under %j, a report with %j may stop: %s', (target, report, mayStop) =>
  expect(planFor(COUNT, target, report).pricing.mayStop).toBe(mayStop),
);

test.each<[Partial<Target>, object, number]>([
  [{}, {}, 1],
  [atLeast(10_000), {}, 0.5],
  [atLeast(100_000), {}, 0.15],
  [atLeast(100_000), OLDER, 1],
  [{ questions: 10 }, {}, 0.15],
  [{ questions: 10, partOfLimit: 1.5 }, {}, 0.2],
])('under %j, a report with %j may spend %d of its limit on a fine answer', (target, report, part) =>
  expect(planFor(COUNT, target, report).pricing.sparePart).toBeCloseTo(part),
);

test.each<[object, number]>([
  [{ join: {} }, 0],
  [OLDER, 1],
  [{ ...OLDER, join: {} }, 0],
])('among few people, a report with %j sizes %d counts to save budget', (report, count) =>
  expect(planFor(COUNT, { people: { fewest: 1, most: 1000 } }, report).pricing.sizedToSave.size).toBe(count),
);

test.each<[Partial<Target>, number]>([
  [{}, 0.2],
  [{ questions: 10 }, 0.09],
  [{ isRequired: true }, 0.2],
])('under %j, the search for a bound takes %d of the limit', (target, share) =>
  expect((0.2 * planFor('sum(n) FROM sale', target).likely) / 8).toBeCloseTo(share),
);

test('a statistic without a price takes all of its limit, also as one of several questions', () =>
  expect(planFor('stddev(n) FROM sale', { questions: 10, partOfLimit: 2 }).rho).toBeCloseTo(8));

test('the first Task needs 12 micro-rho for each sum that is shown', () =>
  expect(leastSearchFor(planFor('sum(n), sum(x) FROM sale', {}).aggregate)).toBe(24e-6));

// A histogram takes 12 micro-rho, which is a fifth of 60.
test.each<[string, Partial<Target>, object, number]>([
  ['sum(n), sum(x)', { questions: 10 }, {}, 2],
  ['sum(n), sum(x)', {}, {}, 3],
  ['sum(n), sum(x)', { questions: 10 }, OLDER, 3],
  ['sum(n)', { questions: 10 }, {}, 2],
])('with little budget, %s under %j, in a report with %j, plans for %d histograms', (list, more, ofReport, count) => {
  const report = { ...reportOf(`${list} FROM sale`), ...ofReport };
  const aggregate = report.statements[0]!.aggregates[0]!;
  const given = new Map(aggregate.sumKeys.map((key) => [key, 10]));
  const knowledge = { ...basis, known: { ...basis.known, given }, earlier: new Map() };
  const { likely } = pricingFor({ ...TARGET, ...more }, report, [evenBudget(aggregate, 2e-4, knowledge)], knowledge);
  expect(likely[0]!.rho / 6e-5).toBeCloseTo(count);
});

test('a rate pays for 2 % by default, and for a named error no more than that takes', () => {
  const rate = '1.0 * count(*) FILTER (WHERE age > 50) / count(*) FROM person';
  const rhoFor = (error: number, isRequired: boolean): number => planFor(rate, { error, isRequired }, {}, 1000).rho;
  expect(rhoFor(0.08, false) / rhoFor(0.02, true)).toBeCloseTo(1, 1);
  expect(rhoFor(0.02, true) / rhoFor(0.04, true)).toBeCloseTo(4, 0);
});

test.each<[object, number]>([
  [{}, 1],
  [{ join: {} }, 0],
  [{ join: {}, ...OLDER }, 1],
])('a difference of two cells in a report with %j has %d priced aggregates', (more, count) => {
  const { aggregates, columns } = planned(`SELECT ${COUNT}`);
  const statements = [{ aggregates, columns: columns.map((column) => ({ ...column, isDifference: true })) }];
  expect(pricedAmong(stub({ statements, ...more }), TARGET).size).toBe(count);
  expect(pricedAmong({ ...reportOf(COUNT), ...more }, TARGET).size).toBe(1);
});

/** Returns the name of the stored Task that answers under this limit. */
const reused = async (text: string, tasks: StoredTask[], limit: number, more: Partial<Target> = {}) => {
  const report = reportOn(`SELECT ${text}`);
  const budget = evenBudget(report.statements[0]!.aggregates[0]!, limit, basis);
  return (await storedForTarget({ report, tasks }, budget, { ...TARGET, error: 0.08, ...more }, basis))?.release.task;
};
const stored = (task: string, budget: number, people: number, text = COUNT) =>
  storedAnswerTo(`SELECT ${text}`, { budget }, [[people]], { task });
const NAMED = { error: 0.05, isRequired: true };

// The stored count took a rho of 0.1, and is good to ±6.2. A default target may be missed by 40 %, a named one by 5 %.
test.each<[number, limit: number, Partial<Target>, boolean]>([
  [57, 0.5, {}, true],
  [54, 0.5, {}, false],
  [54, 0.1, {}, true],
  [54, 0.5, { growth: 5 }, true],
  [120, 0.5, NAMED, true],
  [116, 0.1, NAMED, false],
  [30, 0.5, { questions: 10 }, true],
  [30, 0.5, { questions: 10, ...NAMED }, false],
])('a stored count of %i, under a limit of %d and %j, is reused: %s', async (people, limit, target, isReused) =>
  expect(await reused(COUNT, [await stored('it', 10, people)], limit, target)).toBe(isReused ? 'it' : undefined),
);

test.each<[limit: number, Partial<Target>, boolean]>([
  [0.1, NAMED, true],
  [0.5, { growth: 5 }, false],
  [0.5, { questions: 10, ...NAMED }, true],
])('a stored deviation, under a limit of %d and %j, is reused: %s', async (limit, target, isReused) => {
  const text = 'stddev(age) FROM person';
  expect(await reused(text, [await stored('it', 10, 1e6, text)], limit, target)).toBe(isReused ? 'it' : undefined);
});

test.each<[string, older: [number, number], limit: number, scanned: string, lookedUp: string | undefined]>([
  ['is as good as the limit buys', [10, 30], 0.1, 'newer', 'newer'],
  ['is worse than an older one at the limit', [50, 30], 0.5, 'older', undefined],
  ['was priced for many more people', [10, 1000], 0.5, 'newer', undefined],
])('a lookup never differs from a scan, if a poor newest answer %s', async (_, older, limit, ...names) => {
  const tasks = [await stored('newer', 10, 30), await stored('older', ...older)];
  const lookedUp = tasks.map((task): StoredTask => ({ ...task, isLookedUp: true }));
  expect([await reused(COUNT, tasks, limit), await reused(COUNT, lookedUp, limit)]).toEqual(names);
});
