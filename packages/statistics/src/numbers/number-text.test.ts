import { expect, test } from 'vitest';
import { formatNumber, formatRoughly } from './number-text.ts';

test.each([
  [0.012345, '0.0123'],
  [12.345, '12.3'],
  [1234.5, '1,235'],
  [-1234.4, '-1,234'],
])('%d is roughly %s', (value, text) => expect(formatRoughly(value)).toBe(text));

test('a number has exactly the decimals that are asked for', () => {
  expect([formatNumber(1234, 2), formatNumber(0.126, 2), formatNumber(1.6)]).toEqual(['1,234.00', '0.13', '2']);
});
