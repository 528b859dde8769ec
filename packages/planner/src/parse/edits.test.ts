import { expect, test } from 'vitest';
import { edited } from './edits.ts';

test('each byte of an edited text leads back to its own place, or to the start of its edit', () => {
  const { text, originOf } = edited('aébcde', [
    { start: 4, end: 6, text: 'Y' },
    { start: 1, end: 3, text: 'Xü' },
  ])!;
  expect(text).toBe('aXübYe');
  expect([0, 1, 2, 3, 4, 5, 6].map(originOf)).toEqual([0, 1, 1, 1, 3, 4, 6]);
  expect(edited('abc', [{ start: 0, end: 1, text: 'XYZ' }])?.originOf(4)).toBe(2);
  expect(edited('abc', [])).toBeUndefined();
});
