import { expect, test } from 'vitest';
import { periodOfDays } from './periods.ts';

test.each([
  ['2025-01-01 2025-02-01 2025-04-01', 'month'],
  ['2025-01-01 2025-04-01 2025-10-01', 'quarter'],
  ['2024-01-01 2025-01-01', 'year'],
  ['2025-01-01', undefined],
  ['2025-09-01 2025-09-08 2025-09-15 2025-09-22 2025-09-29', 'week'],
  ['2025-09-01 2025-09-08 2025-09-15 2025-09-22 2025-09-30', undefined],
  ['2025-09-01 2025-09-08 2025-09-15 2025-09-22', undefined],
  ['2025-01-01 2025-02-01 2025-03-02', undefined],
  ['2025-01-01 2025-02-01', undefined],
])('the days %s have the period %s', (days, period) => {
  expect(periodOfDays(new Set(days.split(' ')))).toBe(period);
});
