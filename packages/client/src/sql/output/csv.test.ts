import { expect, test } from 'vitest';
import type { ResultValue } from '@scs/statistics/internal/answer/result.ts';
import { answerCsv, textField } from './csv.ts';
import type { PrintableTask } from './printable-answer.ts';

const answeredBy = (vaults: number): PrintableTask => ({
  task: 'task',
  purpose: 'answer',
  stored: false,
  domains: [],
  createdAt: new Date(0),
  epsilon: 1n,
  vaults,
  coverage: { complete: vaults === 3, answered: vaults, total: 3, missing: [] },
});

/** The fields of an answer of one number, by their headings. */
const fieldsOf = (value: ResultValue, tasks = [answeredBy(3)]): Record<string, string | undefined> => {
  const columns = [{ name: 'n', type: 20, unit: undefined, noised: true, key: undefined }];
  const result = { columns, rows: [[value]], cells: 1, suppressed: [], scaledDown: undefined, clipped: undefined };
  const table = { title: undefined, sql: '', result, groupBy: [], bounds: [], notes: [], tasks };
  const csv = answerCsv({ warnings: [], tables: [table], tasks });
  const [heads = [], fields = []] = csv.split('\n').map((line) => line.split(','));
  return Object.fromEntries(heads.map((head, i) => [head, fields[i]]));
};

test.each([
  [2, 3],
  [3, 2],
])('a statement whose tasks had %i and %i Vaults reports the fewer', (...vaults) => {
  expect(fieldsOf({ text: null }, vaults.map(answeredBy))).toMatchObject({ vaults_answered: '2', vaults_total: '3' });
});

test.each<[string, ResultValue, string[]]>([
  ['an interval is rounded outward', { text: '100.4', interval: { low: 80.7, high: 120.1 } }, ['100', '80', '121']],
  ['an open end is empty', { text: '-5', interval: { low: -9, high: Infinity } }, ['-5', '-9', '']],
  ['NULL has no ends', { text: null }, ['', '', '']],
])('%s', (_, value, [n, low, high]) => {
  expect(fieldsOf(value)).toMatchObject({ n, n_low: low, n_high: high });
});

test.each([
  ['a-b', 'a-b'],
  ['', '""'],
  ['a,b', '"a,b"'],
  ['a\nb', '"a\nb"'],
  ['5" "x"', '"5"" ""x"""'],
  ...['=1', '+1', '-1', '@a', '\ta'].map((formula) => [formula, `'${formula}`]),
])('the text %j stays text as %j', (text, field) => {
  expect(textField(text)).toBe(field);
});
