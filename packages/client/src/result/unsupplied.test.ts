import { expect, test } from 'vitest';
import { isSuppliedSince, supplyWarnings, unsuppliedCsv } from './unsupplied.ts';

const lacking = (...columns: string[]) => ({ unsupplied: [{ vault: 'a/main', columns }] });
const vaults = (unsupplied: string[]) => [
  { vault: 'b/main', sizeBand: 0 },
  { vault: 'a/main', sizeBand: 0, unsupplied },
];

test.each([
  [['t.x'], ['t.x'], false],
  [['t.x', 't.y'], ['t.x'], true],
  [['t.*'], [], false],
  [['t.x'], ['t.*', 'u.y'], false],
])('%j lacked, and %j lack now: supplied since is %s', (before, now, is) =>
  expect(isSuppliedSince(lacking(...before), vaults(now))).toBe(is),
);

test('only columns that the question reads get a warning', () => {
  expect(supplyWarnings(vaults(['t.x']), () => ['t.y'])).toEqual([]);
  expect(supplyWarnings(vaults(['t.x']), () => ['t.x', 't.y'])).toMatchObject([
    { code: 'columns-unsupplied', about: { sites: ['a/main'] } },
  ]);
});

test('a CSV file names each lacking column once', () => {
  expect(unsuppliedCsv([undefined, {}])).toEqual({ heads: [], fields: [] });
  expect(unsuppliedCsv([lacking('t.x'), lacking('t.x', 't.y')])).toEqual({
    heads: ['unsupplied'],
    fields: ['a/main:t.x a/main:t.y'],
  });
});
