import { expect, test } from 'vitest';
import { tableOf } from '@scs/protocol/sql';
import { catalogue, planned } from '@scs/planner/internal/testing/few-rows.ts';
import { periodWarnings } from './period-warnings.ts';

test.each([
  ['paid', []],
  ["day BETWEEN '2024-02-01' AND '2024-02-29'", []],
  ["day <= '2024-02-01'", []],
  ["day >= '2024-02-29'", []],
  ['day IS NULL', []],
  ["day < '2024-02-01'", [/none/]],
  ["day > '2024-02-29'", [/none/]],
  ["day >= '2024-01-31'", [/2024-01-31/]],
  ["day BETWEEN '2024-01-31' AND '2024-03-01'", [/2024-01-31 .* 2024-03-01/]],
])('%s beside Vaults that cover February', (where, facts) => {
  const statement = planned(`SELECT count(*) FROM person WHERE subject IN (SELECT subject FROM sale WHERE ${where})`);
  expect(
    periodWarnings(statement.aggregates, tableOf(catalogue, 'sale')!, { first: '2024-02-01', last: '2024-02-29' }),
  ).toMatchObject(
    facts.map((fact) => ({
      code: 'outside-period',
      about: { table: 'sale', columns: ['day'] },
      text: expect.stringMatching(fact),
    })),
  );
});
