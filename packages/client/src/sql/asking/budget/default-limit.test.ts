import { expect, test } from 'vitest';
import { reportOn } from '../../../testing/small-reports.ts';
import { stub } from '../../../testing/stubs.ts';
import { growthOfLimit, scaledLimits } from './default-limit.ts';
import { evenBudget } from './split.ts';
import { partForPeople, type Target } from './target-error.ts';

test.each([
  [undefined, 1],
  [0, 1],
  [5000, 1],
  [10_000, 0.5],
  [16_000, 0.3],
  [1_000_000, 0.005],
])('at least %s people get %d of the usual limit', (fewest, part) => {
  expect(partForPeople(fewest === undefined ? undefined : { fewest, most: 1e9 })).toBe(part);
});

const basis = { known: { histograms: new Map(), given: new Map() }, setting: { draws: 2, threshold: 1 } };
const report = reportOn('SELECT count(*) FROM person; SELECT stddev(n) FROM sale');
const limits = report.statements.map(({ aggregates }) => evenBudget(aggregates[0]!, 5, basis));
const scaled = (target: Partial<Target> | undefined, more = {}) =>
  scaledLimits(limits, { ...report, ...more }, target && stub({ leastCharge: 0, ...target }), basis);

test.each<[Partial<Target>, number]>([
  [{ partOfLimit: 0.1 }, 0.5],
  // The first Task gets a fifth of both limits, which must cover its least charge.
  [{ partOfLimit: 0.1, leastCharge: 1 }, 2.5025],
  [{ partOfLimit: 0 }, 6.006e-5],
  [{ partOfLimit: 2 }, 10],
  [{ partOfLimit: 2, leastCharge: 100 }, 10],
])("under %j, the count's limit of 5 becomes %d, and that of a deviation stays", (target, rho) => {
  const [count, deviation] = scaled(target);
  expect(count!.rho / rho).toBeCloseTo(1, 4);
  expect(deviation).toBe(limits[1]);
});

test.each<[Partial<Target> | undefined, object]>([
  [undefined, {}],
  [{}, {}],
  [{ partOfLimit: 1 }, {}],
  [{ partOfLimit: 0.1 }, { join: {} }],
  [{ partOfLimit: 0.1, leastCharge: 100 }, {}],
])('no limit falls under %j, for a report with %j', (target, more) => expect(scaled(target, more)).toBe(limits));

test.each<[object | undefined, string, left: number, growth: number]>([
  [{}, '2027-01-01', 100, 0],
  [{}, '2027-02-15', 100, 7],
  [{}, '2027-02-15', 70, 3],
  [{}, '2027-02-15', 40, 0],
  [{}, '2027-03-31', 40, 5],
  [{ schedule: 'atOnce' }, '2027-03-31', 40, 0],
  [{ schedule: 'carryOver' }, '2027-03-31', 40, 0],
  [{ schedule: 'carryOver' }, '2027-12-31', 40, 5],
  [undefined, '2027-03-31', 100, 0],
])('under the yearly limit %j, on %s with %d %% left, the limit grows by %d %%', (yearlyLimit, day, leftRho, growth) =>
  expect(
    growthOfLimit(stub({ policy: { privacy: { yearlyLimit } }, leftRho, epochRho: 100 }), new Date(day)),
  ).toBeCloseTo(growth),
);

test('limits of nothing stay as they are', () => {
  const empty = limits.map(({ aggregate }) => evenBudget(aggregate, 0, basis));
  expect(scaledLimits(empty, report, stub({ partOfLimit: 2, leastCharge: 0 }), basis)).toBe(empty);
});
