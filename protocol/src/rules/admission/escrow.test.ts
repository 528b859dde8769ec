import { expect, test } from 'vitest';
import { State } from '../../log/state.ts';
import { Draft } from '../common/draft.ts';
import { changeLock, freeBalanceOf } from './escrow.ts';

const escrow = { account: 'ann', balance: 100n, withdrawing: 0n, locked: 30n, ledgerVersion: 1n };

test('K2: a withdrawal shrinks the free balance, but not below zero', () => {
  expect([0n, 69n, 70n, 71n].map((withdrawing) => freeBalanceOf({ ...escrow, withdrawing }))).toEqual([
    70n,
    1n,
    0n,
    0n,
  ]);
});

test('K2: no more is freed than was locked', () => {
  const draft = new Draft(new State().put('escrow', 'ann', escrow));
  expect(() => changeLock(draft, 'ann', -31n)).toThrow('below zero');
  changeLock(draft, 'ann', -30n);
  expect(draft.get('escrow', 'ann')).toEqual({ ...escrow, locked: 0n });
});

test('K2: a free task needs no escrow', () => {
  const draft = new Draft(new State());
  changeLock(draft, 'ann', 0n);
  expect(draft.touched).toEqual([]);
});
