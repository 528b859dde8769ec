import { DuckDBInstance } from '@duckdb/node-api';
import * as fc from 'fast-check';
import { afterAll, expect, test } from 'vitest';
import { quoteLiteral } from '@scs/protocol/core';
import { Mapping } from '@scs/protocol/resources';
import { ImportError } from '../../import-error.ts';
import { sqlOn } from '../database/sql.ts';
import { withComputed } from './columns.ts';
import { FUNCTION_NAMES } from './translate.ts';

const instance = await DuckDBInstance.create(':memory:', { enable_external_access: 'false' });
const sql = sqlOn(await instance.connect(), 'memory');
afterAll(() => instance.closeSync());
await sql.run("SET TimeZone = 'Pacific/Auckland'");

/** Computes x from the cells x and unit of one row. */
const computed = async (text: string, cell: string, type = 'VARCHAR', settings: object = {}): Promise<unknown> => {
  const columns = [
    { name: 'X', sql: 'c0', type },
    { name: 'Unit (lab)', sql: 'c1', type: 'VARCHAR' },
  ];
  const source = `(SELECT unnest([${quoteLiteral(cell)}::${type}]) AS c0, 'umol/L ' AS c1)`;
  const mapping = Mapping.parse({ computed: [{ column: 'x', sql: text }], ...settings });
  const table = await withComputed(sql, { format: 'csv', source, columns, number: '', shape: '', notes: [] }, mapping);
  const { sql: value, failed } = table.columns[0]!;
  const [row] = await sql.rows(`SELECT if(${failed}, 'fails', ${value}::VARCHAR) AS value FROM ${table.source}`);
  return row!['value'];
};
const ofX = (settings: object) => ({ attributes: [{ attribute: 'x', column: 'x', ...settings }] });

test.each<[string, string, string | null, string?, object?]>([
  ['x / 88.4', ' 176.8', '2.0'],
  ['x / 2', '7', '3.5', 'INTEGER'],
  ['x * x', '300', '90000', 'SMALLINT'],
  ['x * 1', '4.99', '4.99', 'FLOAT'],
  ['round((x - 32) * 5 / 9, 1)', '98.6', '37.0'],
  ['-x * -0.005 + 1e3', '200', '1001.0'],
  ['x::numeric::text', '0.00012', '0.00012'],
  [`CASE "Unit (lab)" WHEN 'umol/L' THEN x / 88.4 ELSE x END`, '88.4', '1.0'],
  ["if(unit_lab ILIKE 'MG%', 0, x)", '3', '3.0'],
  ['x > 9 AND x BETWEEN 1 AND 100 AND x NOT IN (1, 2)', '10', 'true'],
  ['x = 41234011000001105', '41234011000001104', 'false'],
  ['x::bigint', '41234011000001105.0', '41234011000001105'],
  ['x::bigint', '12.1', 'fails'],
  ['x::bigint', '1_2', 'fails'],
  ['try_cast(x AS integer)', '12E3', null],
  ['round(x)::bigint', '12.1', '12'],
  ["lpad(x, 6, '0')", '9001', '009001', 'DOUBLE'],
  ["split_part(x, '/', 2) || '''$a'", 'Patient/p1', "p1'$a"],
  ["regexp_replace(x, '\\.0$', '') -- floats", '9001.0', '9001'],
  ["trim(LEADING '0' FROM substring(x FROM 2))", 'P0017', '17'],
  ["strptime(x, '%Y day %j')::date", '2023 day 32', '2023-02-01'],
  ["DATE '1960-01-01' + x", '23011', '2023-01-01'],
  ['x - INTERVAL 100 YEAR', '2150-03-01', '2050-03-01 00:00:00'],
  ["x::date - DATE '2023-01-01' + extract(month FROM x)", '2023-02-01', '33'],
  ["date_sub('year', x, '2023-01-01')", '1960-06-01', '62'],
  ['x::date', '2023-01-01 22:00:00Z', '2023-01-01', 'TIMESTAMP WITH TIME ZONE', { timeZone: 'Europe/Berlin' }],
  ['x * 2', 'NA', null],
  ['x * 2', 'NaN', null, 'DOUBLE'],
  ['lower(x)', 'NA', 'na'],
  ['x * 2', '-99', null, 'VARCHAR', ofX({ missing: ['-99'] })],
  ['x * 2', '-99', null, 'DOUBLE', { missing: ['-99'] }],
  ['x * 2', '1.200,5', '2401.0', 'VARCHAR', ofX({ decimal: 'comma' })],
  ['x * 2', '1.5', 'fails', 'VARCHAR', ofX({ decimal: 'comma' })],
  ['x * 2', '1,5', 'fails'],
  ["replace(x, ',', '.') * 2", '1,5', '3.0'],
  ['x * 2 + x * 2', '<5', 'fails'],
  ['try_cast(x AS double) * 2', '<5', null],
  ["CASE WHEN x = '<5' THEN 2.5 ELSE x * 2 + x * 2 END", '<5', '2.5'],
  ['1 / x > 3', '0', 'fails'],
  ['1 / nullif(x, 0)', '0', null],
  ['x * 2', 'inf', 'fails'],
  ["strptime(x, '%d.%m.%Y')", '31.02.2023', 'fails'],
])('%s of %s is %s', async (text, cell, value, type, settings) => {
  expect(await computed(text, cell, type, settings)).toBe(value);
});

