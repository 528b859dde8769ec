/** A many-to-many join, from the files to the answer. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { answerOf } from '@scs/client/internal/sql/output/json.ts';
import { withTableFile } from '@scs/client/tables';
import { fileRecords } from './local-data/file-records.ts';
import { privateFolder } from './index.ts';
import { Trial } from './trial.ts';

type Days = readonly (readonly number[])[];
const upTo = (count: number): number[] => Array.from({ length: count }, (_, i) => i);

/** `visits` and `doses` have each person's days. Without `tables`, they are inferred. */
const answered = async (text: string, visits: Days, doses: Days, tables?: string) => {
  using folder = privateFolder();
  const site = join(folder.path, 'site');
  mkdirSync(site);
  for (const [name, people] of Object.entries({ visit: visits, dose: doses })) {
    const rows = people.flatMap((days, person) => days.map((day) => `${person},${day}\n`));
    writeFileSync(join(site, `${name}.csv`), `subject,day\n${rows.join('')}`);
  }
  const catalogue = tables && withTableFile(tables, 'tables.yaml', 'CatalogueInvalid');
  using records = await fileRecords({ data: [site], ...(catalogue && { catalogue }) });
  const answer = await new Trial(records).ask({ text, name: 'test' }, { budget: 90, noise: false });
  return answerOf(answer, new Date()).statements[0]!;
};

test('an early dose among a hundred is found within a week of a visit', { timeout: 60_000 }, async () => {
  const { rows, clipped } = await answered(
    `SELECT count(DISTINCT v.subject) AS people
       FROM visit v JOIN dose d ON d.subject = v.subject AND d.day BETWEEN v.day AND v.day + 7`,
    upTo(600).map(() => [5, 15]),
    upTo(600).map(() => upTo(100)),
  );
  expect(rows).toMatchObject([{ people: { value: 600, truth: 600 } }]);
  expect(clipped?.value).toBe(0);
});

test('a person who loses pairs is counted, although conditions leave few rows', { timeout: 60_000 }, async () => {
  // 4,096 visits leave room for 32 doses each.
  const usual = upTo(500).map(() => [0]);
  const { rows, clipped } = await answered(
    'SELECT count(DISTINCT subject) AS people FROM (SELECT subject, day AS seen FROM visit WHERE day = 0) v JOIN dose USING (subject) WHERE day + seen BETWEEN 0 AND 0',
    [upTo(4096), upTo(4097), upTo(4097), ...usual],
    [upTo(32), upTo(32), upTo(31), ...usual],
    'table: visit\ncolumns: { day: integer }\n---\ntable: dose\njoins: [visit]\ncolumns: { day: integer }',
  );
  expect(rows).toMatchObject([{ people: { value: 502, truth: 503 } }]);
  expect(clipped?.value).toBe(1);
});
