import { expect, test } from 'vitest';
import { noteOf } from '@scs/protocol/core';
import type { StudyResult } from '@scs/client/study';
import { estimate, FLOW, LOGISTIC, SURVIVAL } from '@scs/client/testing/made-up-answers.ts';
import { reportPage } from './page.ts';
import { REHEARSAL_MARK, type ReportedStep, type Row, type Table } from './section.ts';
import { elementsIn } from './testing/elements.ts';

const spent = { rho: 0.01, percent: 5, privacyLoss: { epsilon: '2', delta: 0 }, runs: [] };
const STUDY = {
  title: 'T',
  purpose: 'One\nline.\n  \nTwo.\n\nThree.',
  usage: 'analytics',
  cohort: { criteria: {} },
  vaults: ['a/b'],
  warnings: [],
  steps: [],
  spent,
  definitions: [['Cohort', 'SQL']],
  file: { text: 'YAML', digest: 'ab' },
};
const aStep = (more: Partial<ReportedStep> = {}, step: object = {}) =>
  ({
    step: { kind: 'sql', name: 'a', title: 'A', ...step },
    exhibits: [],
    methods: [],
    warnings: [],
    csv: '',
    ...more,
  }) as ReportedStep;
const pageOf = (steps: ReportedStep[], change: object = {}) =>
  reportPage({ ...STUDY, ...change } as unknown as StudyResult, steps, new Date(0));
const aTable = (...rows: Row[]): Table => ({
  caption: 'C',
  headings: ['H', 'n', '95 % CI'],
  rows,
  notes: ['A.', 'B.'],
});
const aRow = (text = '1'): Row => ({ label: 'r', cells: [{ text, margin: '±2' }] });

test('a page has its date, its purpose in paragraphs, its facts and its sources, and may load nothing', () => {
  const steps = [{ kind: 'sql' }, { kind: 'flow', answer: FLOW }].map((step) => ({
    ...step,
    title: 'A',
    spent,
    tasks: [],
  }));
  const page = pageOf([aStep()], { steps });
  expect(elementsIn(page, 'title, header p, h2, dl div, pre, ul')).toEqual([
    'T',
    'Study report, 1 January 1970',
    'One\nline.',
    'Two.',
    'Three.',
    'Results',
    'Methods',
    'Sites1',
    'People in the cohort2,000 ±20',
    'Total privacy lossε = 2, δ = 0',
    'Appendix',
    'SQL',
    'YAML',
  ]);
  expect(elementsIn(page, 'tr')).toEqual([
    'StepBudget, %ρ at each site',
    'A5.00.010000',
    'A5.00.010000',
    'Total5.00.010000',
  ]);
  expect(elementsIn(page, '[http-equiv]', 'content')[0]).toContain("default-src 'none'");
  expect(page).toContain('symphony verify');
  expect(page).not.toMatch(/\b(true|false|undefined)\b|: ;/);
});

test('a rehearsal has a banner, a mark on each printed page, its repeats, and nothing to verify', () => {
  const page = pageOf([], { rehearsal: { repeats: { runs: 9, effects: [], allKept: 1 } } });
  expect(elementsIn(page, '.banner b, figcaption b')).toEqual([
    `${REHEARSAL_MARK}.`,
    'Conclusions in 9 rehearsals',
    'Privacy budget by step',
  ]);
  expect(page).toContain(`content: '${REHEARSAL_MARK}'`);
  expect(page).not.toContain('symphony verify');
});

test('tables and figures are numbered apart, across the steps', () => {
  const figure = { caption: 'F', svg: { height: 1, content: '' }, notes: [] };
  const page = pageOf([aStep({ exhibits: [aTable(), figure] }), aStep({ lead: 'Lead.', exhibits: [aTable()] })]);
  expect(elementsIn(page, 'section figcaption, section p')).toEqual([
    'Table 1. C',
    'A. B.',
    'Figure 1. F',
    '',
    'Lead.',
    'Table 2. C',
    'A. B.',
  ]);
});

test('a text without a margin ends where the numbers do, and a row without cells is a heading', () => {
  const page = pageOf([
    aStep({
      exhibits: [
        aTable({ label: 'Part', cells: [] }, aRow(), {
          label: 'in',
          isIndented: true,
          cells: [{ text: 'few' }, { text: 'x' }],
        }),
      ],
    }),
  ]);
  expect(
    ['.spaced', '.indented th', '[colspan="3"]', 'section thead'].map((selector) => elementsIn(page, selector)),
  ).toEqual([['n', 'few'], ['in'], ['Part'], ['Hn95\u00A0%\u00A0CI']]);
});

test.each([
  [14, 77, ['', 'roomy', 'spaced']],
  [15, 78, ['long', 'crowded']],
])('%i rows with a number of %i letters have the classes %j', (length, letters, classes) => {
  const page = pageOf([aStep({ exhibits: [aTable(...Array.from({ length }, () => aRow('1'.repeat(letters))))] })]);
  expect(elementsIn(page, 'section figure, section table, .spaced', 'class')).toEqual(classes);
});

test('each warning stands once: with its finding, above all results, or with its table', () => {
  const all = noteOf('incomplete-result', 'All.');
  const some = noteOf('cells-suppressed', 'Some.');
  const ratio = noteOf('no-ratio', 'Ratio.');
  const findings = {
    subject: 'It',
    measure: 'm',
    isRatio: false,
    notes: ['A.', 'B.'],
    items: [{ label: 'M', where: '', estimate: estimate(1, 0, Infinity), truth: undefined }],
  };
  const page = pageOf([
    aStep({ findings, warnings: [all, some, ratio] }),
    aStep({ warnings: [all, some] }),
    aStep({ warnings: [all] }),
  ]);
  expect(
    ['article li, article .notes', 'main > ul', 'section li'].map((selector) => elementsIn(page, selector)),
  ).toEqual([['Some.', 'A. B.'], ['All.'], ['Ratio.', 'Some.']]);
  expect(elementsIn(page, 'section a', 'href')).toEqual(['#finding-a']);
  expect(elementsIn(pageOf([aStep({ warnings: [all] })]), 'section li')).toEqual(['All.']);
});

test('the methods have a paragraph for each topic, and a shared sentence once', () => {
  const steps = [
    { kind: 'baseline' },
    { kind: 'sites' },
    { kind: 'comparison' },
    { kind: 'fit', answer: LOGISTIC },
    { kind: 'fit', answer: SURVIVAL },
    { where: 'x' },
  ].map((step) => aStep({ methods: ['A.', 'B.'] }, step));
  expect(elementsIn(pageOf(steps), 'dl ~ p').slice(0, 8)).toEqual([
    expect.stringMatching(/1 site \(a\).* no further criteria\. The appendix/),
    ...['Descriptive statistics', 'Unadjusted comparisons', 'Regression models', 'Survival', 'Other statistics'].map(
      (topic) => `${topic}. A. B.`,
    ),
    expect.stringMatching(/^Subgroups\. An [^.]*“x”\.$/),
    expect.stringMatching(/^Privacy\. .* ρ = 0\.010000 .* No budget went/),
  ]);
  expect(pageOf([], { vaults: ['a/b', 'c/d'], cohort: { criteria: { Old: '', Ill: '' } } })).toContain(
    'were: Old; Ill. A person at two sites',
  );
});
