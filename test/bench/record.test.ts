import { cpSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { manual, printOnly, record, recordUntimed } from './record.ts';
import { blockOf, type BenchReport } from './report.ts';
import { RESULTS_PAGE, SUMMARY_PAGE, summaryOf } from './summary.ts';

const pagesIn = (folder: string): string[] =>
  [SUMMARY_PAGE, RESULTS_PAGE].map((page) => readFileSync(join(folder, page), 'utf8'));
const sqlWait = async (): Promise<BenchReport> => ({
  name: 'sql-wait',
  work: ['One question.'],
  tables: [{ head: ['wait', 'after a change'], rows: [['from Enter to the answer', '1.23 s']] }],
});
/** A copy of the pages, on a machine whose load takes these values and stays at the last. */
const aRecorder = (...shares: number[]) => {
  const folder = mkdtempSync(join(tmpdir(), 'scs-bench-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  cpSync(manual.folder, folder, { recursive: true });
  const printed: string[] = [];
  const probe = async () => (shares.length > 1 ? shares.shift()! : shares[0]!);
  return { folder, probe, printed, print: (text: string) => void printed.push(text) };
};

test.each([
  ['before the run', [0.9]],
  ['after the run', [0.05, 0.9]],
])('no figure is written when the machine is busy %s', async (when, shares) => {
  const recorder = aRecorder(...shares);
  await expect(record(sqlWait, recorder)).rejects.toThrow(`other work uses 90 % of the cores ${when}`);
  expect(pagesIn(recorder.folder)).toEqual(pagesIn(manual.folder));
});

test('once the machine is idle, both pages get the figures', async () => {
  const recorder = aRecorder(0.9, 0.6, 0.05);
  await record(sqlWait, recorder);
  const [summary, results] = pagesIn(recorder.folder);
  expect(summary).toMatch(/\| A count in SQL, from Enter to the answer \| 1\.23 s \|.*\| idle \|/);
  expect(blockOf(results!, 'sql-wait')).toMatch(/Other\s+work\s+used\s+5\s+%.*1\.23 s/s);
});

test('figures can be printed under load, and then say so', async () => {
  const recorder = aRecorder(0.9);
  await printOnly(sqlWait, recorder);
  expect(recorder.printed.join('\n')).toMatch(/Other work used 90 %.*1\.23 s/s);
  expect(pagesIn(recorder.folder)).toEqual(pagesIn(manual.folder));
});

test('figures that are no times are written under load, and are not called idle', async () => {
  const recorder = aRecorder(0.9);
  await recordUntimed(sqlWait, recorder);
  expect(pagesIn(recorder.folder)[0]).toMatch(
    /\| A count in SQL, from Enter to the answer \| 1\.23 s \|.*\| any load \|/,
  );
});

test('the short page has the figures of the full results, and lacks none', () => {
  const [summary, results] = pagesIn(manual.folder);
  expect(blockOf(summary!, 'summary')).toBe(summaryOf(results!));
  expect(summary).not.toContain('not measured');
});

test('a headline that names a size takes no figure of another size', () => {
  const results = pagesIn(manual.folder)[1]!.replace('| 100,000,000 records |', '| 1,000,000 records |');
  expect(summaryOf(results)).toContain('| A question over 100 million records, at rest | not measured |');
});
