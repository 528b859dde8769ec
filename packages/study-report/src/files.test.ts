import { parseHTML } from 'linkedom';
import { assert, beforeAll, describe, expect, test } from 'vitest';
import { noteOf } from '@scs/protocol/core';
import { notesOn } from '@scs/client/fit';
import { studyJson, type BaselineTable, type StepResult, type StudyResult } from '@scs/client/study';
import { withWarnings } from './csv.ts';
import { reportFiles } from './files.ts';
import { aStudyResult } from './testing/a-study-result.ts';

type Files = Record<string, string>;
const filesOf = (study: StudyResult): Files =>
  Object.fromEntries(reportFiles(study, new Date(0)).map(({ name, content }) => [name, content]));
const selected = (source: string | undefined, selector: string) => [
  ...parseHTML(source).document.querySelectorAll(selector),
];
const rowsOf = (files: Files, within: string): string[] =>
  selected(files['report.html'], `${within} tr`).map((row) =>
    [...row.children].map((cell) => cell.textContent).join('|'),
  );

const textsIn = (files: Files, selector: string) =>
  selected(files['report.html'], selector).map((part) => part.textContent);

let study: StudyResult;
let files: Files;
let rehearsed: Files;
beforeAll(async () => {
  study = await aStudyResult('M', false);
  files = filesOf(study);
  rehearsed = filesOf(await aStudyResult('M', true));
});

test('each step has its CSV and each figure its SVG, with the same bytes every time', () => {
  expect(Object.keys(files).join(' ')).toBe(
    'report.html flow.csv flow.svg baseline.csv crude.csv crude.svg curves.csv curves.svg adjusted.csv adjusted.svg wards.csv wards.svg',
  );
  expect(filesOf(study)).toEqual(files);
});

test('a baseline table rounds margins up, and shows what is missing, suppressed or unbounded', () => {
  expect(rowsOf(files, '#step-baseline')).toEqual([
    'Characteristic|F|M|SMD',
    'People, n|1,000 ±12|1,000 ±12|',
    'Age, years, median (IQR)|64.0 (51.0 to 75.0)|64.0 (51.0 to 75.0)|−0.12 ±0.05',
    '95 % interval of the median|63.0 to 66.1|63.0 to 66.1|',
    'Constructor, n (%)|||−0.12 ±0.05',
    'M|452 (45.2) ±2.1|too few|',
    'Missing, n (%)|100 (10.0) ±2.1|150 (15.0) ±2.1|',
    'M, mean (SD)|too few|1.10 (0.30) (mostly noise)|−0.12 ±0.05',
  ]);
  expect(files['report.html']).toContain('at most about 29 for “Age”.');
  expect(files['baseline.csv']).toContain('\nconstructor,M,M,people,,,,\n');
});

test('the report begins with a sentence and a chart for each effect, and has a warning once', () => {
  expect(textsIn(files, 'h2')).toEqual(['Findings', 'Results', 'Methods', 'Appendix']);
  expect(textsIn(files, 'article p')).toEqual([
    'The share with “Died” was lower for M than for F: 24.0\u00A0% against 30.0\u00A0%, difference −6.0 (−10.3 to −1.7) percentage points.',
    expect.stringMatching(
      /^Inconclusive\. The hazard of “Died” may be higher or lower for M than for F .* (0\.9|1\.0)/,
    ),
    'Only people with M.',
    expect.stringMatching(/higher with each further unit of “Age, years”: odds ratio 1\.0[567]/),
    'Adjusted for “Sex” and “M”.',
  ]);
  expect(textsIn(files, 'article svg:first-child')).toHaveLength(3);
  expect([textsIn(files, 'li'), textsIn(files, '#finding-adjusted li')].flat()).toEqual([
    'M did not answer.',
    'M did not answer.',
  ]);
});

test('a mark of bias stands beside its number in the sentence, the chart, the table and the CSV', () => {
  const step = study.steps.find(({ name }) => name === 'adjusted');
  assert(step?.kind === 'fit');
  const { statistics } = step.answer;
  const coefficients = statistics.coefficients.with(1, { ...statistics.coefficients[1]!, noiseOnly: true });
  const written = filesOf({
    ...study,
    steps: [{ ...step, answer: { ...step.answer, statistics: { ...statistics, coefficients } } }],
  });
  for (const selector of ['article p', 'article svg:first-child', 'article svg + svg', 'td'])
    expect(textsIn(written, selector).filter((text) => text.includes('may be biased'))).toHaveLength(1);
  expect(written['adjusted.csv']!.match(/^.*noise_only,1/gm)).toEqual(['age,,,noise_only,1']);
});

