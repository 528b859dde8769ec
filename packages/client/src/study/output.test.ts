import { expect, test } from 'vitest';
import { estimate, FLOW, LOGISTIC, RATES, TASK, withBars } from '../testing/made-up-answers.ts';
import { studyJson, studyText } from './output.ts';
import { noteOf } from '@scs/protocol/core';
import type { StudyResult } from './result.ts';

test("a rehearsal prints each step's counts and share, its repeats, and the whole study's loss", () => {
  const spent = { rho: 0.01, percent: 5, privacyLoss: { epsilon: '0.622', delta: 1e-6 } };
  const step = { name: 'flow', title: 'Selection', where: undefined, sql: '', spent, tasks: [], warnings: [] };
  const text = studyText(
    {
      title: 'Deaths',
      warnings: [],
      steps: [{ ...step, kind: 'flow', answer: FLOW, truth: { ...FLOW, assessed: estimate(2517, 2517, 2517) } }],
      rehearsal: {
        repeats: {
          runs: 20,
          effects: [{ step: 'crude', of: 'ratio', conclusion: 'lower', kept: 17, failed: 2 }],
          allKept: 12,
        },
      },
      spent: { rho: 0.04, percent: 20, privacyLoss: { epsilon: '1.31', delta: 1e-6 }, runs: [] },
    },
    new Date(0),
  );
  expect(withBars(text.split('\n'))).toEqual([
    '# Deaths',
    '',
    '## Selection (flow, 5%)',
    'people|95 %|truth',
    'assessed|2,500|2,470 to 2,530|2,517',
    'not met: Adults|490|471 to 509|490',
    'not met: Known sex|too few|too few',
    'included|2,000|1,980 to 2,020|2,000',
    '',
    '## Conclusions in 20 rehearsals',
    'step|effect|without noise|the same in|failed',
    'crude|ratio|lower|17|2',
    'all together|12',
    '',
    expect.stringMatching(/ 20% .* epsilon 1\.31 at delta 10\^-6 for a person\.$/),
  ]);
});

const SPENT = { rho: 0.01, percent: 5, privacyLoss: { epsilon: '1', delta: 1e-6 } };
const warnings = [noteOf('incomplete-result', 'Partial.')];
const resultWith = (step: object, more: object = {}) =>
  ({
    title: 'T',
    file: { digest: 'ab' },
    warnings,
    steps: [{ name: 'a', title: 'A', where: 'age > 5', spent: SPENT, warnings, ...step }],
    spent: { ...SPENT, runs: ['used', 'failed', 'replaced'].map((outcome, task) => ({ task, outcome })) },
    ...more,
  }) as unknown as StudyResult;

test.each([
  ['flow', FLOW, /^ +people +95 %$/, { threshold: 60 }],
  ['fit', { ...LOGISTIC, tasks: [TASK] }, /^Logistic regression/, { kind: 'logistic', label: 'died' }],
  ['comparison', RATES, /\w/, { measure: 'rate' }],
])(
  'a step of the kind %s has its subgroup and its warning first, and no cost of its own',
  (kind, answer, firstLine, json) => {
    const result = resultWith({ kind, answer });
    const text = studyText(result, new Date(0));
    expect(text.split('\n').slice(0, 7)).toEqual([
      '# T',
      'Partial.',
      '',
      '## A (a, 5%)',
      'Only people with age > 5.',
      'Partial.',
      expect.stringMatching(firstLine),
    ]);
    expect(text).toMatch(/has spent 5% .* task\/1 \(failed\), task\/2 \(replaced\)\.$/);
    expect(text).not.toMatch(/task\/(0|deaths)/);
    expect(JSON.parse(studyJson(result, new Date(0)))).toMatchObject({
      digest: 'ab',
      warnings: ['Partial.'],
      steps: [{ warnings: ['Partial.'], answer: json }],
    });
  },
);

test("a rehearsal's figures are YAML to paste", () => {
  const result = resultWith({}, { steps: [], rehearsal: { expect: { died: '7%', 'sex[M]': '9%', 'a b': 1 } } });
  expect(studyText(result, new Date(0))).toContain(
    '\n  expect:\n    died: 7%\n    "sex[M]": 9%\n    "a b": 1\n\nReal use',
  );
});
