import { expect, test } from 'vitest';
import { Z95 } from '@scs/statistics/numbers';
import { reportOn, sizedSum, storedWith } from '../../../testing/small-reports.ts';
import { stub } from '../../../testing/stubs.ts';
import { answerIn } from '../stored/reuse.ts';
import { plannedRequests } from '../tasks.ts';
import {
  bestCaseFactor,
  expectedErrors,
  expectedSizes,
  leastError,
  rhoForError,
  shownCells,
  storedErrors,
  storedHalfWidth,
  visiblePart,
  worstCaseFactor,
  worstError,
} from './expected-error.ts';

const aggregateOf = (text: string) => reportOn(`SELECT ${text}`).statements[0]!.aggregates[0]!;
const SIXTEEN = aggregateOf('count(*) FROM person WHERE age < 16 GROUP BY age');
const setting = { draws: 2, threshold: 1 };
const holding = (people: number, weights?: object) => ({ edges: [1], values: [people, 0], deviation: 1, weights });
const knowing = (earlier: object, own?: object, { sumKeys } = SIXTEEN) =>
  stub({
    setting,
    earlier: new Map(sumKeys.map((key) => [key, earlier])),
    known: { given: new Map(), histograms: new Map(own && [[sumKeys[0], own]]) },
  });

test.each([
  [[0, 100, 50, 1, 900], 150, 400],
  [[1, 1, 0, 0, 900], 0, 0],
])('the bins %j show %i people, who add %i', (values, people, amount) =>
  expect(visiblePart({ values, edges: [1, 2, 8, 32], deviation: 2 })).toEqual({ people, amount }),
);

test.each([
  [{}, undefined, undefined],
  [{}, holding(800), 100],
  [{ histogram: holding(400) }, undefined, 50],
  [{ cellSize: 30 }, holding(800), 30],
  [{ cellSize: 30, histogram: holding(400) }, undefined, 30],
  [{ cellSize: 30, histogram: holding(400) }, holding(800), 60],
  [{ cellSize: 30, histogram: holding(400, {}) }, holding(800), 30],
  [{ cellSize: 30, histogram: holding(400) }, holding(800, {}), 30],
])('the size of one of 16 cells (%#)', (earlier, own, size) =>
  expect(expectedSizes(SIXTEEN, knowing(earlier, own))).toEqual([size]),
);

test('the error falls with the root of rho', () => {
  const knowledge = knowing({ cellSize: 50 });
  expect(expectedErrors(SIXTEEN, 4, knowledge)[0]).toBeCloseTo(Z95 / 100, 6);
  expect(leastError(SIXTEEN, 4, 200, setting)).toBeCloseTo(Z95 / 100, 6);
  expect([9, 3].map((most) => rhoForError(SIXTEEN, Z95 / 100, most, knowledge))).toEqual([expect.closeTo(4, 1), 3]);
  expect([knowledge, knowing({})].map((one) => bestCaseFactor(SIXTEEN, one))).toEqual([1, 1.4]);
});

test.each([
  [undefined, [3, 4, 1], 5],
  [[], [3, 4, 1], 4],
  [undefined, [3, 4, 6], 6],
  [undefined, [3, 4], undefined],
])('the worst error of a mean and a sum (%#)', (ranges, errors, worst) =>
  expect(
    worstError(
      stub({ sums: [{}, {}, {}], block: { measures: [{ sums: [0, 1], ranges }, { sums: [2] }], quotients: [] } }),
      errors,
    ),
  ).toBe(worst),
);

test("a rate of a half has only its centred sum's error", () => {
  const rate = {
    sums: [{}, { centring: { whole: 0, middle: 0.5 } }],
    factors: [],
    block: { measures: [{ sums: [0, 1] }], quotients: [] },
  };
  // The whole is 1000 ±10, and the centred sum 0 ±5. So the part is 500 ±7.07.
  expect(worstError(stub(rate), [10 / 1000, Math.hypot(5, 5) / 500])).toBeCloseTo(5 / 500, 9);
});

