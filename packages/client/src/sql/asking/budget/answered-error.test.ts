import { expect, test } from 'vitest';
import { quoteFor, storedAnswerTo } from '../../../testing/small-reports.ts';
import { stub } from '../../../testing/stubs.ts';
import { answerIn } from '../stored/reuse.ts';
import { answeredError, ofMedianRow, ofMostRows, ofTypicalCell } from './answered-error.ts';

const percents = (...errors: number[]): number[] => errors.map((error) => Math.round(1000 * error) / 10);

test.each<[number[], number[], typical: number, median: number, most: number]>([
  [[30, 40], [12, 5], 26, 26.3, 26],
  [[20, 40, 40], [12, 3, 4], 21.7, 10, 10],
  [[10, 10, 10, 10], [1, 7, 5, 5], 50, 50, 50],
])('the cells %j ± %j', (values, halfWidths, ...errors) => {
  const cells = values.map((value, i) => ({ value, halfWidth: halfWidths[i]! }));
  expect(percents(ofTypicalCell(cells), ofMedianRow(cells), ofMostRows(cells))).toEqual(errors);
});

/** The error and the lasting error, in percent. Each stored sum is 100, and a count alone is good to ±6.2. */
const errorsOf = async (list: string, row: readonly object[], place = 0): Promise<number[]> => {
  const text = `SELECT ${list}`;
  const { report, budgets } = (await quoteFor(text, { budget: 10 })).preparation;
  const release = await (await storedAnswerTo(text, { budget: 10 }, [[100], [100]])).open();
  const statement = report.statements[0]!;
  const answers = statement.aggregates.map(({ key }) => answerIn(release!, key));
  const answered = stub({ answers, result: { rows: [row] } });
  const { error, lasting } = answeredError(budgets[place]!, statement, answered, ofTypicalCell);
  return percents(error, lasting);
};
const between = (low: number, high: number, more = {}) => ({ text: '100', interval: { low, high }, ...more });
const COUNT = 'count(*) FROM person';

test.each<[string, object, number]>([
  ['has two sides', between(94, 130), 18],
  ['is open above', between(97, Infinity), 3],
  ['is open below', between(-Infinity, 104), 4],
  ['begins at its value', between(100, 104), 2],
  ['has an unbiased form', { text: '100', interval: { low: 0, high: 900, unbiased: { low: 99, high: 101 } } }, 1],
  // The noise of the stored count then stands in.
  ['is open at both ends', between(-Infinity, Infinity), 6.2],
  ['is missing', { text: '100' }, 6.2],
  ['has no number', between(99, 101, { text: null, raw: '100' }), 6.2],
  ['is faint', between(99, 101, { isFaint: true }), 6.2],
  ['may be biased', between(99, 101, { mayBeBiased: true }), 6.2],
  ['lies around zero', between(-5, 5, { text: '0' }), 6.2],
])('a count whose interval %s', async (_, cell, error) =>
  expect(await errorsOf(COUNT, [cell])).toEqual([error, error]),
);

test.each([
  [94, 130, [18, 9]],
  [94, 110, [8, 8]],
  [100, 130, [15, 15]],
])('a clipped sum between %i and %i keeps at most 1.5 times its shorter side', async (low, high, errors) =>
  expect(await errorsOf('sum(n) FROM sale', [between(low, high)])).toEqual(errors),
);

test('the worst column decides', async () =>
  expect(await errorsOf('count(*), avg(age) FROM person', [between(97, 103), between(99, 101)])).toEqual([3, 3]));

test('a computed column has the error of its sums, unless another column shows them', async () => {
  expect(await errorsOf(`sqrt(count(*)) FROM person`, [between(50, 150)])).toEqual([6.2, 6.2]);
  expect(await errorsOf(`sqrt(count(*)), ${COUNT}`, [between(50, 150), between(99, 101)])).toEqual([1, 1]);
});

test('each aggregate has the error of its own columns', async () => {
  const list = `(SELECT ${COUNT}) AS everybody, (SELECT ${COUNT} WHERE age > 50) AS older`;
  const row = [between(97, 103), between(99, 101)];
  expect([await errorsOf(list, row), await errorsOf(list, row, 1)]).toEqual([
    [3, 3],
    [1, 1],
  ]);
});

test("another statement's aggregate has no error here", async () =>
  expect(await errorsOf(`${COUNT}; SELECT ${COUNT} WHERE age > 50`, [between(97, 103)], 1)).toEqual([0, 0]));
