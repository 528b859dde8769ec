/** A join across Vaults groups by one side's free text. DuckDB answers the same text over the pooled files. */
import { join } from 'node:path';
import { DuckDBInstance } from '@duckdb/node-api';
import { afterAll, expect, test } from 'vitest';
import { reviewRequest } from '@scs/client/internal/permissions/whole-plan.ts';
import { questionOf, type StatementRequest } from '@scs/protocol/rules';
import { sqlCheck } from '@scs/client/internal/sql/text-check.ts';
import { parseEpsilon, rhoOfEpsilon } from '@scs/protocol/core';
import { vaultNames } from '@scs/protocol/testing/genesis.ts';
import { fileRecords, Trial } from '@scs/trial';
import { csv, written } from '@scs/trial/internal/testing/exports.ts';
import { CATALOGUE, SettlingGroup, TWO_SIDES } from '../front-ends/settling-group.ts';
import { signerSteps } from '../front-ends/signer-steps.ts';

const COMMON = ['N1 A', 'N1 B', 'S2 A'];
/** Every fifth person has a postcode of their own, and every seventh none. */
const postcodeOf = (i: number): string => (i % 5 === 0 ? `R${i} X` : i % 7 === 0 ? '' : COMMON[i % 3]!);
const folder = written({
  'brand/users.csv': csv('user_id,email,postcode', 2400, (i) => [i, `u${i}@example.org`, postcodeOf(i)]),
  'shop/orders.csv': csv('customer_id,email,amount', 2400, (i) => {
    const customer = 800 + (i % 1900);
    return [customer, `u${customer}@example.org`, 1 + (i % 4)];
  }),
});
const records = await fileRecords({ data: folder.data, identifier: 'email' });
const instance = await DuckDBInstance.create();
const duckDb = await instance.connect();
afterAll(() => {
  duckDb.closeSync();
  instance.closeSync();
  records[Symbol.dispose]();
  folder[Symbol.dispose]();
});
await duckDb.run(`CREATE TABLE orders AS FROM '${join(folder.path, 'shop/orders.csv')}';
  CREATE TABLE users AS SELECT * REPLACE (CASE WHEN postcode LIKE 'R%' THEN '(other)' ELSE postcode END AS postcode)
  FROM '${join(folder.path, 'brand/users.csv')}'`);

test.each([
  'SELECT postcode, sum(amount) FROM users JOIN orders USING (email) GROUP BY 1',
  "SELECT postcode, count(DISTINCT email) FROM users JOIN orders USING (email) WHERE postcode LIKE 'N%' GROUP BY 1",
  "SELECT split_part(postcode, ' ', 1), count(*) FROM orders LEFT JOIN users USING (email) GROUP BY 1",
  `SELECT postcode, sum(spent) FROM (SELECT email, postcode, sum(amount) AS spent FROM users JOIN orders USING (email)
   GROUP BY 1, 2) p GROUP BY 1`,
])('%s', async (text) => {
  const { tables, tasks } = await new Trial(records).ask({ text, name: 'it' }, { budget: 95, noise: false });
  const expected = (await duckDb.runAndReadAll(text)).getRowsJS().map(([key, value]) => [key, Number(value)] as const);
  const { rows } = tables[0]!.result;
  expect(new Map(rows.map(([key, value]) => [key!.text, value!.trial!.truth]))).toEqual(new Map(expected));
  for (const [, value] of rows) expect(Math.abs(Number(value!.text) / value!.trial!.truth! - 1)).toBeLessThan(0.05);
  expect(tables[0]!.notes.filter(({ code }) => /differs|not-independent/.test(code))).toEqual([]);
  expect(tasks.slice(0, 2)).toMatchObject(Array.from({ length: 2 }, () => ({ purpose: 'keys', chosen: 'brand/main' })));
});

const BY_CODE = 'SELECT code, count(DISTINCT email) FROM sale JOIN contact USING (email) GROUP BY 1';

test("the search is an ordinary Task of its side's Vaults, within the question's budget", async () => {
  await using group = await SettlingGroup.start();
  group.reset(TWO_SIDES);
  group.settles = ({ metadata }) => !/^sql-\w+$/.test(metadata.name);
  await group.run(['sql', BY_CODE, '--epsilon', '0.3']);
  const [search] = group.created;
  expect(search!.spec.coordination).toEqual({ quorum: 2, vaults: { names: vaultNames.slice(0, 2) } });
  expect(search!.spec.join).toBeUndefined();
  expect(group.created.at(-1)!.spec.join!.vaults).toHaveLength(3);
  const spent = group.created.reduce((sum, { spec }) => sum + rhoOfEpsilon(parseEpsilon(spec.privacy.epsilon)), 0n);
  expect(spent).toBeLessThanOrEqual(45_000n);
  for (const task of group.created) expect((await sqlCheck(task, CATALOGUE)).problem).toBeUndefined();

  for (const { spec } of group.created) {
    const request = {
      ...questionOf(spec, ''),
      sql: spec.sql,
      parameters: [],
      state: 'waiting',
    } as Partial<StatementRequest>;
    expect((await reviewRequest(request as StatementRequest, CATALOGUE)).problem).toBeUndefined();
  }

  group.reset(TWO_SIDES);
  const steps = await signerSteps(group, { sql: BY_CODE });
  expect(group.created[0]!.spec.sqlPlan).toBe(search!.spec.sqlPlan);
  expect([steps[0]!.only, steps.at(-1)!.only]).toEqual([vaultNames.slice(0, 2), undefined]);
});
