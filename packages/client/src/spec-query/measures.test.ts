import { expect, test } from 'vitest';
import { displayCount } from './measures.ts';

const NOISE = { cellsPerSubject: 1, epsilon: 100_000n, vaults: 1 };

test.each([
  [100n, { value: '100', from: '70', to: '130' }],
  [10n, { value: '10', from: '0', to: '40', mostlyNoise: true }],
  [-50n, { value: '-50', from: '0', to: '30', mostlyNoise: true }],
])('a count of %i ±30 is shown as %o', (count, shown) => {
  expect(displayCount(NOISE, count)).toEqual(shown);
});
