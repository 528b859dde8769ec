import { DuckDBInstance } from '@duckdb/node-api';
import { afterAll, expect, test } from 'vitest';
import { tryChanges, type ColumnDefinition } from '@scs/protocol/catalogue';
import { quoteLiteral } from '@scs/protocol/core';
import { Mapping } from '@scs/protocol/resources';
import { fieldsOf } from '../../fields.ts';
import { importAttributesOf } from '../../attributes.ts';
import { sqlOn } from '../database/sql.ts';
import { unstage } from '../unstage.ts';
import { stage } from '../stage.ts';

const instance = await DuckDBInstance.create();
const sql = sqlOn(await instance.connect(), 'memory');
afterAll(() => instance.closeSync());

const COLUMNS: ColumnDefinition[] = [
  { name: 'sex', derivation: { kind: 'values', from: 'sex', values: ['F', 'M'] }, nullable: false },
  { name: 'dose', derivation: { kind: 'listedNumbers', from: 'dose', places: 1, values: ['0.5'] }, nullable: false },
];
const { catalogue } = tryChanges({ domains: [], canonicalAttributes: [], queryAttributes: [] }, [
  { kind: 'setTable', table: { name: 'patient', columns: COLUMNS } },
]);
const mapping = Mapping.parse({ key: 'id', deleted: { column: 'gone' } });
const expected = fieldsOf('patient', importAttributesOf(catalogue, 'patient'), mapping);

test.each<[Record<string, string>, string[]]>([
  [{ sex: ' F ', dose: '0.50' }, []],
  [{ sex: '', dose: '0.5' }, ['sex Missing']],
  [{ sex: 'F', dose: 'NA' }, ['dose Missing']],
  [{ sex: 'F' }, ['dose Missing']],
  [{ sex: 'f', dose: '0.5' }, []],
  [{ sex: 'x', dose: '0.5' }, ['sex ValueUnknown']],
  [{ sex: 'F', dose: '5' }, ['dose ValueUnknown']],
  [{ sex: 'F', dose: 'half' }, ['dose TypeInvalid']],
  [{ sex: '', gone: 'yes' }, []],
])('where no column may be NULL, the row %j has the faults %j', async (row, faults) => {
  const cells = Object.entries({ subject: 'ann', id: '1', gone: 'no', ...row });
  const columns = cells.map(([name, cell]) => ({ name, type: 'VARCHAR', sql: quoteLiteral(cell) }));
  const table = { format: 'csv', source: 'range(1, 2) t(n)', number: 'n', columns, shape: '', notes: [] } as const;
  const { losses, rows } = await stage(sql, table, { expected, others: 'ignore', unmatched: 'skip' });
  await unstage(sql);
  expect(losses.map(({ column, reason }) => `${column} ${reason}`)).toEqual(faults);
  expect(Number(rows)).toBe(1 - faults.length);
});
