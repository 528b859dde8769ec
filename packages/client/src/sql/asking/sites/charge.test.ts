import { expect, test } from 'vitest';
import { chargesOf, microRhoOf } from './charge.ts';

test.each<[(string[] | undefined)[], number]>([
  [[], 0],
  [[undefined, undefined], 11],
  [[['a'], ['b']], 10],
  [[['a', 'b'], ['b'], undefined], 111],
  [[['a'], ['b'], ['a']], 101],
])('Tasks of 1, 10 and 100 that ask %j cost one Vault at most %i', (asked, most) => {
  expect(microRhoOf(asked.flatMap((only, i) => chargesOf(only, 10 ** i)))).toBe(most);
});
