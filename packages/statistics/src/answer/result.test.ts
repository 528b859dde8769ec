import { expect, test } from 'vitest';
import { isMarked } from '@scs/client/internal/sql/output/values.ts';
import { planReport } from '@scs/planner/internal/plan-report.ts';
import { loadPostgres } from '@scs/planner/internal/postgres/postgres.ts';
import { aSqlCatalogue } from '@scs/planner/internal/testing/catalogue.ts';
import { statementResult } from './result.ts';
import type { DerivableAnswer } from './estimate/roll-up.ts';

const PEOPLE = { values: [100], deviation: 5 };

const countResult = async (answer: DerivableAnswer) => {
  const postgres = await loadPostgres();
  const source = { text: 'SELECT count(*) FROM retail.purchase', name: 'statement' };
  const [statement] = planReport(source, aSqlCatalogue(), postgres).statements;
  return statementResult(statement!, [answer], postgres);
};

test.each([
  [50, '50', 246],
  [0, '0', 196],
  [-195, '0', 196],
  [-250, '0', 196],
])('a count of %i, under noise of 100, is shown as %s and may be up to %i', async (noised, text, high) => {
  const answer = { sums: [PEOPLE, { values: [noised], deviation: 100 }], scaledDown: undefined };
  const shown = (await countResult(answer)).rows[0]![0]!;
  expect(shown).toEqual({ text, interval: { low: 0, high } });
  expect(isMarked(shown)).toBe(true);
});

test('a negative count of the people who were scaled down keeps the width of its interval', async () => {
  const result = await countResult({ sums: [PEOPLE, PEOPLE], scaledDown: { values: [-250], deviation: 100 } });
  expect(result.scaledDown).toEqual({ value: 0, interval: { low: 0, high: 196 } });
});

test('a count that adds up four stored cells has twice the noise of one', async () => {
  const cells = (value: number, deviation: number) => ({ values: [value, value, value, value], deviation });
  const result = await countResult({
    sums: [cells(100, 5), cells(1000, 100)],
    scaledDown: undefined,
    bounds: [1, 10],
    rollUp: { members: [[0, 1, 2, 3]], maxNorms: [1, 10], hiddenPeople: 0 },
  });
  expect(result.rows[0]![0]).toEqual({ text: '4000', interval: { low: 3608, high: 4392 } });
});
