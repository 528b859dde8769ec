import { expect, test } from 'vitest';
import { expectRefusal, postgres } from '../testing/few-rows.ts';
import { takeChoices, withChoices } from './vault-choice.ts';

const treeOf = (from: string) => postgres.parse(`SELECT 1 FROM ${from}`)[0]!.stmt!;
const spelled = (from: string): string => postgres.deparse(treeOf(from));

test.each([
  ["a.b.t(vaults => 'k=v', events => 128) x", 'a.b.t x', [{ labels: ['k=v'], events: 128 }]],
  ["t(events => 1), b.u(vaults => 'a/main'), v", 't, b.u, v', [{ events: 1 }, { names: ['a/main'] }]],
  ['f(1), g()', 'f(1), g()', []],
  ['ROWS FROM (t(events => 1), g())', 'ROWS FROM (t(events => 1), g())', []],
])('%s becomes %s, and back', (from, plain, chosen) => {
  const { tree, choices } = takeChoices(treeOf(from));
  expect([...choices.values()]).toEqual(chosen);
  expect(postgres.deparse(tree)).toBe(spelled(plain));
  expect(postgres.deparse(withChoices(tree, choices))).toBe(spelled(from));
});

test.each([
  ['(^events => 0)', 'SqlInvalid', 'from 1 to 128'],
  ['(^events => 129)', 'SqlInvalid', 'from 1 to 128'],
  ['(events => 1, ^events => 1)', 'SqlInvalid', 'Give events once'],
  ['(events => 1, ^2)', 'SqlInvalid', 'takes only'],
  ['(^vaults => 1)', 'SqlInvalid', 'takes a text'],
  ["(vaults => ^'?')", 'SqlInvalid', ''],
  ["(vaults => 'k=v'); ^SELECT count(*) FROM sale", 'SqlUnsupported', "asks 'k=v' already"],
  ["; SELECT count(*) FROM ^sale(vaults => 'k=v')", 'SqlUnsupported', 'asks all already'],
])('sale%s gives %s', (rest, code, reason) => expectRefusal(`SELECT count(*) FROM sale${rest}`, code, reason));
