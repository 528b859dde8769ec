import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { parseVaultChoice, vaultChoiceText } from './vault-choice.ts';

test.each([
  ['', undefined],
  [' ALL ', undefined],
  ['birch/shoppers,alder/shoppers, birch/shoppers,', { names: ['alder/shoppers', 'birch/shoppers'] }],
  ['Largest  10, region = north', { labels: ['region=north'], largest: 10 }],
  ['example.org/kind=grocer', { labels: ['example.org/kind=grocer'] }],
])('C1: the choice "%s"', (text, choice) => expect(parseVaultChoice(text)).toEqual(choice));

test.each([
  ['alder', '"alder" chooses no Vaults'],
  ['region=', '"region=" chooses no Vaults'],
  ['all, largest 2', '"all" chooses no Vaults'],
  ['largest 0', '1 to 1000 Vaults'],
  ['largest 2, largest 3', 'says "largest" once'],
])('C1: "%s" is no choice', (text, problem) => expect(() => parseVaultChoice(text)).toThrow(problem));

test('any text is refused, or gives a choice whose own text gives it again', async () => {
  const word = fc.constantFrom('a/b', 'c/d', 'k=v', 'k', '=', '/', ',', ' ', 'largest ', '3', 'all', '\n', 'é');
  await fc.assert(
    fc.property(fc.array(word, { maxLength: 7 }), (words) => {
      try {
        const choice = parseVaultChoice(words.join(''));
        expect(parseVaultChoice(vaultChoiceText(choice))).toEqual(choice);
      } catch (error) {
        expect(error).toBeInstanceOf(RangeError);
      }
    }),
    { seed: 1, numRuns: 2000 },
  );
});
