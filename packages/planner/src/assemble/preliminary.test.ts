import { expect, test } from 'vitest';
import { relationSql } from '../testing/as-sql.ts';
import { planned, postgres, ROWS, stored } from '../testing/few-rows.ts';
import { afterFindings } from '../testing/findings.ts';

const OF_SIZE = 'FROM sale WHERE size = o.size';
const counting = (condition: string): string => `SELECT count(*) FROM sale o WHERE ${condition}`;

test.each([
  [
    'i > (SELECT avg(i) + avg(n) FROM sale)',
    {
      rows: [['4.1234567', '1']],
      intervals: [
        [4, 5],
        [0, null],
      ],
    },
    '6,7',
    'gave 4.12346 (4 to 5) and 1 (0 to unknown).',
  ],
  [
    `i > (SELECT avg(i) ${OF_SIZE})`,
    {
      rows: [
        ['1', '0', '3.5'],
        ['2', '0', '2.5'],
      ],
    },
    '3,6',
    'gave 2 cells',
  ],
  [`i > (SELECT count(*) ${OF_SIZE})`, { rows: [['1', '0', '9']] }, '2,3,4,5,7', 'gave 1 cells'],
])('%s after %j keeps the rows %s', (condition, finding, kept, said) => {
  const statement = afterFindings(counting(condition), finding);
  expect(
    postgres
      .query(`${ROWS} SELECT i FROM (${relationSql(statement.aggregates[0]!.relation, stored)}) ORDER BY i`)
      .rows.join(),
  ).toBe(kept);
  expect(statement).toMatchObject({
    preliminary: [],
    blocks: [{}],
    mayBeBiased: true,
    notes: [{ code: 'noised-subquery', text: expect.stringContaining(said) }],
  });
});

test('a subquery is asked for a third of the budget, and shows its cells as they are', () => {
  const { preliminary = [] } = planned(counting(`i > (SELECT avg(i) ${OF_SIZE})`));
  const columns = [
    { name: 'key0', measures: [], direct: true },
    { name: 'grouped0', measures: [], direct: true },
    { name: 'value0', measures: [{ measure: { statistic: { kind: 'mean' } } }], direct: true },
  ];
  expect(preliminary).toMatchObject([
    {
      id: expect.stringMatching(/^\w{12}$/),
      purpose: 'subquery',
      share: 1 / 3,
      statement: { columns, aggregatesChosenRows: false, warnings: [], notes: [{ code: 'preliminary-task' }] },
    },
  ]);
  expect(
    postgres.query(preliminary[0]!.statement.postProcessing.sql, ['[{"key0": "a", "grouped0": 0, "value0": 1e1}]'])
      .rows,
  ).toEqual([['a', '0', '10']]);
});

test('a finding counts only for its own question', () => {
  const { text } = afterFindings(counting('i > (SELECT avg(i) FROM sale)'), { rows: [['4']] });
  expect(planned(text.replace('i >', 'i <')).preliminary).toHaveLength(0);
  expect(planned(text.replace('avg(i)', 'avg(n)')).preliminary).toHaveLength(1);
});

test('a subquery by a link asks only for the groups that the outer query keeps', () => {
  const { preliminary = [] } = planned(`SELECT count(*) FROM stay o, ward x WHERE o.w = x.w AND beds > 2 AND o.s > 1
    AND nights > (SELECT avg(nights) FROM stay WHERE w = x.w AND w BETWEEN 1 AND 9)`);
  expect(
    postgres
      .query(
        `${ROWS} SELECT s FROM (${relationSql(preliminary[0]!.statement.aggregates[0]!.relation, stored)}) ORDER BY s`,
      )
      .rows.join(),
  ).toBe('1,3');
});
