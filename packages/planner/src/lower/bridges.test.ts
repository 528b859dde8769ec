import { expect, test } from 'vitest';
import { refusal } from '../testing/few-rows.ts';
import { forEachMatch } from './bridges.ts';

const combinations = (...counts: number[]) => forEachMatch((choose) => counts.map(choose).join(''), {});

test('each combination of matches comes once, up to 16', () => {
  expect(combinations(2, 3)).toEqual(['00', '10', '01', '11', '02', '12']);
  expect(new Set(combinations(4, 4)).size).toBe(16);
  expect(() => combinations(17)).toThrow(refusal('SqlTooLarge'));
  expect(forEachMatch(() => undefined, {})).toEqual([]);
});
