import { cpSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { budgetSentence } from './budgets.ts';
import { headlineRow, MANUAL_PAGE, RELEASE, RESULTS_PAGE, withFigures } from './page.ts';
import { manual, printOnly, record, recordUntimed } from './record.ts';
import { blockOf, type BenchReport } from './report.ts';

const pagesIn = (folder: string): string[] =>
  [MANUAL_PAGE, RESULTS_PAGE].map((page) => readFileSync(join(folder, page), 'utf8'));
const sqlWait = async (): Promise<BenchReport> => ({
  name: 'sql-wait',
  work: ['One question.'],
  tables: [
    {
      head: ['wait', 'at rest', 'times the Task', 'after a change'],
      rows: [['from Enter to the answer', '1.01 s', '2 x', '1.23 s']],
    },
  ],
});
/** A copy of the pages, on a machine whose load takes these values and stays at the last. */
const aRecorder = (...shares: number[]) => {
  const folder = mkdtempSync(join(tmpdir(), 'scs-bench-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const page of [MANUAL_PAGE, RESULTS_PAGE]) cpSync(join(manual.folder, page), join(folder, page));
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
  const [page, results] = pagesIn(recorder.folder);
  expect(page).toMatch(/answer \| 1\.01 s \| 1\.23 s \|\n\n`node \S+ sql-wait` on \d+ cores [^*]+GiB\.\n<!--/);
  expect(blockOf(results!, 'sql-wait')).toMatch(/Other\s+work\s+used\s+5\s+%.*1\.23 s/s);
});

test('figures can be printed under load, and then say so', async () => {
  const recorder = aRecorder(0.9);
  await printOnly(sqlWait, recorder);
  expect(recorder.printed.join('\n')).toMatch(/Other work used 90 %.*1\.23 s/s);
  expect(pagesIn(recorder.folder)).toEqual(pagesIn(manual.folder));
});

test('figures that are no times are written under load, and name no hardware', async () => {
  const recorder = aRecorder(0.9);
  await recordUntimed(sqlWait, recorder);
  expect(pagesIn(recorder.folder)[0]).toContain('1.23 s |\n\n`node tools/bench/main.ts sql-wait` on any machine.\n');
});

test('the manual has the recorded figures, each with its machine and release', () => {
  const [page, results] = pagesIn(manual.folder);
  expect(page, 'Run: node tools/bench/page.ts').toBe(withFigures(page!, results!));
  expect(page).not.toMatch(/\| not measured|unknown\s+machine|release\s+unknown/);
});

test('every table with figures is generated, and each of accuracy names its policy or its budget', () => {
  const [page] = pagesIn(manual.folder);
  const written = page!.replaceAll(/<!-- (table: .+|headlines) -->[^]*?<!-- end -->/g, '');
  expect(written.match(/^\|.*\d.*/gm)).toBeNull();
  const accuracy = page!.slice(page!.indexOf('## Accuracy'), page!.indexOf('## Speed of questions'));
  const names = Array.from(accuracy.matchAll(/<!-- table: (\S+) /g), ([, name]) => name!);
  // The reader of receipts spends no budget.
  expect(names.filter((name) => !budgetSentence(name))).toEqual(['receipts']);
  expect(budgetSentence('sql-accuracy')).toContain("rho 0.00116 to 0.125, or 0.10 to 11 times a quarter's");
});

const shown = (recorded: string, marker = 'a'): string =>
  withFigures(
    `<!-- table: ${marker} -->\n| 100 records | time |\n<!-- end -->`,
    `<!-- figures: a -->\n${recorded}\n<!-- end: a -->`,
  ).replaceAll('\n', ' ');

test('only the figures of an older release are marked', () => {
  expect(shown('**Release 4, under load.**')).toContain('under load. **Last measured with release 4.**');
  expect(shown(`**Release ${RELEASE}.**`)).not.toContain('Last measured');
});

test('a table that names a size takes no figures of another size', () => {
  const rest = '| time |\n| --- | --- |\n| import | 3 s |';
  expect(shown(`| 100 records (in 5 MiB) ${rest}`)).toContain('| import | 3 s |');
  expect(shown(`| 1,100 records ${rest}`)).toContain('| not measured |');
});

test("a marker's pattern chooses the rows, and stays", () => {
  const recorded = '| 100 records | time |\n| --- | --- |\n| import | 3 s |\n| erase | 1 s |';
  expect(shown(recorded, 'a /^erase/')).toContain(
    '<!-- table: a /^erase/ --> | 100 records | time | | --- | ---: | | erase |',
  );
  expect(shown(recorded, 'a /renamed/')).toContain('| not measured |');
});

test.each([
  [{ row: 'small', column: 'own' }, '90'],
  [{ column: 'own' }, '1,200'],
  [{ row: 'renamed', column: 'own' }, 'not measured'],
  [{ row: 'small', column: 'renamed' }, 'not measured'],
])('a headline shows %j as %s', (own, figure) => {
  const table = '| 100 records | own | other |\n| --- | --- | --- |\n| large | 1,200 | 7 |\n| small | 90 | 3 |';
  const otherSize = '| 10 records | own | other |\n| --- | --- | --- |\n| small | 1 | 1 |';
  const results = `<!-- figures: a -->\n**Release 4.**\n\n${otherSize}\n\n${table}\n<!-- end: a -->`;
  const peer = { name: 'DuckDB', row: 'small', column: 'other' };
  const row = headlineRow(results, {
    title: 'Time',
    section: 'time',
    benchmark: 'a',
    size: '100 records',
    worstBy: 'other',
    own,
    peer,
  });
  expect(row).toEqual(['[Time](#time)', figure, '3', 'DuckDB', '4']);
});
