import { expect, test } from 'vitest';
import { lowered } from '../testing/few-rows.ts';
import { isDeclaredRange, isWideRange, minusText } from './declared-ranges.ts';
import { valuesOf } from './facts.ts';

// The column i lies between 1 and 8, and age between 0 and 100.
test.each([
  ['age FROM person', true, true],
  ['-age FROM person', true, true],
  ['age FROM person WHERE age <= 16', true, true],
  ['age FROM person WHERE age <= 15', true, false],
  ['age FROM person WHERE age >= 7', true, false],
  ['-age FROM person WHERE age >= 7', true, false],
  ['least(age, 90) + 1 FROM person', true, false],
  ['CASE WHEN age IS NULL THEN NULL ELSE least(age, 90) END FROM person', true, true],
  ['CASE WHEN age > 1 THEN least(age, 90) END FROM person', true, false],
  ['age - 50 FROM person', true, false],
  ['age - 49 FROM person', true, true],
  ['age * age - 49 FROM person', true, false],
  ['age * 20000000 FROM person', true, true],
  ['age * 20000001 FROM person', false, false],
  ['i * 0.5 FROM sale', true, false],
  ['5 FROM person', false, false],
  ['total FROM invoice WHERE total BETWEEN 0 AND 100', false, false],
  ['age FROM invoice JOIN person USING (subject)', true, true],
])('%s has a declared range: %s, and a wide one: %s', (text, isDeclared, isWide) => {
  const { relation, values } = lowered(`SELECT ${text}`);
  const { expression } = values[0]!;
  const set = valuesOf(expression, relation.facts);
  expect([isDeclaredRange(set, relation), isWideRange(expression, set, relation)]).toEqual([isDeclared, isWide]);
});

test('a shift is written with its sign', () =>
  expect([-2, 0, 0.5].map((by) => minusText('x', by))).toEqual(['x + 2', 'x', 'x - 0.5']));
