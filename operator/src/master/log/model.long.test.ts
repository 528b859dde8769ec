/**
 * No reachable state violates the protocol's invariants, whoever lies (N1, N2). The checker also
 * detects a protocol with one broken rule.
 */
import { expect, test } from 'vitest';
import { type BrokenRule, checkModel } from './testing/model.ts';

test.each([false, true])(
  'with a liar: %s; no two certificates at one height, nothing untrue, and it always goes on',
  (liar) => {
    const { states, violation } = checkModel({ liar, blocks: 2 });
    expect(violation).toBeUndefined();
    expect(states).toBeGreaterThan(500);
  },
);
test.each<[BrokenRule, string]>([
  ['votes before the chain took it', 'two certificates at one height'],
  ['the last one wins', 'two certificates at one height'],
  ['one signature is enough', 'no correct master has judged'],
  ['signs what is untrue', 'no correct master has judged'],
])('a protocol in which %s is found out', (broken, violation) => {
  expect(checkModel({ liar: true, blocks: 2, broken }).violation).toContain(violation);
});
