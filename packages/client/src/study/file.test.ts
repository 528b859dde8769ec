import { expect, test } from 'vitest';
import { ifSettable, mention, msg } from '@scs/protocol/core';
import { MAX_STUDY_STEPS } from '@scs/protocol/rules';
import { ScsError, UsageError } from '../errors.ts';
import { errorAt, isStudyText, readStudy } from './file.ts';
import { studyJsonSchema } from './schema.ts';

const SPEC = {
  name: 'a',
  title: 'T',
  purpose: 'P',
  budget: '20%',
  cohort: { sql: 'S' },
  steps: { a: { kind: 'flow' } },
};
const specWith = (change: object) => readStudy(JSON.stringify({ ...SPEC, ...change }), 'a.yaml').spec;
const many = (length: number, value: unknown) => Object.fromEntries(Array.from({ length }, (_, i) => [`a${i}`, value]));
const step = (a: object) => ({ steps: { a } });

test.each<[string, (value: never) => object, unknown[], unknown[]]>([
  ['name', (name) => ({ name }), ['a-1', 'a1b', 'a'.repeat(20)], ['1a', 'a-', 'aBc', 'a'.repeat(21)]],
  ['budget', (budget) => ({ budget }), ['100 %', '0.0001%'], ['0%', '1000%', '1.00001%', '5%!', '1.a%']],
  ['title', (title) => ({ title }), ['a'.repeat(200)], [' ', 'a'.repeat(201)]],
  ['purpose', (purpose) => ({ purpose }), ['a'.repeat(4000)], [' ', 'a'.repeat(4001)]],
  [
    'criteria',
    (criteria) => ({ cohort: { sql: 'S', criteria } }),
    [many(16, 'c')],
    [many(17, 'c'), { 18: 'c' }, { a: ' ' }],
  ],
  ['people', (people) => ({ cohort: { sql: 'S', people } }), [1, 900], [0]],
  ['steps', (length) => ({ steps: many(length, { kind: 'flow' }) }), [MAX_STUDY_STEPS], [0, MAX_STUDY_STEPS + 1]],
  ['shares', (budget) => ({ budget: '0.3%', steps: many(3, { kind: 'flow', budget }) }), ['0.1%'], ['0.1001%']],
  ['bins', (bins) => step({ kind: 'sites', bins }), [20, 100], [19, 101]],
  ['variables', (variables) => step({ kind: 'baseline', variables }), [['age', 'b']], [[], ['']]],
  ['until', (until) => step({ kind: 'survival', time: 't', event: 'e', until }), [1, 30], [0]],
  ['kind', (kind) => step({ kind, formula: 'y ~ x' }), ['linear', 'logistic', 'poisson', 'cox'], ['trees']],
])('a study keeps to the limits of its %s', (_, change, allowed, refused) => {
  for (const value of allowed) expect(specWith(change(value as never))).toMatchObject(change(value as never));
  for (const value of refused)
    expect(() => specWith(change(value as never))).toThrow(expect.objectContaining({ code: 'StudyInvalid' }));
});

test('a formula becomes one line, and a reference a text', () => {
  expect(
    specWith({
      steps: { a: { kind: 'cox', formula: ' y ~  \n  x\n+ z\n' }, b: { kind: 'baseline', reference: true } },
    }),
  ).toMatchObject({ usage: 'analytics', steps: { a: { formula: 'y ~ x + z' }, b: { reference: 'true' } } });
  expect(studyJsonSchema()).toMatchObject({
    $schema: expect.stringContaining('draft-07'),
    required: Object.keys(SPEC),
  });
});

test.each([
  [new ScsError('Usage', msg`Set ${mention('by')}, not --until.`), 'Set the field by, not --until.'],
  [
    new ScsError('Usage', msg`It is wide.${ifSettable(msg` Narrow it with ${mention('clip')} now.`)} Or wait.`),
    'It is wide. Or wait.',
  ],
])('in a study, "%s" reads "%s"', (cause, text) =>
  expect(errorAt(readStudy(JSON.stringify(SPEC), 'a'), ['name'], cause).message).toBe(`a, line 1, name: ${text}`),
);

test.each([
  ['name: a\nsteps:', true],
  ['purpose: x', true],
  ['SELECT\nsteps::int', false],
  ['-- steps: 3', false],
])('%j is a study: %s', (text, isStudy) => expect(isStudyText(text)).toBe(isStudy));

test.each([
  ['|', '', 6],
  ['|', 'a b', 6],
  ['  >2-  # why', 'a b c', 8],
  ['|+ ', 'a b c d e', 8],
  ['x > y', 'a b c d', 5],
])('in a block that begins with "%s", an error after "%s" is in line %i', (head, before, line) => {
  const file = readStudy(
    `name: a\ntitle: T\nbudget: 1%\ncohort:\n  sql: ${head}\n    a b c\n\n    d e f\npurpose: P\nsteps: { a: { kind: flow } }`.replaceAll(
      '\n',
      '\r\n',
    ),
    'a.yaml',
  );
  expect(errorAt(file, ['cohort', 'sql'], new UsageError('No.'), before)).toMatchObject({
    code: 'StudyInvalid',
    message: `a.yaml, line ${line}, cohort.sql: No.`,
  });
});
