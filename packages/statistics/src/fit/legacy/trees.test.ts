import { expect, test } from 'vitest';
import { MORE_BUDGET } from '@scs/protocol/core';
import { ONE, range, roundRho, type ModelState } from '@scs/protocol/plan';
import { about } from '../../testing/about.ts';
import { statisticsOf } from '../statistics.ts';
import { designOf, listed, numeric } from '../testing/studies.ts';

const design = designOf('trees', numeric('age', 20, 60), listed('a'), listed('b'), listed('y'));
const { rounds, features } = design.training;
const splits = [0, features[0]!.most / 4 + 0.5, 1, 1, 2, 1];
const STATE: ModelState = {
  rounds,
  parameters: [-2 * ONE, ...splits, ...[0, 1, 2, 3, 4, 5, 6, 7].map((leaf) => leaf * ONE)],
  memory: [],
  subjects: { all: 1100, no: 700, yes: 300 },
  findings: [],
};
// The counts get a fifth of the first round, and here a noise of 10.
const countNoise = 10 * Math.sqrt(Number(roundRho(design.training, 0, 1000n)) / 5000);
const statisticsWith = (change: object) =>
  statisticsOf({ ...design, threshold: 60, countNoise }, { ...STATE, ...change });

test("each level of a tree sets one bit of the leaf's index, and splits in its column's unit", () => {
  const byB = (leaf: number) => ({ term: 2, above: 0.5, no: leaf, yes: leaf + 4 });
  const byA = (leaf: number) => ({ term: 1, above: 0.5, no: byB(leaf), yes: byB(leaf + 2) });
  expect(statisticsWith({})).toMatchObject({
    people: { value: 1000, high: 1028 },
    incomplete: { value: 100, high: 120 },
    coefficients: [],
    curves: [],
    model: { kind: 'trees', label: 'y', intercept: -2, trees: [{ term: 0, above: 30, no: byA(0), yes: byA(1) }] },
  });
  expect(statisticsWith({ rounds: 1 }).model).toBeUndefined();
});

const PERFECT = { bands: { no: [700, 0], yes: [0, 300] } };
/** At this noise, a copy of the label gains 126. */
const gainOfA = (gain: number): bigint[] => [0, gain, 0].flatMap((own) => range(7).map(() => BigInt(own * ONE)));

test.each([
  [
    {
      findings: [
        { code: 'FeatureConstant', feature: 1 },
        { code: 'LabelLeaks', feature: 2 },
      ],
    },
    [],
  ],
  [{ rounds: 2 }, [{ code: 'fit-unfinished' }]],
  [{ rounds: 2, stop: 'metric' }, []],
  [{ stop: 'labels' }, [{ code: 'constant-label', about: { columns: ['y'] }, advice: { remedy: MORE_BUDGET } }]],
  [{ quality: PERFECT, memory: gainOfA(110) }, [{ code: 'label-leaked', about: { columns: ['a'] } }]],
  [{ quality: PERFECT, memory: gainOfA(40) }, []],
  [{ quality: { bands: { no: [380, 320], yes: [130, 170] } } }, [{ code: 'no-better-than-guess' }]],
])('state %# has its problems', (change, problems) => {
  expect(statisticsWith(change)).toMatchObject({ problems, trusted: problems.length === 0 });
});

test.each([
  [700, 0.6804, 0.7396],
  [990, 0.9704, 1],
])('an AUC of %i ±20 thousandths lies from %d to %d', (value, low, high) => {
  expect(statisticsWith({ quality: { value, noise: 10 } }).auc).toEqual(
    about({ value: value / 1000, low, high, noiseOnly: true }),
  );
});
