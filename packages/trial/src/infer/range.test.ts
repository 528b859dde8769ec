import { expect, test } from 'vitest';
import { numberText, roundedRange } from './range.ts';

test.each([
  [100, 0, '100'],
  [100, 2, '100'],
  [1.05, 4, '1.05'],
  [-0.001, 2, '0'],
  [-0.5, 1, '-0.5'],
])('%d with %d places is %s', (number, places, text) => expect(numberText(number, places)).toBe(text));

test.each([
  [18, 91, 0, false, '0', '100'],
  [20, 80, 0, false, '0', '100'],
  [20, 80, 0, true, '20', '80'],
  [0, 100, 0, false, '0', '150'],
  [-23, 0, 0, false, '-30', '0'],
  [1.52, 1.98, 2, false, '1.4', '2'],
  [101, 102, 0, true, '100', '105'],
  [40, 40, 1, true, '20', '60'],
])('%d to %d with %d places (shared: %s) widens to %s and %s', (least, most, places, isShared, low, high) =>
  expect(roundedRange({ least, most, places }, () => isShared)).toEqual({ low, high }),
);
