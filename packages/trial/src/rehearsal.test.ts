import { afterAll, expect, test } from 'vitest';
import { noteOf } from '@scs/protocol/core';
import { readStudy } from '@scs/client/study';
import { fileRecords, Rehearsal, studyPolicy } from './index.ts';
import { csv, written } from './testing/exports.ts';
import { catalogueOf } from './testing/tables.ts';

/** Four in five of the treated are cured, and one in five of the others. */
const folder = written({
  'north/person.csv': csv('subject,treated,cured', 4000, (i) => [i, i % 2 === 0, (i % 2 === 0) === i % 5 > 0]),
});
const catalogue = catalogueOf('table: person\nrows: one-per-subject\ncolumns: { treated: boolean, cured: boolean }');
const records = await fileRecords({ data: folder.data, catalogue });
afterAll(() => {
  records[Symbol.dispose]();
  folder.remove();
});
const rehearsal = new Rehearsal(records, studyPolicy());
const fileNotes = [
  noteOf('person-guessed', 'Guessed.'),
  noteOf('match-rates', 'Rated.'),
  noteOf('low-match-rate', 'Low.'),
];
const KEPT = { runs: 2, effects: [{ step: 'one', conclusion: 'higher', kept: 2, failed: 0 }], allKept: 2 };

test.each([
  ['kind: flow', { kind: 'flow', truth: expect.anything() }, undefined, [0]],
  ['kind: baseline, by: treated, variables: [cured]', { kind: 'baseline', truth: { variables: [{}] } }, undefined, [0]],
  [
    'kind: sql, sql: SELECT count(*) FROM cohort',
    { answer: { warnings: [], tables: [{ result: { rows: [[{ trial: { truth: 4000 } }]] } }] } },
    undefined,
    [0],
  ],
  [
    'kind: comparison, by: treated, outcome: cured',
    { truth: { contrasts: [{ difference: { value: expect.closeTo(0.6) } }] } },
    KEPT,
    [0],
  ],
  ['kind: linear, formula: cured ~ treated', { kind: 'fit', answer: { warnings: [] } }, KEPT, [0, 1, 2]],
])('a step of %s', async (step, result, repeats, runs) => {
  const text = `name: cure
title: A cure
purpose: Does the treatment cure people?
budget: 10%
cohort: { sql: SELECT * FROM person }
steps: { one: { ${step} } }`;
  const progress: number[] = [];
  const quote = await rehearsal.quote(readStudy(text, 'study.yaml'));
  const study = await rehearsal.run(quote, {
    seed: 1,
    runs: 2,
    fileNotes,
    onProgress: (_, run) => void progress.push(run),
  });
  expect(study).toMatchObject({
    steps: [result],
    rehearsal: { repeats },
    warnings: [{ code: 'study-rehearsal' }, { code: 'low-match-rate' }],
  });
  expect(progress).toEqual(runs);
});
