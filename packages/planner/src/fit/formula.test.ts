import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { UsageError } from '../errors.ts';
import { parseFormula } from './formula.ts';

test.each([
  ['y ~ a * b + c', { roles: { label: 'y' }, features: ['a', 'b', 'c'], interactions: [['a', 'b']] }],
  ['y~a+b+b:a', { features: ['a', 'b'], interactions: [['b', 'a']] }],
  [
    'y ~ a * (b + c)',
    {
      interactions: [
        ['a', 'b'],
        ['a', 'c'],
      ],
    },
  ],
  ['Surv(t, e) ~ größe + `my dose`', { roles: { time: 't', event: 'e' }, features: ['größe', 'my dose'] }],
  ['n ~ a + offset(log(years))', { roles: { label: 'n', time: 'years' }, features: ['a'] }],
  ["y ~ C(a, ref = 'it''s')", { categories: new Map([['a', "it's"]]) }],
  ['y ~ C(a, Treatment(reference="x y"))', { categories: new Map([['a', 'x y']]) }],
  [
    'y ~ relevel(a, ref=-1) + factor(b)',
    {
      categories: new Map([
        ['a', '-1'],
        ['b', undefined],
      ]),
    },
  ],
])('%s', (text, formula) => expect(parseFormula(text)).toMatchObject(formula));

test.each([
  ['y a', 'at "a" (character 3): expected "~"'],
  ['y ~ a +', 'at its end'],
  ['y ~ a - 1', 'expected "+"'],
  ['y ~ log(a)', 'Do that in the statement'],
  ['y ~ a * b * c', 'two different columns'],
  ['y ~ a + a:b', 'Write a * b'],
  ['y ~ C(a, 1) + C(a, 2)', 'two reference values'],
  ['Surv(t, e) ~ offset(log(u))', 'a time already'],
])('%s is refused', (text, message) => expect(() => parseFormula(text)).toThrow(message));

test('any text is a formula, or is refused as none', async () => {
  const piece = fc.constantFrom(...'a b c + + * : ( ) , ~ = \' " 1 C( ref Surv( offset(log('.split(' '));
  await fc.assert(
    fc.property(fc.array(piece), (pieces) => {
      try {
        const { features, interactions } = parseFormula(`y ~ ${pieces.join(' ')}`);
        return interactions.flat().every((name) => features.includes(name));
      } catch (error) {
        return error instanceof UsageError;
      }
    }),
    { numRuns: 2000 },
  );
});
