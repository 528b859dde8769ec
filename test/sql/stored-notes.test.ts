/**
 * A presentation holds the planner's notes as sentences, and its reader must find their codes
 * again.
 */
import { expect, test } from 'vitest';
import { withTableFile } from '@scs/client/tables';
import { planReport } from '@scs/planner';
import { storedNote } from '@scs/planner/formats';
import { loadPostgres } from '@scs/planner/postgres';

const catalogue = withTableFile(
  `table: firm.staff
columns:
  code: integer
  pay: integer
  remark: text
`,
  'staff.yaml',
  'CatalogueInvalid',
);

test.each([
  ['SELECT code, count(*) FROM staff GROUP BY 1', ['cells-searched', 'preliminary-task']],
  ['SELECT count(*) FROM staff WHERE pay > (SELECT avg(pay) FROM staff)', ['noised-subquery', 'preliminary-task']],
  ['SELECT count(*) FROM staff WHERE remark::integer > 1', ['cast-gives-null']],
  ["SELECT count(*) FROM staff WHERE remark > '2023-07-01'", ['date-ordered-as-text']],
])('%s keeps %j', async (text, codes) => {
  const [planned] = planReport({ text, name: 'it' }, catalogue, await loadPostgres()).statements;
  const notes = [...planned!.notes, ...(planned!.preliminary?.[0]?.statement.notes ?? [])];
  expect(notes.map(({ code }) => code)).toEqual(codes);
  expect(notes.map((note) => storedNote(note.text).code)).toEqual(codes);
});
