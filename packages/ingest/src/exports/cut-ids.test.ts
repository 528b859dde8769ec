import { expect, test } from 'vitest';
import { cutIdNotes } from './cut-ids.ts';

const FIRST = 6_034_932_500_000_000n;
const cut = (id: bigint): string => String(id).slice(0, 15).padEnd(String(id).length, '0');

test.each<[string, (i: bigint) => string | bigint, boolean]>([
  ['cut ids of 16 digits', (i) => cut(FIRST + i), true],
  ['cut ids of 19 digits', (i) => cut(1000n * FIRST + 97n * i), true],
  ['cut ids that a data frame wrote as floats', (i) => `${cut(FIRST + i)}.0`, true],
  ['cut ids among short ones', (i) => (i % 2n ? i : cut(FIRST + i)), true],
  ['whole ids of 16 digits', (i) => FIRST + i, false],
  ['ids of 15 digits in steps of ten', (i) => FIRST / 10n + 10n * i, false],
  ['milliseconds as microseconds', (i) => 1000n * (1_700_000_000_000n + 37n * i), false],
  ['one long id that ends in zero', (i) => (i ? i : FIRST + 10n), false],
  ['padded ids in steps of ten', (i) => String(10n * i).padStart(16, '0'), false],
])('%s', (_, idOf, isNoted) => {
  const cells = Array.from({ length: 600 }, (_cell, i) => String(idOf(BigInt(i))));
  expect(cutIdNotes({ name: 'card_id', cells }).map(({ code }) => code)).toEqual(isNoted ? ['ids-cut'] : []);
});
