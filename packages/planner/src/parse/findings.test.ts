import { expect, test } from 'vitest';
import { findingsIn, textWithFinding, withoutFindings } from './findings.ts';

test('findings gather in one comment at the end, which no value can close', () => {
  const found = { a: { rows: [['*/\u007f', null]] }, b: { rows: [], intervals: [[1, null]] } };
  const text = textWithFinding(textWithFinding('SELECT 1', 'a', found.a), 'b', found.b);
  expect(findingsIn(text)).toEqual(found);
  expect(withoutFindings(text)).toBe('SELECT 1');
  expect(text).not.toContain('\u007f');
  expect([`${text} + 1`, '/* found first: {"a": 1} */'].map(findingsIn)).toEqual([{}, {}]);
});
