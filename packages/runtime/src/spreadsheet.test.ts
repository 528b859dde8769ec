import { expect, test } from 'vitest';
import { withoutFormulas } from './spreadsheet.ts';

test.each([
  ['=1+1', "'=1+1"],
  ['tea;=1+1;@A1', "tea;'=1+1;'@A1"],
  ['tea\t+A1\n-2+A1', "tea\t'+A1\n'-2+A1"],
  ['tea;"=A1"', `tea;'"=A1"`],
  ['3;-2;+0.5', '3;-2;+0.5'],
  ['a=b; c-d', 'a=b; c-d'],
])('%j becomes %j', (text, inert) => expect(withoutFormulas(text)).toBe(inert));
