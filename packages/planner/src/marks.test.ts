import { expect, test } from 'vitest';
import { asciiTwin, hasMarks, markConfusable, markQuoted } from './marks.ts';

test.each([
  "a  b = 'c'",
  'Größe',
  'сахар',
  'B型',
  'µg',
  'TNFα',
  'ΔT',
  'd’un',
  'Ⅱ型',
  'testж',
  'testжа',
  '\u0645\u06cc\u200c\u0631',
  '\u0915\u094d\u200d\u0937',
  '\u2764\ufe0f\u200d\u{1f525}',
])('%s stays', (text) => {
  expect(markConfusable(text)).toBe(text);
  expect(hasMarks(text)).toBe(false);
});

// Each text is written as it must be shown.
test.each(
  String.raw`a\u{a0}b a\u{200b}b a\u{200d}b \u{2800} a\u{fe0f} ا\u{200c}ر \u{2018}a\u{2019} 1\u{2212}2 \u{2161} i\u{307} e\u{301}
    t\u{435}st \u{441}\u{43e}t \u{430}ce ж\u{61}р b\u{3bf}x b\u{585}x \u{13aa}rt \u{421}TX b\u{3b1} A\u{3b1}b`.split(
    /\s+/,
  ),
)('%s is marked', (shown) => {
  const text = shown.replaceAll(/\\u\{(\w+)\}/g, (_, hex: string) => String.fromCodePoint(Number.parseInt(hex, 16)));
  expect(markConfusable(text)).toBe(shown);
  expect(hasMarks(shown)).toBe(true);
});

test('between quotes, a second space is marked', () => expect(markQuoted('a b  c')).toBe(String.raw`a b \u{20}c`));

test.each([
  ['\u042150', 'C50'],
  ['C50', undefined],
  ['\u0421ж', undefined],
  ['ж\u0421', undefined],
  ['TNFα', undefined],
])('%s passes for %s', (text, twin) => expect(asciiTwin(text)).toBe(twin));
