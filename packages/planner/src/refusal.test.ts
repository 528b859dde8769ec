import { expect, test } from 'vitest';
import { located, Refusal } from './refusal.ts';

const SIXTY = 'x'.repeat(60);

test.each([
  ['one\ntwo\né\t', 'b\r\nnext', 'line 3, column 3', 'é b', 2],
  [SIXTY, `${SIXTY}\nnext`, 'line 1, column 61', SIXTY + SIXTY, 60],
  [`a${SIXTY}`, `${SIXTY}b`, 'line 1, column 62', `...${SIXTY}${SIXTY}...`, 63],
])('an excerpt reaches 60 characters each way, case %#', (before, after, place, shown, indent) =>
  expect(
    located(new Refusal('SqlInvalid', 'Why.', 0), { text: before + after, name: 'a.sql' }, Buffer.byteLength(before))
      .message,
  ).toBe(`a.sql, ${place}:\n  ${shown}\n  ${' '.repeat(indent)}^\nWhy.`),
);
