import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { symphony } from '../../testing/cli.ts';

const folder = mkdtempSync(join(tmpdir(), 'scs-table-new-'));
afterAll(() => rmSync(folder, { recursive: true }));
const file = join(folder, 'north.csv');
const rows = Array.from({ length: 60 }, (_, i) => `${i};Xena ${i};${i < 9 ? 'gout' : 'flu'};${20 + i},5`);
writeFileSync(file, ['Nr;Full name;Diagnosis;Weight (kg)', ...rows].join('\n'));
const claims = join(folder, 'claims.csv');
writeFileSync(
  claims,
  ['id,insured,diagnosis', ...rows.map((_, i) => `${i},${i < 12 ? '7,gout' : `${i},flu`}`)].join('\n'),
);
const tableNew = (...args: string[]) => symphony(['table', 'new', ...args]);

test('it prints the description, and says what becomes public and what does not', async () => {
  const { out, err, code } = await tableNew('study.patient', '--from', file, '--subject', 'nr');
  expect(code).toBe(0);
  expect(out.trimEnd().split('\n')).toEqual([
    'table: study.patient',
    'rows: one-per-subject',
    'subject: nr',
    'columns:',
    '  diagnosis: { type: text, common: [flu] }',
    '  weight_kg: { type: decimal, places: 1, range: [20, 80] }',
  ]);
  expect(err).toContain('Column Full name is left out: it seems to hold names.');
  expect(err).toContain('so do these:\n  diagnosis: flu\n  weight_kg: from 20 to 80\nAt least 10 people have each');
  expect(err).toContain('{"attribute":"weight_kg","column":"Weight (kg)","decimal":"comma"}');
  expect(out + err).not.toMatch(/gout|Xena/);
});

test('--min-people decides what is listed', async () => {
  const { out, err } = await tableNew('patient', '--from', file, '--subject', 'nr', '--min-people', '9');
  expect(err).toContain('so do these:\n  diagnosis: flu, gout\n');
  expect(out).toContain('diagnosis: [flu, gout]');
});

test("several sites' files give lists and ranges that suit each", async () => {
  const sites = [
    { path: join(folder, 'general.csv'), people: 80, diagnoses: ['asthma', 'diabetes'], most: 2 },
    { path: join(folder, 'renal.csv'), people: 40, diagnoses: ['Diabetes', 'kidney disease'], most: 9 },
  ];
  for (const { path, people, diagnoses, most } of sites) {
    const lines = Array.from(
      { length: people },
      (_, i) => `${i},${diagnoses[i % 2]},${(1 + (i / people) * (most - 1)).toFixed(2)}`,
    );
    writeFileSync(path, ['patient_id,diagnosis,creatinine', ...lines].join('\n'));
  }
  const { out } = await tableNew('patient', '--from', ...sites.map(({ path }) => path));
  expect(out).toContain('diagnosis: [asthma, diabetes, kidney disease]');
  expect(out).toContain('range: [0, 10]');

  const catalogue = join(folder, 'patient.yaml');
  writeFileSync(catalogue, out);
  for (const { path } of sites)
    expect((await symphony(['table', 'check', path, '--catalogue', catalogue])).code).toBe(0);
});

test.each([
  [['Study.My Patients', '--from', file], 'Write study.my_patients.'],
  [['patient'], '--from FILE'],
  [['patient', '--from', file, '--min-people', '1'], 'from 2 on'],
  [['patient', '--from', file], '--subject COLUMN'],
  [['claim', '--from', claims], 'add --subject id'],
  [['patient', '--from', join(folder, 'south.csv')], 'south.csv'],
])('a wrong call says what to do, case %#', async (args, advice) => {
  const { out, err } = await tableNew(...args);
  expect(out).toBe('');
  expect(err).toContain(advice);
});
