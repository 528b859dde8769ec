import { expect, test } from 'vitest';
import { aCopiedTable } from '../testing/tables.ts';
import type { Candidate } from './candidates.ts';
import { repairFloatedKeys } from './floated-keys.ts';
import type { FoundTable } from './schema.ts';

const found = (layout: string, more: Partial<Candidate>, isSubject: boolean): FoundTable => {
  const table = aCopiedTable(layout);
  const key = { ...table.columns[0]!, ...more };
  return {
    ...table,
    columns: table.columns.with(0, key),
    subject: isSubject ? key : undefined,
    key: [key],
    repeats: 0,
    links: [],
    unmatched: [],
  };
};

test.each([
  ['visit_id', 'visit_id', 'name', {}, 0, true],
  ['visit_id', 'visit_id', 'name', {}, 1, false],
  ['visit_id', 'bill_id', 'name', {}, 0, false],
  ['dose', 'dose', 'name', {}, 0, false],
  ['stay', 'id', 'link', {}, 0, true],
  ['stay', 'id', 'link', { isInteger: false }, 0, false],
  ['stay_id', 'id', 'link', { isInteger: false }, 0, true],
  ['who', 'card', 'person', {}, 0, true],
])('%s meets %s by %s (%j, floated there: %d), and is repaired: %s', (column, other, by, more, floated, isRepaired) => {
  const table = found(`a(${column}, x)`, { floated: 1, ...more }, by === 'person');
  const target = found(`b(${other}, x)`, { floated }, by === 'person');
  if (by === 'link') table.links = [{ columns: table.key, target, likeness: 1, matched: 1 }];
  expect(repairFloatedKeys([table, target])).toMatchObject(
    isRepaired ? [{ code: 'keys-repaired', about: { table: 'a', columns: [column] } }] : [],
  );
  const file = table.files[0]!;
  expect(file.settings.computed).toEqual(
    isRepaired ? [{ column, sql: expect.stringContaining(`"${column}"`) }] : undefined,
  );
  expect(file.table.columns.map(({ sql }, i) => sql !== `c${i}`)).toEqual([isRepaired, false]);
});
