import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { RowError } from '@scs/ingest';
import { written } from '../testing/exports.ts';
import { unitedParts } from './parts.ts';
import { Scratch } from './scratch.ts';

const scratch = await Scratch.open();
afterAll(() => scratch[Symbol.dispose]());

/** A Parquet file is given as a query. */
const united = async (files: Record<string, string>) => {
  using folder = written(files);
  const parts = [];
  for (const [name, content] of Object.entries(files)) {
    const path = join(folder.path, name);
    if (name.endsWith('.parquet')) await scratch.sql.run(`COPY (${content}) TO '${path}'`);
    parts.push({
      ...(await scratch.read(path, { rules: {} }, name)),
      path,
      name,
      located: (error: unknown) => Promise.resolve(error),
    });
  }
  return await unitedParts(scratch, parts);
};
const ONE = 'SELECT 1 AS x';

test.each<[Record<string, string>, string, string, object[]]>([
  [{ 'a.csv': 'x,y\n1,2\n', 'b.csv': 'Y,X\n4,3\n' }, 'x VARCHAR,y VARCHAR', '1,2 3,4', []],
  [{ 'a.parquet': ONE, 'b.parquet': "SELECT 'b' AS x" }, 'x VARCHAR', '1 b', []],
  [{ 'a.parquet': ONE, 'b.parquet': ONE }, 'x INTEGER', '1', [{ code: 'copy-left-out' }]],
  [{ 'k=a/0.parquet': ONE, 'k=b/0.parquet': ONE }, 'x INTEGER,k VARCHAR', '1,a 1,b', []],
  [
    {
      'a.parquet': ONE,
      'b.parquet': 'SELECT 2 AS x, 3 AS y',
      'c.parquet': `${ONE} LIMIT 0`,
      'd.parquet': `${ONE} LIMIT 0`,
    },
    'x INTEGER,y INTEGER',
    '1, 2,3',
    [
      {
        code: 'column-absent',
        about: { columns: ['y'] },
        text: expect.stringContaining('not in a.parquet, and is NULL'),
      },
    ],
  ],
])('%j make the table %s', async (files, columns, rows, notes) => {
  const { table } = await united(files);
  const found = await scratch.sql.rows(`FROM ${table.source}`);
  expect(table.columns.map(({ name, type }) => `${name} ${type}`).join()).toBe(columns);
  expect(found.map((row) => Object.values(row).join()).join(' ')).toBe(rows);
  expect(table).toMatchObject({ rows: BigInt(found.length), notes });
});

test('a fault gets its part, and its row there', async () => {
  const { located } = await united({ 'a.parquet': 'FROM range(2)', 'b.parquet': 'FROM range(3)' });
  const at = (row: number) => located(new RowError('ValueInvalid', { row, column: 'range', problem: 'is no date' }));
  expect(await at(2)).toMatchObject({ code: 'ValueInvalid', fault: { part: 'a.parquet', row: 2 } });
  expect(await at(3)).toMatchObject({ fault: { part: 'b.parquet', row: 1 } });
  expect(await at(0)).not.toHaveProperty('fault.part');
  expect(await located('another error')).toBe('another error');
});
