import { expect, test } from 'vitest';
import { fitInProcess, totalsOfRows, withoutNoise } from './rounds.ts';
import { codesOf } from './testing/last-round.ts';
import { designOf, listed } from './testing/studies.ts';

test.each([
  [59, 1, ['fit-suppressed']],
  [60, 1, ['constant-label']],
])('a fit of %i people without an event ends after %i round, as %j', async (people, rounds, codes) => {
  const design = designOf('logistic', listed('x'), listed('y'));
  const asked: number[] = [];
  const { problems, trusted } = await fitInProcess(
    design,
    withoutNoise({ vaults: 1, microRho: 1n, threshold: 60 }),
    (round, parameters) => {
      asked.push(round);
      return totalsOfRows(design.training, [[1, 0, 1]], people)(round, parameters);
    },
  );
  expect([asked.length, codesOf(problems), trusted]).toEqual([rounds, codes, false]);
});