test('an interaction does not pass for the effect of the exposure', () => {
  const step = study.steps.find(({ name }) => name === 'adjusted');
  assert(step?.kind === 'fit');
  const columns = step.answer.fit.columns!.map((one) => (one.name === 'sex' ? { ...one, interacts: ['age'] } : one));
  const fit = { ...step.answer.fit, columns };
  const { coefficients } = step.answer.statistics;
  const product = { ...coefficients[1]!, term: 'age:sex[M]' };
  const statistics = { ...step.answer.statistics, coefficients: [...coefficients, product] };
  const answer = { ...step.answer, fit, statistics, notes: notesOn(fit, statistics) };
  const written = filesOf({ ...study, steps: [{ ...step, answer }] });
  expect(textsIn(written, 'article p')[0]).toContain('for M than for F (Age, years): ratio of odds ratios');
  expect(written['adjusted.svg']).toContain('interacts');
});

test('an outcome that a formula spells with capitals keeps its label', () => {
  const step = study.steps.find(({ name }) => name === 'adjusted');
  assert(step?.kind === 'fit');
  const answer = { ...step.answer, fit: { ...step.answer.fit, label: 'Died' } };
  const written = filesOf({ ...study, labels: { died: 'Death' }, steps: [{ ...step, answer }] });
  expect(written['report.html']).toContain('regression of “Death”');
});

test("a statement's figure has the notes on its numbers", () => {
  const step = study.steps.find(({ name }) => name === 'wards');
  assert(step?.kind === 'sql');
  const answer = {
    ...step.answer,
    tables: step.answer.tables.map((table) => ({ ...table, notes: [noteOf('clipping-uncorrected', 'Biased.')] })),
  };
  expect(filesOf({ ...study, steps: [{ ...step, answer }] })['wards.svg']).toContain('Biased.');
});

test('the methods use labels, and name a site by its owner where that is clear', () => {
  const steps = study.steps.map((step) =>
    step.kind === 'comparison' ? { ...step, answer: { ...step.answer, time: 'days' } } : step,
  );
  const labels = { died: 'Death', days: 'Follow-up' };
  const page = filesOf({ ...study, steps, labels, vaults: ['alder/main', 'birch/east', 'birch/west'] })['report.html'];
  expect(page).toContain('3 sites (alder, birch/east and birch/west)');
  expect(page).toContain('with values of “Sex”, “Death” and “Follow-up”.');
  expect(page).toContain('a logistic regression of “Death” on “Age”, “Sex” and “Creatinine”');
});

test('curves come with their censored people, and a hazard ratio for each half of the time', () => {
  expect(rowsOf(files, '#step-curves').join('\n')).toMatch(
    /^Censored before time 1,000\|\d\d? ±[^]*^First half\|\|until 500: [^]*^Second half\|\|after 500: /m,
  );
});

test('a subgroup is named in the methods, and below its figure, but in no title', () => {
  expect(files['report.html']).toContain('An analysis “curves M” was limited to the people with “M”.');
  expect(selected(files['report.html'], '#step-curves h3')[0]!.textContent).toBe('curves M');
  expect(files['curves.svg']).toContain('Only people with M.');
});

test('groups of 0 and 1 name their column, and a mean height keeps a decimal', () => {
  const step = study.steps.find((one) => one.kind === 'baseline');
  assert(step?.kind === 'baseline');
  const height = { mean: { value: 168.36, low: 167.9, high: 168.82 }, deviation: { value: 9.9, low: 9, high: 11 } };
  const answer: BaselineTable = {
    ...step.answer,
    groups: step.answer.groups.map((group, i) => ({ ...group, value: String(i) })),
    variables: [
      { name: 'height', unit: 'cm', kind: 'mean', hasMissing: false, differences: [], groups: [height, null] },
    ],
  };
  expect(rowsOf(filesOf({ ...study, steps: [{ ...step, answer }] }), '#step-baseline')).toEqual([
    'Characteristic|Sex: 0|Sex: 1',
    'People, n|1,000 ±12|1,000 ±12',
    'Height, cm, mean (SD)|168.4 (9.9) ±0.5|too few',
  ]);
});

test('the flow chart counts each criterion in order', () => {
  expect(
    selected(files['report.html'], '#step-flow svg:first-child text')
      .map((text) => text.textContent)
      .join('|'),
  ).toBe(
    "Assessed for eligibility|n = 2,500 ±31|Excluded: not “M”|n = 490 ±20|M|n = 2,010 ±25|Excluded: not “Adults”|too few to show|Adults|(the study's cohort)|n = 2,000 ±20",
  );
});

test("a curve's band never runs on to the next curve", () => {
  const bands = selected(files['curves.svg'], '[fill-opacity="0.2"] path');
  const [first, second] = bands.map((band) => band.getAttribute('d')!.split('L').length);
  expect([bands.length, first]).toEqual([2, second]);
});

test('the numbers at risk are those at the start of each step', () => {
  const [, value, low, high] = /^time,400,F,at_risk,(\d+),(\d+),(\d+)/m.exec(files['curves.csv']!)!.map(Number);
  expect([low! <= 700, high! >= 700, high! - low! < 60]).toEqual([true, true, true]);
  expect(files['curves.svg']).toContain(`>${value}<`);
});

