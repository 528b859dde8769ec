import { expect, test } from 'vitest';
import type { AttributeChoice, Choices } from '../../src/api.ts';
import { conditionOn, draftOf, missesData, TEMPLATES, withTemplate } from './draft.ts';

const attribute = (name: string, own: Partial<AttributeChoice>): AttributeChoice => ({
  name,
  description: '',
  kind: 'buckets',
  buckets: ['a', 'b'],
  finest: 1,
  groupable: false,
  ...own,
});
const day = attribute('day', { kind: 'day', finest: 7 });
const domain = {
  name: 'sale',
  description: '',
  attributes: [attribute('product', {}), attribute('age', { groupable: true })],
};
const choices: Choices = { domains: [domain], usages: [], maxEpsilon: '1', maxStarterEpsilon: 1, minimum: 10 };

test.each([
  [{ first: '2017-01-01', last: '2018-01-01' }, '2017-10-04', '2018-01-02'],
  [{ first: '2017-02-01', last: '2017-03-31' }, '2017-02-01', '2017-04-01'],
  [{ first: '2017-03-30', last: '2017-03-31' }, '2017-03-25', '2017-04-01'],
  [undefined, '', ''],
])('Vaults that cover %j give the days from %s until %s', (covered, from, until) =>
  expect(conditionOn(day, covered)).toEqual({ attribute: 'day', from, until }),
);

test.each([
  ['2017-01-01', '2017-02-01', true],
  ['2017-01-01', '2017-02-02', false],
  ['2017-03-31', '2017-05-01', false],
  ['2017-04-01', '2017-05-01', true],
])('the days from %s until %s miss February and March: %s', (from, until, misses) =>
  expect(missesData({ attribute: 'day', from, until }, { first: '2017-02-01', last: '2017-03-31' })).toBe(misses),
);

test('a template keeps what was entered, and brings its defaults for the rest', () => {
  const where = [{ attribute: 'product', in: ['b'] }];
  const count = { ...draftOf(TEMPLATES[0], domain, choices), where, vaults: 'region=north' };
  expect(withTemplate(count, 'Count', domain, choices)).toEqual(count);
  expect(withTemplate(count, 'Audience', domain, choices)).toEqual({
    ...count,
    template: 'Audience',
    usage: 'marketing',
    groupBy: '',
  });
  expect(withTemplate({ ...count, usage: 'personal' }, 'Audience', domain, choices).usage).toBe('personal');
});
