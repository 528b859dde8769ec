import { expect, test } from 'vitest';
import type { Report } from '@scs/planner';
import { planned } from '@scs/planner/internal/testing/few-rows.ts';
import { UsageError } from '../../../errors.ts';
import { boundOf, givenBounds, type Setting } from './sum-bound.ts';

/** Each sum has a noise of 2 for each unit of its bound. */
const boundsOf = (text: string, named: Record<string, number>, setting: Partial<Setting> = {}): string => {
  const statement = planned(`SELECT ${text}`);
  const report: Pick<Report, 'statements'> = { statements: [statement] };
  const aggregate = statement.aggregates[0]!;
  const known = { histograms: new Map(), given: givenBounds(report as Report, new Map(Object.entries(named))) };
  const bounding = {
    aggregate,
    known,
    rhos: aggregate.sums.map(() => 0.5),
    setting: { draws: 4, threshold: 1, ...setting },
  };
  return aggregate.sums
    .map((_, i) => boundOf(bounding, i))
    .map(({ bound, source }) => (source === 'unknown' ? source : `${bound} ${source}`))
    .join(', ');
};
test('in a join, a bound under the written name of a sum of decimals is in its own unit', () => {
  const join = 'sum(x) FROM contact JOIN sale USING (email)';
  expect(boundsOf(join, { 'sum(x)': 0.5 })).toBe(boundsOf(join, { 'sum(x * 100)': 50 }));
});

const TOTALS = '(SELECT coalesce(sum(n), 0) s FROM sale GROUP BY subject) p';

test.each<[string, Record<string, number>, Partial<Setting>, string]>([
  ['sum(n) AS total, count(*) FROM sale', { Total: 70 }, {}, '1 statement, 70 given, unknown'],
  ['sum(n), count(*) FROM sale', { 'COUNT( * )': 3 }, {}, '1 statement, unknown, 3 given'],
  ['count(*) FROM sale GROUP BY i', {}, { threshold: 10 }, '2 statement, unknown'],
  ['count(*) FROM sale GROUP BY size', {}, { threshold: 1000 }, '2 statement, unknown'],
  ['avg(i) FROM sale', { 'count(i)': 3 }, {}, '1 statement, 24 perRow, 3 given'],
  [`sum(least(abs(s), 500)) FROM ${TOTALS}`, {}, {}, '1 statement, 500 statement'],
  [`sample_avg(s) FROM ${TOTALS}`, { 'sum(s)': 30 }, {}, '1 statement, 30 given, 900 squared'],
  ['sum(age) FROM person', {}, { keepsRanges: true }, '1 statement, 100 statement'],
  ['avg(age) FROM person WHERE age IS NOT NULL', {}, { keepsRanges: true }, '1 statement, 50 statement'],
  ['avg(age) FROM person WHERE age IS NOT NULL', {}, { needsApproval: true }, '1 statement, 50 statement'],
  [
    'stddev(age) FROM person WHERE age IS NOT NULL',
    { 'sum(age)': 40 },
    { keepsRanges: true },
    '1 statement, 20 given, 200 squared',
  ],
])('SELECT %s with %j and %j', (text, named, setting, bounds) => expect(boundsOf(text, named, setting)).toBe(bounds));

test.each(['count(*) AS x FROM person', 'avg(n) AS x FROM sale', 'sum(n) / 2 AS x FROM sale'])(
  'the column of SELECT %s takes no bound',
  (text) => expect(() => boundsOf(text, { x: 1 })).toThrow(UsageError),
);
