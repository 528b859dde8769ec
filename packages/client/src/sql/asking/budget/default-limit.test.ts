import { expect, test } from 'vitest';
import { reportOn } from '../../../testing/small-reports.ts';
import { stub } from '../../../testing/stubs.ts';
import { loweredLimits, partForPeople } from './default-limit.ts';
import { evenBudget } from './split.ts';
import type { Target } from './target-error.ts';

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
const lowered = (target: Partial<Target> | undefined, more = {}) =>
  loweredLimits(limits, { ...report, ...more }, target && stub({ leastCharge: 0, ...target }), basis);

test.each<[Partial<Target>, number]>([
  [{ partOfLimit: 0.1 }, 0.5],
  // The first Task gets a fifth of both limits, which must cover its least charge.
  [{ partOfLimit: 0.1, leastCharge: 1 }, 2.5025],
  [{ partOfLimit: 0 }, 6.006e-5],
])("under %j, the count's limit of 5 falls to %d, and that of a deviation stays", (target, rho) => {
  const [count, deviation] = lowered(target);
  expect(count!.rho / rho).toBeCloseTo(1, 4);
  expect(deviation).toBe(limits[1]);
});

test.each<[Partial<Target> | undefined, object]>([
  [undefined, {}],
  [{}, {}],
  [{ partOfLimit: 1 }, {}],
  [{ partOfLimit: 0.1 }, { join: {} }],
])('no limit falls under %j, for a report with %j', (target, more) => expect(lowered(target, more)).toBe(limits));
