import { textsOf } from '@scs/protocol/core';
import { DuckDBInstance } from '@duckdb/node-api';
import { afterAll, expect, test } from 'vitest';
import { sqlOn } from '../database/sql.ts';
import { changeLogNotes, type ChangeRules } from './change-log.ts';

const instance = await DuckDBInstance.create(':memory:');
const sql = sqlOn(await instance.connect(), 'memory');
afterAll(() => instance.closeSync());

test.each<[string, string, string | undefined, Partial<ChangeRules>?]>([
  ['Op', 'I,U,D,', 'D'],
  ['__op', 'r,c,d', 'd'],
  ['_change_type', 'insert,update_postimage,delete', 'delete'],
  ['METADATA$ACTION', 'INSERT,DELETE', 'DELETE'],
  ['__$operation', '2,4,1', '"1"'],
  ['Op', 'I,U', 'D'],
  ['Op', 'I,D', 'D', { hasKey: true }],
  ['Op', 'I,U', undefined, { hasKey: true }],
  ['Op', 'I,U,D', undefined, { handled: ['op'] }],
  ['Op', 'I', undefined],
  ['operation', '1,2,3', undefined],
  ['operation', 'A,B,C,D', undefined],
  ['grade', 'I,U,D', undefined],
])('column %s with %s gets the advice to delete by %s', async (name, cells, mark, rules) => {
  const source = `(SELECT unnest(split('${cells}', ',')) AS c0)`;
  const columns = [{ name, type: 'VARCHAR', sql: 'c0' }];
  const notes = await changeLogNotes(sql, { source, columns }, { hasKey: false, handled: [], ...rules });
  expect(/values: \[(.*)\]/.exec(textsOf(notes).join())?.[1]).toBe(mark);
});
