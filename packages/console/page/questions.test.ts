import { expect, test } from 'vitest';
import type { TaskRow } from '../src/api.ts';
import { lastPeriod } from './dashboard/periods.ts';
import { questionsOf } from './questions.ts';

const COMMON = { namespace: 'a', version: '1', created: '', about: '', title: '', usage: '', state: '', mine: true };
const row = (name: string, own: Partial<TaskRow> = {}): TaskRow => ({ ...COMMON, name, uid: `uid-${name}`, ...own });

test('a question is listed once, under the Task that answers, with the exact sum of its charges', () => {
  const questions = questionsOf([
    row('lone-keys', { prepares: 'lone' }),
    row('sql-bounds', { prepares: 'sql', charged: '0.10000001' }),
    row('sql', { charged: '99.9' }),
    row('foreign', { prepares: 'sql', mine: false, charged: '0' }),
    row('round', { parent: 'uid-model', charged: '10' }),
    row('model', { charged: '10' }),
    row('orphan', { parent: 'gone' }),
  ]);
  expect(questions.map(({ lead, tasks, charged }) => [lead.name, tasks.length, charged])).toEqual([
    ['lone-keys', 1, undefined],
    ['sql', 2, '100.00000001'],
    ['foreign', 1, '0'],
    ['model', 2, '10'],
    ['orphan', 1, undefined],
  ]);
});

test('questions with one title are told apart by the names that somebody chose', () => {
  const rows = ['weekly', 'too-cheap', 'sql-1a2b3c4d'].map((name) => row(name, { title: 'Count' }));
  expect(questionsOf([...rows, row('lone', { title: 'Sum' })]).map(({ title }) => title)).toEqual([
    'weekly: Count',
    'too-cheap: Count',
    'Count',
    'Sum',
  ]);
});

test.each([
  [1, '2015-01-01', '2017-03-31', { first: '2017-03-01', last: '2017-03-31' }],
  [1, '2015-01-01', '2024-03-20', { first: '2024-02-01', last: '2024-02-29' }],
  [3, '2015-01-01', '2017-02-15', { first: '2016-10-01', last: '2016-12-31' }],
  [12, '2017-01-01', '2018-01-01', { first: '2017-01-01', last: '2017-12-31' }],
  [12, '2017-02-01', '2017-03-31', { first: '2017-01-01', last: '2017-12-31' }],
  [12, '2020-01-01', '2030-12-31', { first: '2025-01-01', last: '2025-12-31' }],
  [12, '2026-01-01', '2026-05-31', undefined],
])('in June 2026, the last period of %i months in data from %s to %s', (months, first, last, period) =>
  expect(lastPeriod(months, { first, last }, '2026-06-15')).toEqual(period),
);
