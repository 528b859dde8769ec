import { expect, test } from 'vitest';
import { designOf, designWith, duration, listed } from '@scs/statistics/internal/fit/testing/studies.ts';
import { Z95 } from '@scs/statistics/numbers';
import { about } from '@scs/statistics/internal/testing/about.ts';
import { forecastOf, subjectsNeededFor } from './forecast.ts';

const NOISE = { vaults: 3, microRho: 5000n, threshold: 60 };

test.each([
  ['items', 12, 3, 1, 1000],
  ['predictor', 2, 12, 0.3, 1900],
  ['items', 48, 3, 1, 2000],
] as const)(
  '%s with %i features in %i Vaults at epsilon %d need %i people',
  (kind, features, vaults, epsilon, people) => expect(subjectsNeededFor(kind, features, vaults, epsilon)).toBe(people),
);

test("a log odds ratio has Woolf's error, which noise doubles at the people needed", async () => {
  const design = designWith({ kind: 'logistic', method: 'weighted', rounds: 4 }, listed('ill'), listed('died'));
  const { peopleNeeded } = await forecastOf(design, NOISE, []);
  const [interval] = (await forecastOf(design, NOISE, [peopleNeeded])).forecasts[0]!.intervals;
  expect(interval).toMatchObject(
    about({ of: 'ill', withoutNoise: Z95 * Math.sqrt((2 / 0.1 + 2 / 0.4) / peopleNeeded) }),
  );
  expect(interval!.halfWidth / interval!.withoutNoise).toBeCloseTo(2, 0.5);
});

test('curves are forecast half-way, and need ten times the minimum even without noise', async () => {
  const design = designOf('survival', duration(4, 1), listed('ill'), listed('died'));
  const { peopleNeeded, forecasts } = await forecastOf(design, { ...NOISE, microRho: 10n ** 12n }, [20_000, 10]);
  const width = Z95 * Math.sqrt((0.75 * 0.25) / 10_000);
  expect(peopleNeeded).toBe(600);
  expect(forecasts[0]!.intervals).toMatchObject(
    about(
      [
        { of: 'survival half-way', halfWidth: width, withoutNoise: width },
        { of: 'hazard ratio', withoutNoise: Z95 * Math.sqrt(2 / 5000) },
      ],
      4,
    ),
  );
  expect(forecasts[1]!.intervals.map(({ halfWidth }) => halfWidth)).toEqual([Infinity, Infinity]);
});
