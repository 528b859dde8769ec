import { expect, test } from 'vitest';
import { pairedComparisons, termOf, type Term } from './term.ts';

const hole = (value: string): Term => termOf().with({ comparison: { column: 'x', op: 'eq', constants: [value] } });

test('a shared term is compared with each of its counterparts, and with each once', () => {
  const shared = termOf(hole('a'));
  const other = termOf(hole('b'));
  const pairs = pairedComparisons(termOf(shared, shared, shared), termOf(other, termOf(hole('c')), other));
  expect(pairs.map((pair) => pair.flatMap(({ constants }) => constants).join())).toEqual(['a,b', 'a,c']);
});
