import { expect, test } from 'vitest';
import { planReport } from '@scs/planner';
import { catalogue, postgres } from '@scs/planner/internal/testing/few-rows.ts';
import { wholePlan } from '../../../permissions/whole-plan.ts';
import { labelOf, labelsFor } from './row-labels.ts';

const reportOf = (from: string) =>
  planReport(
    {
      name: 'it',
      text: from
        .split('; ')
        .map((one) => `SELECT count(*) FROM ${one}`)
        .join(';'),
    },
    catalogue,
    postgres,
  );
const withConditions = (count: number) =>
  `sale WHERE ${Array.from({ length: count }, (_, i) => `n <> ${i}`).join(' AND ')}`;

test.each([
  ['sale', 'person', false, false],
  ['sale WHERE paid', 'sale', false, false],
  ['sale WHERE paid AND n > 1', 'sale WHERE n > 1 AND i = 2 AND paid', true, true],
  ['sale WHERE size > 1 GROUP BY size', 'sale', true, true],
  ['sale WHERE size > i GROUP BY size', 'sale', false, false],
  ["sale WHERE day > '2024-01-01'", "sale WHERE day > '2025-01-01'", true, false],
  ['sale WHERE paid; sale WHERE paid GROUP BY i; sale', 'sale', true, true],
  [withConditions(6), withConditions(10), true, true],
])('a result over %s is found by a question over %s', (stored, asked, ...isFound) => {
  const plan = wholePlan(reportOf(stored))!;
  const labels = labelsFor(reportOf(asked))!;
  expect([labelOf(plan, 'anyPeriod'), labelOf(plan, 'ownPeriod')].map((label) => labels.includes(label))).toEqual(
    isFound,
  );
});

test('a table and ten conditions have a label for each subset of up to four, and more have none', () =>
  expect([10, 11].map((count) => labelsFor(reportOf(withConditions(count)))?.length)).toEqual([
    1 + 11 + 55 + 165 + 330,
    undefined,
  ]));
