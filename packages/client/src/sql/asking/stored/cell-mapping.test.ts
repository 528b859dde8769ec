import { expect, test } from 'vitest';
import type { PersonRelation } from '@scs/planner/internal/algebra/relation.ts';
import { planned } from '@scs/planner/internal/testing/few-rows.ts';
import { cellMembers } from './cell-mapping.ts';
import { conditionsOf } from './derived-answers.ts';

const tabulation = (text: string) => {
  const { relation, dimensions } = planned(`SELECT count(*) FROM sale ${text}`).aggregates[0]!;
  return { dimensions, conditions: conditionsOf(relation.operator), facts: (relation as PersonRelation).facts };
};
const days = (first: string, last: string) => `WHERE day BETWEEN '2024-${first}' AND '2024-${last}'`;
const MONTHS = `${days('02-01', '05-31')} GROUP BY date_trunc('month', day)`;
/** Its cells are 1, 2, 3 and NULL. */
const SIZES = 'GROUP BY size';

test.each([
  [SIZES, '', '0,1,2,3'],
  [SIZES, 'WHERE size < 2', '0'],
  [SIZES, 'WHERE size > 2 OR size IS NULL', '2,3'],
  [SIZES, 'WHERE size <> 2', '0,2'],
  [SIZES, 'WHERE size NOT IN (1)', '1,2'],
  [SIZES, 'GROUP BY size = 2', '0,2 1 3'],
  [SIZES, 'GROUP BY size BETWEEN 2 AND 3', '0 1,2 3'],
  [SIZES, 'WHERE size + 1 = 2', undefined],
  [SIZES, 'WHERE paid', undefined],
  [SIZES, 'GROUP BY size, kind', undefined],
  [`WHERE paid AND n > 1 ${SIZES}`, 'WHERE n > 1 AND size = 1 AND paid', '0'],
  [`WHERE size > 0 ${SIZES}`, '', undefined],
  [`WHERE size > 1 ${SIZES}`, 'WHERE size > 0', undefined],
  ['WHERE i < 3 GROUP BY i, size', 'WHERE i < 3 AND size > 1 GROUP BY size, i', '1 5 2 6'],
  ['WHERE i < 3 GROUP BY i, size', 'WHERE i = 2 GROUP BY size', '4 5 6 7'],
  [MONTHS, `${days('03-01', '05-31')} GROUP BY date_trunc('quarter', day)`, '1 2,3'],
  [MONTHS, days('03-02', '05-31'), undefined],
  [MONTHS, days('03-01', '05-30'), undefined],
  [MONTHS, days('03-01', '06-30'), undefined],
  [MONTHS, '', undefined],
])('%j gives %j from the cells %s', (stored, text, members) => {
  const wanted = tabulation(text);
  expect(cellMembers(tabulation(stored), wanted, wanted.facts)?.join(' ')).toBe(members);
});
