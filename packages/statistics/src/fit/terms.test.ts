import { expect, test } from 'vitest';
import { mainTerms } from './terms.ts';
import { listed, numeric } from './testing/studies.ts';

const COLUMNS = [numeric('age', 0, 9), listed('arm', ['a', 'b', 'c']), listed('male')];

test.each([
  [[], []],
  [
    ['(intercept)', 'arm[b]', 'arm[c]', 'age', 'age:male'],
    ['arm[b]', 'arm[c]'],
  ],
  [
    ['male', 'age', 'age:male', 'male:arm[b]'],
    ['age:male', 'male:arm[b]'],
  ],
])('among %j, the main effects are %j', (terms, main) => expect(mainTerms(COLUMNS, terms)).toEqual(main));
