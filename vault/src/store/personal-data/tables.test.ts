/** The declarations of the tables keep the promises of docs/reference/subject-rights.md (rule C4). */
import { readFile } from 'node:fs/promises';
import { expect, onTestFinished, test } from 'vitest';
import { committedTables } from '../../testing/subject-tables.ts';
import { NEVER } from '../subjects/consent-ends.ts';
import { openSubjectExport } from '../subjects/subject-export.ts';
import { eraseAccount } from './erase.ts';
import { declaredTables } from './tables.ts';

const WISHES = {
  name_keys: "(1, '~ann')",
  twins: '(1, true)',
  own_grants: "(1, 'marketing', 5)",
  consent_ends: `(1, 'marketing', 5, 9), (1, 'training', 5, ${NEVER})`,
};
const { store, sql, insert, addSubjects } = await committedTables(Object.keys(WISHES));

test('the manual lists what each table keeps after an erasure', async () => {
  const manual = await readFile(new URL('../../../../docs/reference/subject-rights.md', import.meta.url), 'utf8');
  const unlisted = declaredTables(['visits']).filter(([, { erasure }]) => {
    if (erasure === 'impersonal' || 'deletesBy' in erasure) return false;
    return !manual.includes(`\n| ${erasure.keeps} |`);
  });
  expect(unlisted).toEqual([]);
});

test("an export lists the real ends of a person's consents, and no key of a twin", async () => {
  await addSubjects(['ann']);
  await insert({ ...WISHES, consent_ends: `${WISHES.consent_ends}, (2, 'marketing', 5, 8)` });
  const exported = await openSubjectExport(store, 'ann', []);
  onTestFinished(() => exported.close());
  expect(exported.other).toEqual({ consent_ends: [{ usage: 'marketing', ends: '1970-01-01T00:00:00.009Z' }] });
});

test('an erasure deletes her own grants and her ends, and keeps what finds her twins', async () => {
  await addSubjects(['ann']);
  await insert(WISHES);
  await store.database.write((writing) => eraseAccount(writing, 1n, []));
  const kept = [];
  for (const table of Object.keys(WISHES)) if (await sql.hasRows(table)) kept.push(table);
  expect(kept).toEqual(['name_keys', 'twins']);
});
