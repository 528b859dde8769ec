/** The output of `--consents --check` (docs/reference/consents.md, "Checking an export"). */
import { mkdtempDisposable, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { ConsentMapping } from '@scs/protocol/resources';
import { checkConsentFile } from './consent-check.ts';
import { importNote, type ImportNote } from './import-note.ts';

const COLUMNS = { id: '7', Consent: 'granted', Time: '2026-02-05T10:00:00Z' };
const MAPPING = ConsentMapping.parse({
  subject: 'id',
  usages: [{ usage: 'marketing' }],
  state: 'Consent',
  time: ['Time'],
});
const SUMMARY = ['', '0 of 0 decisions map. Nothing was stored.'];

/** Returns the lines of a check of one row, whose trial has only these notes. */
const check = async (row: Record<string, string>, mapping?: ConsentMapping, notes: ImportNote[] = []) => {
  const lines: string[] = [];
  await using folder = await mkdtempDisposable(join(tmpdir(), 'scs-consents-'));
  const path = join(folder.path, 'consents.csv');
  await writeFile(path, `${Object.keys(row).join()}\n${Object.values(row).join()}\n`);
  await checkConsentFile(
    {
      path,
      name: 'consents.csv',
      format: 'csv',
      mapping,
      subject: 'id',
      sampleParquet: () => Promise.reject(new Error('The file is CSV.')),
      values: () => Promise.resolve(Object.entries(row).map(([name, value]) => ({ name, values: [value] }))),
      attempt: () => Promise.resolve({ counts: [], first: [], losses: [], notes }),
    },
    (line) => lines.push(line),
  );
  return lines;
};

test('without a mapping, the check proposes one for a source and for a command', async () => {
  expect(await check(COLUMNS)).toEqual([
    expect.stringContaining('CSV'),
    'Columns: id, Consent, Time',
    '',
    'Proposed for spec.sources:',
    '  - format: csv',
    '    path: consents/ # a folder, in which each export has a name of its own',
    '    consents:',
    '      subject: id',
    '      usages: [{ usage: marketing }]',
    '      state: Consent',
    '      granted: [granted]',
    '      revoked: [revoked]',
    '      ignored: []',
    '      time: [Time]',
    '',
    'The same for vault import --consents:',
    `  --mapping '{"subject":"id","usages":[{"usage":"marketing"}],"state":"Consent","granted":["granted"],"revoked":["revoked"],"ignored":[],"time":["Time"]}'`,
    '',
    'For you to decide:',
    expect.stringContaining('Is marketing the usage'),
    ...SUMMARY,
  ]);
});

test('C4: with a mapping, the check names the unused columns, and asks about those that object', async () => {
  expect(await check(COLUMNS, MAPPING)).toEqual(SUMMARY);
  expect(await check({ ...COLUMNS, City: 'Rome', Tags: 'unsubscribed' }, MAPPING)).toEqual([
    '',
    'For you to decide:',
    '  Does Tags hold objections? Then add { column: Tags, is: [unsubscribed] } to objections.',
    '',
    'Columns that are not used:',
    '  City, Tags',
    ...SUMMARY,
  ]);
});

test('C4: the check refuses a file whose ids were cut, as an import would', async () => {
  const notes = [importNote('ids-cut', { column: 'id' })`the ids are cut`];
  await expect(check(COLUMNS, MAPPING, notes)).rejects.toMatchObject({ code: 'FileInDoubt' });
});
