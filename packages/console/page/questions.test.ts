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

test.each([
  [1, '2017-03-31', '2017-03-01', '2017-03-31'],
  [1, '2024-03-30', '2024-02-01', '2024-02-29'],
  [3, '2017-02-15', '2016-10-01', '2016-12-31'],
  [12, '2017-12-31', '2017-01-01', '2017-12-31'],
])('the last whole period of %i months up to %s', (months, day, first, last) =>
  expect(lastPeriod(months, day)).toEqual({ first, last }),
);
