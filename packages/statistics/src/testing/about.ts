import { expect } from 'vitest';

/** Matches a value whose numbers, at any depth, agree to so many decimals. */
export const about = <Value>(expected: Value, decimals = 3): Value => {
  if (typeof expected === 'number' && Number.isFinite(expected)) return expect.closeTo(expected, decimals);
  if (Array.isArray(expected)) return expected.map((item) => about(item, decimals)) as Value;
  if (expected?.constructor !== Object) return expected;
  return Object.fromEntries(Object.entries(expected).map(([key, item]) => [key, about(item, decimals)])) as Value;
};
