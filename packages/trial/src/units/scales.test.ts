import { expect, test } from 'vitest';
import { haveOtherScales } from './scales.ts';

const spread = ([low = 0, median = 0, high = 0]: number[], rows: number) => ({ low, median, high, rows });

test.each([
  ['haemoglobin in mmol/L', [12.4, 13.5, 14.6], [7.7, 8.4, 9.1], 100, true],
  ['degrees Fahrenheit', [36.5, 37, 37.4], [97.7, 98.6, 99.3], 30, true],
  ['skewed values in a tenth of the unit', [2, 9, 50], [0.2, 0.9, 5], 500, true],
  ['a few skewed values', [2, 9, 50], [0.8, 4, 20], 30, false],
  ['older patients', [30, 45, 62], [58, 70, 80], 5000, false],
  ['flags', [0, 0, 1], [0, 1, 1], 5000, false],
])('%s', (_, a, b, rows, differs) => expect(haveOtherScales(spread(a, rows), spread(b, rows))).toBe(differs));