test('a quotient has the errors of both its measures', () => {
  const measures = [{ sums: [0] }, { sums: [1] }];
  expect(worstError(stub({ sums: [{}, {}], block: { measures, quotients: [measures] } }), [3, 4])).toBe(5);
});

test("a centred sum gets its middle back, and a part of its count's error", () => {
  const sum = (value: number, half: number) =>
    stub({
      noised: { values: [value, null] },
      value: () => value,
      interval: () => ({ low: value - half, high: value + half }),
    });
  const mean = aggregateOf('avg(age) FROM person WHERE age >= 0');
  expect(shownCells(mean, [sum(100, 3), sum(-1000, 40)], 1)).toEqual({ values: [4000], halfWidths: [50] });
});

test('sixteen equal cells are half as large as guessed, unless an answer has shown them', () =>
  expect([{}, { cellSize: 50 }].map((earlier) => worstCaseFactor(SIXTEEN, knowing(earlier)))).toEqual([2, 1]));

test.each([
  [94, 130, false, 18],
  [94, 130, true, 6],
  [70, 106, true, 6],
])('100 between %i and %i, ignoring far tails: %s, has the half width %i', (low, high, ignoresFarTails, halfWidth) => {
  const sum = stub({ noised: { values: [100] }, value: () => 100, interval: () => ({ low, high }) });
  expect(shownCells(SIXTEEN, [sum], 0, ignoresFarTails || undefined).halfWidths).toEqual([halfWidth]);
});

const [MEAN, TOTAL, HIDDEN] = [{ sums: [0, 1] }, { sums: [2] }, { sums: [2] }];

test.each([
  ['a mean and a sum has the errors of all three sums', [MEAN, TOTAL], [MEAN, TOTAL], 13],
  ['measures that are not all judged counts for nothing', [MEAN], [MEAN, HIDDEN], 5],
])('a quotient of %s', (_, measures, quotient, worst) =>
  expect(worstError(stub({ sums: [{}, {}, {}], block: { measures, quotients: [quotient] } }), [3, 4, 12])).toBe(worst),
);

const PART = { centring: { whole: 0, middle: 0.5 } };
/** The whole is 1000 ±10, and the centred sum 0 ±5. */
const RATE_ERRORS = [10 / 1000, Math.hypot(5, 5) / 500];

test.each([[[0, 1]], [[1, 0]]])(
  'a quotient of the sums %j, a part and its whole, is no worse than the part',
  (order) => {
    const measures = order.map((sum) => ({ sums: [sum] }));
    const rate = stub({ sums: [{}, PART], factors: [], block: { measures, quotients: [measures] } });
    expect(worstError(rate, RATE_ERRORS)).toBe(RATE_ERRORS[1]);
  },
);

test('a part of rows is priced as if it were not centred', () => {
  const mean = stub({ sums: [{}, PART], factors: [0, 0], block: { measures: [MEAN], quotients: [] } });
  expect(worstError(mean, RATE_ERRORS)).toBe(Math.hypot(...RATE_ERRORS));
});

test('a stored sum has the error that was foretold for it, which is lower without far tails', async () => {
  const sized = await sizedSum(1000, { budget: 30 });
  const { aggregate, rho } = sized.budgets[0]!;
  const size = expectedSizes(aggregate, sized)[1]!;
  const release = await storedWith(plannedRequests(sized).at(-1)!, [[1000], [size]]).open();
  const histograms = aggregate.sumKeys.map((key) => sized.known.histograms.get(key));
  const answer = stub({ ...answerIn(release!, aggregate.key), histograms });
  const [withTails, without] = [{}, { ignoresFarTails: true }].map((judging) => {
    const foretold = expectedErrors(aggregate, rho, { ...sized, ...judging })[1]!;
    expect(storedErrors(aggregate, answer, judging)[1]! / foretold).toBeCloseTo(1, 1);
    return foretold;
  });
  expect(without).toBeLessThan(0.8 * withTails!);
  expect(storedHalfWidth(aggregate, 1, answer) / size / withTails!).toBeCloseTo(1, 1);
});
