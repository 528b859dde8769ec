import { expect, test } from 'vitest';
import { loadPostgres } from '@scs/client/postgres';
import type { Table } from '@scs/protocol/sql';
import { adaptSeries } from './series.ts';
import { parsedSelect } from './trees.ts';

const postgres = await loadPostgres();
const VISITS = {
  name: 'visit',
  subject: 'patient_id',
  columns: [{ name: 'seen', type: 'timestamp', minimumDays: 28 }],
} as unknown as Table;

test.each([
  ['ward', 'month'],
  ['subject', 'day'],
  ['patient_id', 'day'],
])('only a series across people gets longer periods: grouped by %s, it is by the %s', (key, period) => {
  const select = parsedSelect(`SELECT count(*) FROM visit GROUP BY ${key}, date_trunc('day', seen)`, postgres);
  adaptSeries(select, VISITS, undefined, postgres);
  expect(postgres.deparse({ SelectStmt: select })).toContain(`'${period}'`);
});
