import { expect, test } from 'vitest';
import { proposedRowLimit } from './row-limit.ts';

test.each([
  [[900, 70, 13], 15],
  [[150, 150, 150], 150],
  [[17, 16, 16], 20],
  [[7, 1, 1], 2],
  [[9, 8], undefined],
  [[5e5, 5e5, 5e5], 100_000],
])('the rows %j give the limit %s, which three people support', (most, limit) =>
  expect(proposedRowLimit(most, 3)).toBe(limit),
);
