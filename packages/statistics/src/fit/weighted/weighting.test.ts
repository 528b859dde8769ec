import { expect, test } from 'vitest';
import { about } from '../../testing/about.ts';
import { around } from '../estimates.ts';
import { aLastRound, codesOf, measured, type RoundChanges } from '../testing/last-round.ts';
import { listed, numeric } from '../testing/studies.ts';
import { allowanceOf, isMostlyClipped, weightingOf } from './weighting.ts';

/** The cost has the mean 250 and the deviation 125. Its residuals are clipped at 250. */
const judged = (sums: RoundChanges['sums'] = {}, change: RoundChanges['model'] = {}) => {
  const model = { centres: [0.5, 0.5, 0.25], scales: [0.5, 0.5, 0.125], residualLimit: 2, ...change };
  const round = aLastRound({ kind: 'linear' }, [numeric('age', 0, 100), listed('male'), numeric('cost', 0, 1000)], {
    sums,
    model,
  });
  const inputs = [round.outcome, round.model, round.sums] as const;
  const { weighting, cautions, problems } = weightingOf(...inputs);
  return {
    weighting,
    notes: [...cautions, ...problems],
    allowance: allowanceOf(...inputs, weighting),
    isLost: isMostlyClipped(...inputs),
  };
};
const AGE = [{ column: 'age', range: [0, 100] as [number, number] }];
const clipped = (above: number, below: number, noise = 0) => ({
  residuals: measured([900, above, below], noise / Math.SQRT2),
});
const SKEWED = { scales: [0.5, 0.5, 0.21] };
const LONG = 'long-tailed-label';

test('the removed weight and the clipped people are shares of all, unless the limits rule them out', () => {
  const sums = { removed: measured([10], 10), ...clipped(30, 20, 10) };
  expect(judged(sums).weighting).toEqual(
    about(
      {
        removed: { value: 0.01, low: 0, high: 0.0296, noiseOnly: true },
        skewed: [],
        residuals: { limit: 250, clipped: { ...around(0.05, 0.01), noiseOnly: true } },
      },
      5,
    ),
  );
  expect(judged(sums, { residualLimit: 16, gradientBound: 1e4, hessianBound: 1e4 }).weighting).toMatchObject({
    removed: { high: 0 },
    residuals: { clipped: { high: 0 } },
  });
});

test.each([
  [clipped(5, 0), {}, []],
  [clipped(6, 0), {}, [LONG]],
  [clipped(0, 6), {}, [LONG]],
  [clipped(19, 0, 10), {}, []],
  [clipped(21, 0, 10), {}, [LONG]],
  [clipped(99, 0), { residualLimit: 16 }, []],
  [clipped(0, 14, 10), SKEWED, [LONG]],
  [clipped(0, 16, 10), SKEWED, []],
  [clipped(0, 0, 10), { ...SKEWED, residualLimit: 3.6 }, []],
  [clipped(0, 0, 10), { scales: [0.5, 0.5, 0.2] }, []],
  [clipped(75, 75), {}, []],
  [clipped(76, 75), {}, ['many-residuals-clipped']],
  [{ residuals: measured([30, 0, 0], 10) }, {}, ['constant-label']],
  [{ residuals: measured([31, 0, 0], 10) }, {}, []],
  [{}, { scales: [0.5, 0.5, 1e-5] }, ['constant-label']],
])('%j under the model %j gives %j', (sums, model, codes) => {
  expect(judged(sums, model).notes).toMatchObject(codes.map((code) => ({ code, about: { columns: ['cost'] } })));
});

test.each([
  [60, 10, 0, 1 / 0.9, false],
  [0, 150, 0, 1 / 0.9, false],
  [300, 0, 150, 2, true],
  [300, 0, 155, 2, false],
])(
  '%i people clipped above and %i below, under the noise %i, allow for %d times the slope',
  (above, below, noise, most, isLost) => {
    const found = judged(clipped(above, below, noise));
    expect([found.allowance(AGE), found.allowance([]), found.isLost]).toEqual(
      about([{ least: 1, most }, { least: 1, most: 1 }, isLost]),
    );
  },
);

test.each([
  [20, 50, 1, false],
  [-21, 50, 0.7, true],
  [21, 100, 0.5, true],
  [21, 1, 0.994, false],
])(
  'a tail of %i ±10 people, with a lost weight of %i, allows for %d times the slope',
  (tail, removed, least, warns) => {
    const { allowance, notes } = judged({ tails: measured([tail, 500], 5), removed: measured([removed]) });
    expect(allowance([...AGE, { column: 'male', value: 'true' }]).least).toBeCloseTo(least, 6);
    expect(notes).toMatchObject(warns ? [{ code: 'skewed-feature', about: { terms: ['age'] } }] : []);
  },
);

test.each([
  [0.05, 15],
  [0.001, 2],
])('a Poisson model whose mean is %d of 100 events clips at %i, and limits the exposure', (mean, limit) => {
  const { outcome, model, sums } = aLastRound(
    { kind: 'poisson', time: 'years' },
    [listed('x'), numeric('years', 0, 8), { ...numeric('visits', 0, 100), whole: true }],
    { model: { centres: [0.5, 0.5, mean], residualLimit: 3, exposureLimit: 0.25 }, sums: clipped(0, 0, 10) },
  );
  const { weighting, cautions } = weightingOf(outcome, model, sums);
  expect(weighting).toMatchObject(about({ residuals: { limit }, longestExposure: 2 }));
  expect(codesOf(cautions)).toEqual(mean > 0.01 ? [LONG] : []);
});
