/** An answer says so if a site clamps or drops the values of a column on which it depends. */
import { afterAll, expect, test } from 'vitest';
import { withTableFile } from '@scs/client/tables';
import { fileRecords, isAboutOutsideValues, Trial } from './index.ts';
import { csv, written } from './testing/exports.ts';

const catalogue = withTableFile(
  `table: lab
subject: id
columns:
  level: { type: integer, range: [0, 10] }
  ward: [east, west]
  age: { type: integer, range: [0, 100] }
  email: { identifier: email }`,
  'lab.yaml',
  'CatalogueInvalid',
);
const HEADER = 'id,level,ward,age,email';
const folder = written({
  'general.csv': csv(HEADER, 300, (i) => [i, i % 11, 'east', i % 90, `p${i}@example.net`]),
  'renal.csv': csv(HEADER, 300, (i) => [i, i % 30, i % 2 ? 'west' : 'annex', i % 90, `p${i}@example.net`]),
});
const settings = { clampOutside: ['level'], dropOutside: ['ward'] };
const records = await fileRecords({ data: folder.data, catalogue, mappings: [{ file: 'renal.csv', settings }] });
afterAll(() => {
  records[Symbol.dispose]();
  folder[Symbol.dispose]();
});
const trial = new Trial(records);

test('a mean of clamped values names the site and the range', async () => {
  const { warnings } = await trial.ask({ text: 'SELECT avg(level) FROM lab', name: 'The statement' });
  expect(warnings.filter(isAboutOutsideValues)).toMatchObject([
    {
      text: expect.stringContaining(
        'in renal/main, values of level outside 0 to 10 count as the nearer end',
      ) as unknown,
    },
  ]);
});

test.each<[string, string[]]>([
  ['SELECT avg(age) FROM lab', []],
  ['SELECT avg(age) FROM (SELECT * FROM lab) t', []],
  ['SELECT count(*) FROM lab WHERE level BETWEEN 3 AND 7 OR level IS NULL', []],
  ['SELECT count(*) FROM lab WHERE 10 <= level', []],
  ["SELECT avg(level) FROM lab(vaults => 'general/main')", []],
  ['SELECT count(*) FROM lab WHERE level = 10', ['values-clamped']],
  ['SELECT level, count(*) FROM lab GROUP BY 1', ['values-clamped']],
  ['SELECT avg(top) FROM (SELECT subject, max(level) AS top FROM lab GROUP BY 1) t', ['values-clamped']],
  ['SELECT count(*) FROM lab a JOIN lab b USING (subject) WHERE b.level > a.age', ['values-clamped']],
  [
    "SELECT sum(b.level) FROM lab(vaults => 'general/main') a JOIN lab(vaults => 'renal/main') b USING (email)",
    ['values-clamped'],
  ],
  ["SELECT count(*) FROM lab WHERE ward = 'west'", ['values-dropped']],
])('%s warns of %j', async (text, codes) => {
  const { warnings } = await trial.quote({ text, name: 'The statement' });
  expect(warnings.filter(isAboutOutsideValues).map(({ code }) => code)).toEqual(codes);
});