test('the total privacy loss names failed and replaced runs', () => {
  expect(files['report.html']).toContain(
    'at most ε = 3.52, δ = 10⁻⁶ for a person in all 3 Vaults. This includes 1 failed run and 1 replaced run',
  );
  expect(rowsOf(files, 'main > figure').slice(-2)).toEqual([
    'A replaced run of crude|5.0|0.010000|replaced',
    'Total|40.0|0.080000|',
  ]);
});

test("a step's warning is in each of its files", () => {
  const warned = Object.keys(files).filter((name) => files[name]!.includes('M did not answer.'));
  expect(warned).toEqual(['report.html', 'adjusted.csv', 'adjusted.svg']);
});

test('a fit that stopped has its warning, and no estimate', () => {
  const statistics = { trusted: false, problems: [], people: null, incomplete: null, coefficients: [], curves: [] };
  const steps = study.steps
    .filter((step) => step.kind === 'fit')
    .map((step): StepResult => ({
      ...step,
      warnings: [noteOf('fit-suppressed', 'Too few.')],
      answer: { ...step.answer, statistics },
    }));
  expect(textsIn(filesOf({ ...study, steps }), 'article > p, li, section > p')).toEqual([
    'This step gave no result that can be trusted.',
    'Too few people have a value in every column. Loosen the conditions.',
    ...steps.map(() => 'This step gave no estimates.'),
  ]);
});

describe('a rehearsal', () => {
  test('is marked in every file, caption and row, and claims no privacy', () => {
    const parts = [
      ...Object.entries(rehearsed).flatMap(([name, text]) =>
        name.endsWith('.csv') ? text.trim().split('\n').slice(1) : text,
      ),
      ...selected(rehearsed['report.html'], 'title, figcaption').map((part) => part.textContent),
    ];
    expect(parts.filter((part) => !part.includes('Rehearsal: not private'))).toEqual([]);
    expect(rehearsed['report.html']).not.toContain('are differentially private');
    expect(Object.values(files).join()).not.toMatch(/rehearsal|without noise/i);
  });

  test.each([
    [-0.01, 'Without noise: '],
    [0.01, 'Without noise it is inconclusive: '],
  ])('whose interval without noise ends at %d says "%s"', (high, text) => {
    const step = study.steps.find((one) => one.kind === 'comparison')!;
    const contrasts = [{ ...step.answer.contrasts[0]!, difference: { value: -0.05, low: -0.1, high } }];
    const steps = [{ ...step, truth: { ...step.answer, contrasts } }];
    expect(filesOf({ ...study, rehearsal: {}, steps })['report.html']).toContain(text);
  });

  test('is marked in a CSV without rows', () => {
    expect(withWarnings('a,"b,c"', ['Marked.'])).toBe('a,"b,c",study_warnings\n,,Marked.\n');
  });

  test('has the truth beside its numbers', () => {
    expect(rowsOf(rehearsed, '#step-baseline')[2]).toContain('|64.0 (51.0 to 75.0) 65.0 (51.0 to 75.0)|');
    expect(rehearsed['baseline.csv']).toContain('\nage,,F,median,64,63,66.01,65,');
    expect([rehearsed, files].map((one) => selected(one['curves.svg'], 'circle').length)).toEqual([22, 0]);
    expect(rehearsed['flow.svg']).toContain('2,517 without noise');
  });
});

test.each(['</title><img id=x>', '" id="x', '&lt; & <!--', '=1+1', '@a,=1\n=2', '-1",+2'])(
  "users' text stays text: %j",
  async (text) => {
    const written = filesOf(await aStudyResult(text, false));
    expect(selected(written['report.html'], 'h1, pre').map((part) => part.textContent)).toEqual([text, text, text]);
    const { csv = [], marked = [] } = Object.groupBy(Object.keys(written), (name) =>
      name.endsWith('.csv') ? 'csv' : 'marked',
    );
    expect(marked.filter((name) => selected(written[name], '#x').length > 0)).toEqual([]);
    const fields = csv.flatMap((name) => written[name]!.match(/(?:"[^"]*")+|[^,\n]+/g) ?? []);
    expect(
      fields.filter((field) => /^"?[=+@-]/.test(field) && field !== '-Inf' && Number.isNaN(Number(field))),
    ).toEqual([]);
  },
);

test('every file, and the JSON outside of allNotes, has notes as sentences', () => {
  const { allNotes, ...released } = JSON.parse(studyJson(study, new Date(0)));
  expect(allNotes).toContainEqual(expect.objectContaining({ code: 'incomplete-result', step: 'adjusted' }));
  const json = JSON.stringify(released);
  expect(json).toContain('did not answer.');
  for (const text of [json, ...Object.values(files), ...Object.values(rehearsed)])
    expect(text).not.toMatch(/"severity"|\[object /);
});
