import { expect, test } from 'vitest';
import type { Report } from '@scs/client/planner';
import { aTable, catalogueOf } from '../testing/tables.ts';
import { dummyRecords } from './dummy-records.ts';

const records = () => dummyRecords(catalogueOf('table: a\ncolumns: { x: integer }'));
const [a, b] = ['a', 'b'].map((name) => aTable('x: integer', name));
const [left, right] = [a, b].map((table) => ({ table, further: [] }));

test.each<[object, string[]]>([
  [{ tables: [a, b] }, ['dummy-1/main a,b', 'dummy-2/main a,b']],
  [{ tables: [a], vaults: { names: ['x/y'] } }, ['x/y a']],
  [{ join: { sides: [left, right], namedVaults: [] } }, ['dummy-1/main a', 'dummy-2/main b']],
  [{ join: { sides: [{ ...left, further: [b] }], namedVaults: ['x/y'] } }, ['x/y a,b', 'dummy-1/main a,b']],
  [{ join: { sides: [left, right], namedVaults: ['x/1', 'x/2', 'x/3'] } }, ['x/1 a', 'x/2 b', 'x/3 b']],
  [
    { join: { sides: [{ ...left, vaults: { names: ['x/2'] } }, right], namedVaults: ['x/1', 'x/2'] } },
    ['x/2 a', 'x/1 b'],
  ],
])('report %# gets the Vaults that it names', (report, vaults) =>
  expect(
    records()
      .vaults(report as Report)
      .map(({ vault, tables }) => `${vault} ${tables.join()}`),
  ).toEqual(vaults),
);

test('there are no Vaults without a report', () => {
  expect(records().vaults()).toEqual([]);
  expect(records()).toMatchObject({ isDummy: true, unnamed: [] });
});
