import { expect, test } from 'vitest';
import { loadPostgres } from '@scs/client/postgres';
import { plainStatement } from '../plain/statement.ts';
import { aTable } from '../testing/tables.ts';
import { measuresOf } from './measures.ts';

const postgres = await loadPostgres();

test.each<[string, string, object[]]>([
  ['age: integer, unit: text, other: integer', 'age', [{ column: 'age', unit: undefined, alias: 'r', strata: [] }]],
  ['value: integer, unit: text', 'value', [{ unit: 'unit' }]],
  ['value: integer, unit: text', 'value, unit', [{ unit: undefined, strata: ['unit'] }]],
  ['value: integer, units: integer, care_unit: text', 'value', [{ unit: undefined }]],
  ['value: integer, unit_concept_id: integer', 'value', [{ unit: 'unit_concept_id' }]],
  [
    'valuenum: integer, valueuom: text, itemid: integer',
    'valuenum, itemid',
    [{ unit: 'valueuom', strata: ['itemid'] }],
  ],
  ['dose_given: integer, unit: text, dose_unit: text', 'dose_given', [{ unit: 'dose_unit' }]],
  ['level: [1, 2], lab_unit_of_measure: text', 'level', [{ unit: 'lab_unit_of_measure' }]],
  ['age: integer, sex: [f, m], city: text, paid: boolean', 'age, sex, city, paid', [{ strata: ['sex'] }]],
  ['grade: [1, 2], shop_id: integer, day: date, x: text', 'grade, shop_id, day, x::date', []],
  ['grade: [1, 2]', 'avg(grade), count(*)', [{ column: 'grade' }]],
  ['grade: [1.5, 2]', 'grade', [{ column: 'grade' }]],
  ['x: text', 'x::numeric', [{ column: 'x' }]],
])('the measures of { %s } in SELECT %s', (columns, list, measures) =>
  expect(
    measuresOf(plainStatement(`SELECT ${list} FROM t r, (SELECT 1) s`, [aTable(columns)], postgres)),
  ).toMatchObject(measures),
);
