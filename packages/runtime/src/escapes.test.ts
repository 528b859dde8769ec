import { execFileSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { escapeControls, shellWord } from './escapes.ts';
import { awkwardTexts } from './testing/awkward-text.ts';

test.each([
  ['out/result-1.json', 'out/result-1.json'],
  ['R&D export/', "'R&D export/'"],
  ["Men's", "'Men'\\''s'"],
  ['', "''"],
])('the word %j is printed as %s', (word, printed) => expect(shellWord(word)).toBe(printed));

test('a shell reads each printed word as it was meant', () => {
  const texts = awkwardTexts(7);
  // No argument of a program can hold a NUL.
  const words = Array.from({ length: 100 }, (_, i) =>
    texts(1 + (i % 12))
      .toWellFormed()
      .replaceAll('\0', ''),
  );
  const command = `printf '%s\\0' ${words.map(shellWord).join(' ')}`;
  expect(command).not.toMatch(/(?![\n\t])[\p{Cc}\p{Bidi_Control}]/u);
  expect(execFileSync('sh', ['-c', command], { encoding: 'utf8' }).split('\0')).toEqual([...words, '']);
});

test('control characters show, and all else stays', () => {
  expect(escapeControls('a\r\n\tb\x1b[2J\u2028\u202e é😀')).toBe('a\\r\\n\\tb\\u001b[2J\\u2028\\u202e é😀');
});
