import { expect, test } from 'vitest';
import { containing, stub } from '../testing/stubs.ts';
import { expectedError } from './expected-error.ts';

const forecastOf = (plan: object, subjects?: number) =>
  expectedError(
    stub({ kind: 'query', epsilon: 500_000n, cellsPerSubject: 1, group: { cells: [{}, {}] }, ...plan }),
    { vaults: 1 },
    subjects,
  );

// Laplace noise of scale b stays within 3 b in 95 of 100 cases.
test.each([
  [31_000n, 0, '±97', 0],
  [30_000n, 199_999, '±100', 1],
  [30_000n, 200_000, '±100', 0],
])('at %s millionths of epsilon, two cells of %i subjects have %s', (epsilon, subjects, figure, length) =>
  expect(forecastOf({ epsilon }, subjects)).toMatchObject({
    errors: [{ figure }],
    warnings: Array.from({ length }, () => ({ code: 'noise-expected', about: { columns: ['each count'] } })),
  }),
);

test.each([
  [60_000, 0, 0],
  [50_000, 5999, 1],
  [50_000, 6000, 0],
])('the best %i in a million of %i subjects get %i warnings', (bestPerMillion, subjects, length) =>
  expect(
    forecastOf({ kind: 'compute', compute: { program: {}, output: { kind: 'audience', bestPerMillion } } }, subjects),
  ).toMatchObject({
    errors: [{}, { figure: '±10' }],
    warnings: Array.from({ length }, () => ({
      code: 'empty-audience-expected',
      text: containing('than 600 subjects'),
    })),
  }),
);

test('a large feature drowns the small ones of its vector', () => {
  const features = [1, 1, 1, 1, 2, 1000].map((most) => ({ most }));
  expect(
    forecastOf({
      kind: 'compute',
      compute: {
        program: { kind: 'features', features },
        output: { kind: 'vector', length: 6, bound: 1000, microRho: 500_000n, names: ['a'] },
      },
    }),
  ).toMatchObject({
    errors: [{}, { figure: expect.stringMatching(/^±1,96\d$/) }],
    warnings: [
      {
        text: expect.stringMatching(
          /drown a, number 1, number 2, number 3 and 1 more, .* 98\d subjects.* follows number 5, of up to 1,000/,
        ),
      },
      { code: 'vector-clipped' },
    ],
  });
});
