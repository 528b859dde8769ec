import { expect, test } from 'vitest';
import { planAudience } from './plan-audience.ts';
import { catalogue, expectRefusal, postgres } from './testing/few-rows.ts';

const all = (text: string) => planAudience({ text, name: 'it' }, {}, catalogue, postgres).sqlPlan;
const best = (text: string) => planAudience({ text, name: 'it' }, { best: '0.1' }, catalogue, postgres).sqlPlan;

test.each([
  ['subject FROM sale', 'SqlInvalid'],
  ['subject FROM sale ORDER BY n, ^i', 'SqlInvalid'],
  ['subject FROM sale ORDER BY ^n NULLS FIRST', 'SqlInvalid'],
  ['subject FROM sale ORDER BY n USING <', 'SqlInvalid'],
  ['subject FROM sale ORDER BY ^kind', 'SqlInvalid'],
  ['subject FROM sale ORDER BY subject', 'SqlInvalid'],
  ['1, p.* FROM person p ORDER BY ^age', 'SqlUnsupported'],
  ['DISTINCT ON (subject) subject FROM sale ORDER BY subject', 'SqlUnsupported'],
  ['subject FROM sale UNION SELECT subject FROM person ORDER BY 1', 'SqlUnsupported'],
  ['subject FROM sale ORDER BY n OFFSET ^1', 'SqlMixesPeople'],
])('the best of SELECT %s gives %s', (text, code) => expectRefusal(`SELECT ${text}`, code, '', best));

test.each(['n', 'day'])('the order by %s has one plan however it is named, and another if it descends', (key) => {
  const ordered = (by: string) => best(`SELECT DISTINCT subject, ${key} AS k FROM sale ORDER BY ${by}`);
  expect(['k', '2 ASC', 'k DESC'].map((by) => ordered(by) === ordered(key))).toEqual([true, true, false]);
});

test('without a best part, only DISTINCT ON may be ordered', () => {
  expectRefusal('SELECT subject FROM sale ORDER BY ^n', 'SqlInvalid', '--best', all);
  expectRefusal('SELECT subject FROM sale LIMIT ^1', 'SqlMixesPeople', '--best', all);
  expect(() => all('SELECT DISTINCT ON (subject) subject FROM sale ORDER BY subject, n')).not.toThrow();
});

test('ORDER BY prefers the name that a cast keeps in the select list', () =>
  expect(best('SELECT subject, x::int FROM sale ORDER BY x')).toBe(
    best('SELECT subject, x::int FROM sale ORDER BY 2'),
  ));
