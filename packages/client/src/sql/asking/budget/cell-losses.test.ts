import { expect, test } from 'vitest';
import { reportOn } from '../../../testing/small-reports.ts';
import { stub } from '../../../testing/stubs.ts';
import { settingForLosses, sumsWithLosses } from './cell-losses.ts';

const report = reportOn('SELECT sum(n) FROM sale GROUP BY kind');
const OLDER = { measuresLosses: false };

test.each<[object, object, boolean, true | undefined]>([
  [{}, {}, true, undefined],
  [{}, { hasCellLosses: undefined }, false, undefined],
  [{}, { needsApproval: true }, false, undefined],
  [{}, { needsApproval: true, approvesLosses: true }, true, undefined],
  [{ join: {} }, {}, true, undefined],
  [OLDER, {}, true, true],
  [OLDER, { hasCellLosses: false }, false, true],
  [OLDER, { needsApproval: true, approvesLosses: true }, false, true],
  [{ ...OLDER, join: {} }, {}, false, true],
])('a report with %j under %j measures losses: %s', (more, given, ...expected) => {
  const setting = settingForLosses({ ...report, ...more }, stub({ hasCellLosses: true, ...given }));
  expect([setting.hasCellLosses, setting.measuresNoSamples]).toEqual(expected);
});

test.each<[string, object, number]>([
  ['found', {}, 1],
  ['unknown', { measuresNoSamples: true }, 1],
  ['given', {}, 0],
  ['found', { hasCellLosses: false }, 0],
])('a sum whose bound is %s, under %j, buys %i losses', (source, setting, count) => {
  const aggregate = report.statements[0]!.aggregates[0]!;
  const sums = stub(aggregate.sums.map((sum) => ({ sum, source })));
  expect(sumsWithLosses(aggregate, sums, stub({ hasCellLosses: true, ...setting }))).toHaveLength(count);
});

test.each([
  [false, true],
  [true, false],
])("with measuresNoSamples %s, a sample's mean buys losses: %s", (measuresNoSamples, buys) => {
  const text = 'SELECT sample_avg(n) FROM (SELECT kind, sum(n) AS n FROM sale GROUP BY subject, kind) t GROUP BY kind';
  const aggregate = reportOn(text).statements[0]!.aggregates[0]!;
  const sums = stub(aggregate.sums.map((sum) => ({ sum, source: 'found' })));
  const bought = sumsWithLosses(aggregate, sums, stub({ hasCellLosses: true, measuresNoSamples }));
  expect(bought.length > 0).toBe(buys);
});
