import { expect, test } from 'vitest';
import { bytesOf } from './quantity.ts';

test.each([
  ['1.5Gi', 1536 * 2 ** 20],
  ['500k', 5e5],
  ['2M', 2e6],
  ['2e9', 2e9],
  ['1E', 1e18],
  // The API server stores 1.1Gi in this form.
  ['1181116006400m', bytesOf('1.1Gi')],
  ['lots', NaN],
])('%s is %d bytes', (quantity, bytes) => expect(bytesOf(quantity)).toBe(bytes));
