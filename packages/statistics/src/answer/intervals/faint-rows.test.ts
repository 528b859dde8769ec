import { expect, test } from 'vitest';
import { withTableFile } from '@scs/client/internal/tables/table-file.ts';
import { planReport } from '@scs/planner/internal/plan-report.ts';
import { loadPostgres } from '@scs/planner/internal/postgres/postgres.ts';
import { statementResult } from '../result.ts';
import { anAnswer, aRelease, noised } from '../testing/made-up.ts';

const postgres = await loadPostgres();
const TABLE = 'table: visit\ncolumns: { ward: { values: [a, b, c, d, e, f], nullable: false } }';
const catalogue = withTableFile(TABLE, 'visit.yaml', 'Usage');

/** The noise is 10, and the minimum 15. A cell is clear from about 28 people. */
const resultOf = (text: string, people: readonly (number | null)[], showsFaintCells = true) => {
  const [statement] = planReport({ text, name: 'statement' }, catalogue, postgres).statements;
  const flags = { refinesCells: true, allowsForSelection: true, statesBounds: true, showsFaintCells };
  const answer = anAnswer([noised([...people], 10)], { release: aRelease(15) });
  return statementResult({ ...statement!, ...flags }, [answer], postgres);
};

const PEOPLE = [900, 500, 26, 22, 20, null];
const N = 'count(DISTINCT subject)';
const BY_WARD = 'FROM visit GROUP BY ward';

test('a faint cell has a marked row whose interval reaches zero, and the other rows stay as they were', () => {
  const [shown, hidden] = [true, false].map((shows) => resultOf(`SELECT ward, ${N} ${BY_WARD}`, PEOPLE, shows));
  expect(shown).toMatchObject({ suppressed: [['f']], hasFaintCells: false });
  expect(shown!.rows[2]).toEqual([
    { text: 'c' },
    { text: '26', interval: { low: 0, high: 46 }, mostlyNoise: true, isFaint: true },
  ]);
  expect(shown!.rows.slice(0, 2)).toEqual(hidden!.rows);
});

test.each([
  [`SELECT ${N} ${BY_WARD} ORDER BY 1`, 'xxx..'],
  [`SELECT ward, ${N} * 2 ${BY_WARD}`, '..xxx'],
  [`SELECT ward, ${N} ${BY_WARD} HAVING ${N} > 21`, '..xx'],
  [`SELECT ward, ${N} ${BY_WARD} ORDER BY 2 DESC LIMIT 1000`, '..xxx'],
  [`SELECT ward, ${N} ${BY_WARD} ORDER BY 2 DESC LIMIT 3`, '..'],
  [`SELECT ward, rank() OVER (ORDER BY ${N}) ${BY_WARD}`, '..'],
  [`SELECT ward, ${N} / sum(${N}) OVER () ${BY_WARD}`, '..'],
  [`SELECT ward, sqrt(${N} - 100) ${BY_WARD}`, '..'],
])('%s has the rows %s, where x is faint', (text, marks) => {
  const { rows } = resultOf(text, PEOPLE);
  expect(rows.map((row) => (row.at(-1)!.isFaint ? 'x' : '.')).join('')).toBe(marks);
});

test('a faint cell among suppressed ones stays hidden', () => {
  const result = resultOf(`SELECT ward, ${N} ${BY_WARD}`, [900, 26, null, null, null, null]);
  expect(result).toMatchObject({ rows: [[{ text: 'a' }, { text: '900' }]], hasFaintCells: true });
});
