import { expect, test } from 'vitest';
import { widthOf } from '@scs/console/figures';
import { INK, WARNING_INK } from './style.ts';
import { svgFile, wrapped } from './svg.ts';
import { elementsIn } from './testing/elements.ts';

test.each([
  ['aa aa aa aa', ['aa aa', 'aa aa']],
  ['aaa aa aaaa', ['aaa', 'aa', 'aaaa']],
  ['aaaaaaaaaaa', ['aaaaa', 'aaaaa', 'a']],
  ['', []],
])('at half its width, "%s" wraps as %j', (text, lines) => expect(wrapped(text, widthOf([text]) / 2)).toEqual(lines));

test('a file has its title and warnings above the figure, and its notes below', () => {
  const file = svgFile({ height: 100, content: '' }, { title: 'T', warnings: ['A.', 'B.'], notes: ['C.', 'D.\nE.'] });
  expect(elementsIn(file, 'text')).toEqual(['T', 'A. B.', 'C. D.', 'E.']);
  expect(elementsIn(file, 'text', 'y', 'font-weight', 'fill')).toEqual([
    `33 600 ${INK}`,
    `51 400 ${WARNING_INK}`,
    `189 400 ${INK}`,
    `207 400 ${INK}`,
  ]);
  expect([elementsIn(file, 'svg', 'width', 'height'), elementsIn(file, '[transform]', 'transform')]).toEqual([
    ['760 232'],
    ['translate(20,66)'],
  ]);
});
