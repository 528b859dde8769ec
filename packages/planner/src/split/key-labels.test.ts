import { expect, test } from 'vitest';
import { tablesOf } from '@scs/protocol/sql';
import { fromScope } from '../lower/from-clause.ts';
import { translate } from '../bind/scope.ts';
import type { Block } from '../model.ts';
import { parseStatements } from '../parse/parse.ts';
import { contextOf } from '../plan-statement.ts';
import { expressionSql, relationSql, typesOf } from '../testing/as-sql.ts';
import { catalogue, postgres, ROWS, stored } from '../testing/few-rows.ts';
import { foundLabels, labelledKey } from './key-labels.ts';

const cellsOf = (sql: string) => postgres.query(`${ROWS} ${sql}`).rows;
/** A search without noise finds each bin that has a row. */
const answerTo = ({ groupings }: Block) => ({
  rows: groupings.map(({ relation, dimensions }) =>
    cellsOf(
      `SELECT DISTINCT ${expressionSql(dimensions[0]!.value, typesOf(relation))} FROM (${relationSql(relation, stored)})`,
    )
      .flat()
      .filter((bin) => dimensions[0]!.cells.includes(bin)),
  ),
});
const grouping = (from: string) => {
  const parsed = parseStatements(`SELECT FROM ${from}`, postgres)[0]!;
  const preliminary = { answerTo, cellsOf: () => '[]', notes: [], mayBeBiased: false };
  const { scope } = fromScope(parsed.select, {
    ...contextOf(parsed, { postgres, tables: tablesOf(catalogue) }, {}),
    preliminary,
  });
  const keys = parsed.select.groupClause!.map((node) => ({ node, value: translate(node, scope) }));
  return { select: parsed.select, scope, keys, notes: preliminary.notes };
};

// A Task has 8192 numbers. An open key counts as 201 cells, and the name as 4.
test.each([
  ['name, w', 10, undefined],
  ['name, w', 11, 'w name'],
  ['home, name, beds, w, region', 1, 'w name region'],
  ['home, name', 99, undefined],
])('GROUP BY %s with %i numbers has the key and labels %s', (list, numbers, names) => {
  const { keys, select, scope } = grouping(`stay LEFT JOIN ward USING (w) LEFT JOIN land USING (l) GROUP BY ${list}`);
  const found = labelledKey(keys, () => numbers, select, scope);
  expect(found && [found.key, ...found.labels].map(({ value }) => value.source?.name).join(' ')).toBe(names);
});

test.each([
  ['i, kind, size', '7 of its 8', 'tea,1 milk,2 tea,2 , ice,3 milk,1 tea,3'],
  ['i, i * 100 + size', '7 of its 8', '101 202 302  503 601 703'],
  ['size, grade', '2 of its 3', '9 (other) (other)  10 9 10'],
  ['size, grade::int', '2 of its 3', '9  10 9 10'],
])('the search for GROUP BY %s labels %s values', (list, said, labelled) => {
  const {
    keys: [key, ...labels],
    scope,
    notes,
  } = grouping(`sale GROUP BY ${list}`);
  const name = list.split(',')[0]!;
  const { holds, sqlOf } = foundLabels({ key: key!, labels }, scope);
  expect(
    cellsOf(
      `SELECT ${sqlOf(name).join()} FROM sale WHERE ${expressionSql(holds, scope.relation.facts)} ORDER BY i`,
    ).join(' '),
  ).toBe(labelled);
  expect(notes).toMatchObject([
    { code: 'cells-searched', about: { columns: [name] }, text: expect.stringContaining(said) },
  ]);
});
