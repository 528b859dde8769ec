/** The comments give the calls of statsmodels 0.15 that made the expected numbers. */
import { expect, test } from 'vitest';
import { UNBOUNDED, Z95 } from '../numbers/gaussian.ts';
import { contrastOf, scoreInterval, type Quotient } from './contrasts.ts';
import { SHARES } from './noised.ts';
import { about } from '../testing/about.ts';

const near = (value: number, low: number, high: number) => ({
  value: expect.closeTo(value, 6),
  low: expect.closeTo(low, 6),
  high: expect.closeTo(high, 6),
});

const binomial = (events: number, people: number, noise = { events: 0, people: 0 }): Quotient => ({
  inputs: [
    { value: events, deviation: noise.events },
    { value: people, deviation: noise.people },
  ],
  numerator: (values) => values[0]!,
  denominator: (values) => values[1]!,
  sampling: [0, people, -people],
  range: SHARES,
});
const risk = (...counts: Parameters<typeof binomial>) => scoreInterval(binomial(...counts));
const rate = (events: number, time: number) => scoreInterval({ ...binomial(events, time), sampling: [0, time, 0] });

test("a risk has Wilson's interval", () => {
  // proportion_confint(events, 200, method='wilson')
  expect(risk(30, 200)!(Z95)).toEqual(near(0.15, 0.1071359, 0.2060558));
  expect(risk(0, 200)!(Z95)).toEqual(near(0, 0, 0.0188453));
});

test('the noise of both counts adds to the binomial variance', () => {
  // The ends solve (30 - 200 q)^2 = z^2 (200 q (1 - q) + 4^2 + (10 q)^2), by scipy's brentq.
  expect(risk(30, 200, { events: 4, people: 10 })!(Z95)).toEqual(near(0.15, 0.09307, 0.2231009));
});

test('a risk is unknown where noise hides the people', () => {
  expect(risk(3, 20, { events: 4, people: 15 })!(Z95)).toEqual(near(0.15, 0, 1));
  expect(risk(3, 0)).toBeNull();
});

test("a difference of risks has Newcombe's interval, in either direction", () => {
  // confint_proportions_2indep(45, 180, 30, 200, method='newcomb'). It reaches 0 at alpha=pValue.
  const pValue = expect.closeTo(0.0147872, 6);
  expect(contrastOf(risk(30, 200), risk(45, 180))).toMatchObject({
    difference: near(0.1, 0.0196352, 0.1804117),
    pValue,
  });
  expect(contrastOf(risk(45, 180), risk(30, 200))).toMatchObject({
    difference: near(-0.1, -0.1804117, -0.0196352),
    pValue,
  });
});

test('the difference and the ratio of rates have the intervals of MOVER', () => {
  // confint_poisson_2indep(45, 1500, 30, 2000, method='mover', compare='diff'), and 'ratio'
  expect(contrastOf(rate(30, 2000), rate(45, 1500))).toMatchObject({
    difference: near(0.015, 0.0050727, 0.0260895),
    ratio: near(2, 1.261125, 3.1639597),
  });
});

test('a ratio needs events in its reference only', () => {
  expect(contrastOf(risk(0, 200), risk(30, 200)).ratio).toBeNull();
  expect(contrastOf(risk(30, 200), risk(0, 200)).ratio).toMatchObject({ value: 0, low: 0 });
});

test("a mean has Fieller's interval", () => {
  const { low, high } = scoreInterval({
    ...binomial(500, 100, { events: 30, people: 5 }),
    sampling: [400, 0, 0],
    range: UNBOUNDED,
  })!(2);
  expect([low, high].map((mean) => (500 - 100 * mean) / Math.hypot(20, 30, 5 * mean))).toEqual(about([2, -2], 6));
});

test.each([
  [0, 0, 1],
  [-1, 0, undefined],
  [0, -1, undefined],
])('equal means that may be as low as %i and %i have the ratio %s', (first, second, ratio) => {
  const meanFrom = (low: number) => () => ({ value: 2, low, high: 5 });
  expect(contrastOf(meanFrom(first), meanFrom(second)).ratio?.value).toBe(ratio);
});

test('a group without an estimate has no contrast', () => {
  const none = { difference: null, ratio: null, pValue: null };
  expect([contrastOf(null, risk(1, 9)), contrastOf(risk(1, 9), null)]).toEqual([none, none]);
});
