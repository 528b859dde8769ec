/** Trains on made-up people, and compares each card with the truth among fresh ones. */
import { describe, expect, test } from 'vitest';
import { range } from '@scs/protocol/plan';
import { predict, Predictor } from '@scs/planner/formats';
import type { ModelStatistics } from '../statistics.ts';
import {
  drawRows,
  happens,
  mean,
  qualityOn,
  skewedAmount,
  thirtyColumns,
  trainPredictor,
  type Draw,
  type RawRow,
} from '../testing/predictors.ts';

const RHO = 0.005;

const fitsOf = (runs: number, fit: (seed: number) => Promise<ModelStatistics>) => Promise.all(range(runs).map(fit));
const percent = (uniform: () => number): number => Math.floor(100 * uniform());

const wide: Draw = (uniform, normal) => {
  const { row, signal } = thirtyColumns(uniform, normal);
  return { ...row, y: happens(uniform, signal - 1) };
};
const narrow: Draw = (uniform, normal) => {
  const year = 1925 + Math.floor(100 * uniform());
  return { year, y: year - 1800 + 20 * normal() };
};
const classes: Draw = (uniform, normal) => {
  const kind = Math.floor(4 * uniform() ** 2);
  return { a: kind + normal(), b: 2 * (kind % 2) + normal(), y: `c${kind}` };
};
const repeated: Draw = (_, normal) => {
  const size = normal();
  return {
    ...Object.fromEntries(range(12).map((i) => [`x${i}`, Math.exp(size + 0.2 * normal())])),
    y: size + normal(),
  };
};

test.each<[string, Draw, people: number, rho: number, least: number]>([
  ['a skewed amount', skewedAmount, 15_000, RHO, 0.82],
  ['thirty raw columns', wide, 10_000, 0.02, 0.74],
  ['a number in a hundredth of its range', narrow, 5000, 0.05, 0.55],
  ['four classes', classes, 5000, RHO, 0.68],
  ['columns that repeat each other', repeated, 3000, 10, 0.45],
])('it learns from %s, and its interval holds the truth', async (_, draw, people, rho, least) => {
  const { model, card, problems, cautions = [] } = await trainPredictor(drawRows(draw, people, 1), rho);
  const truth = qualityOn(Predictor.parse(model), drawRows(draw, 10_000, 2));
  expect([...problems, ...cautions]).toEqual([]);
  expect(truth).toBeGreaterThan(Math.max(least, card!.quality.low));
  expect(truth).toBeLessThan(card!.quality.high);
});

test('the interval holds under a long tail, which is named, and which a logarithm removes', async () => {
  const cautionsWith = async (change: (amount: number) => number) => {
    const draw: Draw = (_, normal) => {
      const size = normal();
      return { size, y: change(Math.exp(4 + 1.4 * size + 0.5 * normal())) };
    };
    const { model, card, cautions } = await trainPredictor(drawRows(draw, 2500, 1), 0.02);
    expect(qualityOn(Predictor.parse(model), drawRows(draw, 20_000, 2))).toBeGreaterThan(card!.quality.low);
    return cautions;
  };
  expect(await cautionsWith(Math.round)).toMatchObject([{ code: 'long-tailed-label' }]);
  expect(await cautionsWith(Math.log1p)).toBeUndefined();
});

test('a missing answer counts as what it says about the label', async () => {
  const draw: Draw = (uniform) => {
    const y = uniform() < 0.25;
    return { answer: uniform() < (y ? 0.7 : 0.2) ? null : percent(uniform), y };
  };
  const model = Predictor.parse((await trainPredictor(drawRows(draw, 8000, 1), 0.125)).model);
  const chanceAt = (answer: number | null): number => predict(model, { answer })[1]!;
  expect(chanceAt(null)).toBeCloseTo(0.175 / 0.325, 1);
  expect(mean(range(100).map(chanceAt))).toBeCloseTo(0.075 / 0.675, 1);
});

// Without noise a model learns its people by heart, and with much of it the measurement errs.
test.each<[string, (uniform: () => number) => RawRow[string]]>([
  ['predictors of yes or no', (uniform) => uniform() < 0.3],
  ['predictors of a class', (uniform) => `c${Math.floor(3 * uniform())}`],
  ['predictors of a number', (uniform) => -20 * Math.log(uniform())],
])(
  'of 100 %s with a random label, at most 5 are trusted',
  async (_, label) => {
    const draw: Draw = (uniform) => ({
      a: percent(uniform),
      b: percent(uniform) % 8,
      c: uniform() < 0.2,
      y: label(uniform),
    });
    const fits = await fitsOf(100, (seed) =>
      trainPredictor(drawRows(draw, 500, seed), [undefined, 5, 0.5][seed % 3], seed),
    );
    expect(fits.filter(({ card }) => card)).toHaveLength(100);
    expect(fits.filter(({ trusted }) => trusted).length).toBeLessThanOrEqual(5);
  },
  300_000,
);

describe('a predictor of yes or no', () => {
  const rowsWith = (other: (y: boolean, chance: number) => boolean): RawRow[] =>
    drawRows(
      (uniform) => {
        const age = percent(uniform);
        const y = happens(uniform, (age - 80) / 25);
        return { age, other: other(y, uniform()), y };
      },
      5000,
      1,
    );

  test('a copy of the label is named', async () => {
    const fits = await fitsOf(8, (seed) =>
      trainPredictor(
        rowsWith((y) => y),
        RHO,
        seed,
      ),
    );
    expect(fits).toMatchObject(range(8).map(() => ({ trusted: false, card: { leaking: ['other'] } })));
  });

  test('a rare category is no problem', async () => {
    const fits = await fitsOf(3, (seed) =>
      trainPredictor(
        rowsWith((_y, chance) => chance < 0.001),
        RHO,
        seed,
      ),
    );
    expect(fits.flatMap(({ problems }) => problems)).toEqual([]);
  });
});

test.each<[string, Draw]>([
  ['a skewed number', (_, normal) => ({ y: Math.exp(4 + normal()) })],
  ['a class', (uniform) => ({ y: `c${Math.floor(5 * uniform() ** 2)}` })],
])('a copy of %s is named', async (_, draw) => {
  const rows = drawRows(draw, 5000, 1).map(({ y }, i) => ({ age: i % 70, copy: y, y }));
  const fits = await fitsOf(2, (seed) => trainPredictor(rows, [undefined, 0.125][seed], seed));
  expect(fits.map(({ card }) => card?.leaking)).toEqual([['copy'], ['copy']]);
});
