import { expect, test } from 'vitest';
import { expectRefusal, planned } from '../testing/few-rows.ts';

const median = (of: string): string => `SELECT percentile_cont(0.5) WITHIN GROUP (ORDER BY ${of}) FROM sale`;

test.each([
  ['binned(n, -1, 2.5)', ['-1', '3']],
  ['binned(x, -1, 2.5)', ['-1', '2.5']],
])('%s has the edges %j', (of, edges) =>
  expect(planned(median(of)).aggregates[0]!.sums.at(-1)!.of).toMatchObject({ edges }),
);

test.each([
  ['n, 2, 2', 'SqlInvalid'],
  ['n, 1, i', 'SqlInvalid'],
  ['n, true', 'SqlInvalid'],
  ['n', 'SqlCellsUnknown'],
])('binned(%s) gives %s', (args, code) => expectRefusal(median(`^binned(${args})`), code));
