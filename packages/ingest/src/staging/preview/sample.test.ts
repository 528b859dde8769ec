import { DuckDBInstance } from '@duckdb/node-api';
import { expect, test } from 'vitest';
import { sqlOn } from '../database/sql.ts';
import type { FileTable } from '../table.ts';
import { Sample } from './sample.ts';

test('free text is profiled in little memory, though each value has a shape of its own', async () => {
  using closing = new DisposableStack();
  const instance = await DuckDBInstance.create(':memory:', { memory_limit: '64MiB', threads: '1', temp_directory: '' });
  closing.defer(() => instance.closeSync());
  const column = { name: 'note', sql: 'note', type: 'VARCHAR' };
  const source = '(SELECT md5(range::VARCHAR) AS note FROM range(70000))';
  const table: FileTable = {
    format: 'csv',
    columns: [column],
    source,
    number: '0',
    shape: '',
    notes: [],
  };
  const files = [{ path: 'notes.csv', table, settings: {} }];
  const columns = [{ inFiles: [column] }];
  await using sample = await Sample.of(sqlOn(await instance.connect(), 'memory'), files, columns);
  const [{ profile } = {}] = await sample.profiled(columns);
  expect(profile).toMatchObject({ rows: 70_000, distinct: 70_000, longest: 32, shapes: { length: 300 } });
});
