import { expect, test } from 'vitest';
import type { Engine } from './engine.ts';
import { rowSecurityOf } from './postgres-checks.ts';
import { explainPostgres } from './postgres-errors.ts';

const explain = explainPostgres({
  host: 'db',
  port: 5432,
  database: 'shop',
  secret: 'reader',
  sslMode: 'require',
  query: 'a',
});

test.each([
  ['ERROR:  query would be affected by row-level security policy for table "sales"', 'row security of table sales'],
  ['FEHLER:  Policy für Sicherheit auf Zeilenebene für Tabelle »sales« würde Auswirkung haben', 'row security decides'],
  ['server closed the connection unexpectedly', 'went away'],
])('when PostgreSQL answers the test for row security by %j, the Vault says %j', async (answer, says) => {
  const rows: Engine['rows'] = (sql) =>
    sql.includes('LIMIT 0') ? Promise.reject(explain(answer)) : Promise.resolve([]);
  expect(await rowSecurityOf({ rows } as Engine, 'sales').catch(String)).toContain(says);
});
