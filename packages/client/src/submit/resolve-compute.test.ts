import { expect, test } from 'vitest';
import { containing, stub } from '../testing/stubs.ts';
import { computeLines } from './resolve-compute.ts';

const A = [{ column: 'a' }];
const FEATURES = [
  { name: 'n', kind: 'count', where: [], most: 5 },
  { name: 's', kind: 'sum', column: 'c', where: [A, A], most: 9 },
];
const FEATURE_LINES = ['feature|n: count of records, at most 5', 'feature|s: sum of c where a and a, at most 9'];
const training = (fields: object) => ({
  program: { kind: 'training', training: { features: FEATURES, rounds: 1, ...fields } },
});

test.each([
  [
    { program: { kind: 'rule', features: FEATURES, ranges: [{ feature: 1 }] }, output: { kind: 'audience' } },
    [...FEATURE_LINES, 'rule|s', 'output|subjects'],
  ],
  [
    {
      program: { kind: 'features', features: FEATURES },
      output: { kind: 'features', names: ['n', 's'] },
      kept: { names: ['x', 'y'] },
    },
    ['reads|x, y of', ...FEATURE_LINES, 'output|n, s, kept'],
  ],
  [
    {
      program: { kind: 'score', model: { kind: 'trees', features: FEATURES } },
      output: { kind: 'audience', bestPerMillion: 25_000, atLeast: 3 },
    },
    ['program|score by a model of kind trees with 2', "best 2.5 % of each Vault's subjects whose number is at least 3"],
  ],
  [
    {
      program: {
        kind: 'module',
        digest: 'ab',
        fuel: 7,
        pages: 2,
        mostRecords: 3,
        inputs: [
          { kind: 'group', groups: [A, A] },
          { kind: 'day', column: 'd' },
          { kind: 'number', column: 'n', low: 1, high: 2 },
        ],
      },
      output: { kind: 'vector', length: 4 },
    },
    [
      'program|module ab',
      'each subject|7 fuel, 128 KiB',
      'time|',
      'input 0|0: a',
      '|1: a',
      'input 1|d as days',
      'input 2|n, clipped to 1..2',
      'vector of 4',
    ],
  ],
  [training({ kind: 'items' }), ['model|item-to-item recommendation, in one round', 'items|n, s']],
  [
    training({ kind: 'ols', rounds: 2, label: { kind: 'column', name: 'y' } }),
    ['linear regression, in at most 2 rounds', 'columns|n, s, y'],
  ],
])('a program is put in words (%#)', (compute, lines) =>
  expect(computeLines(stub(compute), ([first]) => first!.column).map((line) => line.join('|'))).toEqual(
    lines.map((line) => containing(line)),
  ),
);