test.each([
  ['(SELECT 1)', 'own columns'],
  ["x IN (FROM 'other.csv')", 'own columns'],
  ['x FROM subjects', 'own columns'],
  ['x; SELECT 1', 'own columns'],
  ['x, x', 'own columns'],
  ['x UNION SELECT 1', 'own columns'],
  ['lag(x) OVER ()', 'own columns'],
  ['COLUMNS(*)', 'own columns'],
  ['$subjectKey', 'own columns'],
  ['#1', 'own columns'],
  ['sum(x)', "can't use sum"],
  ['random()', "can't use random"],
  ['now()', "can't use now"],
  ['constructor(x)', "can't use constructor"],
  ["current_setting('TimeZone')", "can't use current_setting"],
  ['current_date', 'column current_date, which is missing'],
  ['file_row_number', 'which is missing'],
  ['x::timestamptz', 'cast only to'],
  ["strptime(x, '%Y %z')", 'without %z'],
  ["lpad(x, 1000000000, '0')", 'a width'],
  ["x >= '2023-07-01'", 'cast one side'],
  ['lower(x, x)', 'No function matches'],
  ['x +', 'syntax error'],
  [`${'1 / ('.repeat(30)}x${')'.repeat(30)}`, 'nested too deeply'],
  [`x${'+1'.repeat(900)}`, 'nested too deeply'],
])('%s is refused', async (text, why) => {
  await expect(computed(text, '1')).rejects.toThrow(why);
});

test('DuckDB knows each function as one whose result follows from its arguments', async () => {
  const consistent = await sql.texts(
    `SELECT function_name FROM duckdb_functions() GROUP BY 1
       HAVING bool_and(function_type = 'macro' OR function_type = 'scalar' AND stability = 'CONSISTENT')`,
  );
  expect(FUNCTION_NAMES.filter((name) => !consistent.includes(name))).toEqual([]);
});

test('any call gives a value, a failed row or a refusal of the mapping', async () => {
  const leaf = fc.constantFrom('x', 'NULL', '0', '-1.5', "'('", "'%Y'", "DATE '2020-01-01'", 'true', 'INTERVAL 1 DAY');
  const name = fc.constantFrom(...FUNCTION_NAMES, '"+"', '"/"', '"case"', '"between"', 'compare_in', 'coalesce');
  const calls = fc.tuple(name, fc.array(leaf, { maxLength: 3 })).map(([called, args]) => `${called}(${args.join()})`);
  const outcome = (text: string) =>
    computed(text, '12').then(
      () => true,
      (cause: unknown) => cause instanceof ImportError,
    );
  await fc.assert(fc.property(calls, outcome), { numRuns: 150 });
});
