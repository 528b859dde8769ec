/** A session stands for its key for twelve hours, or until its holder signs out (rule C4). */
import { expect, test } from 'vitest';
import { Sessions } from './sessions.ts';

const KEY = 'a1'.repeat(32);
const TWELVE_HOURS = 43_200_000;

test('a token holds for twelve hours, in the Vault that gave it', () => {
  const sessions = new Sessions();
  const token = sessions.open(KEY, 1000.5);
  expect([999, 1000].map((time) => sessions.publicKeyOf(token, time + TWELVE_HOURS))).toEqual([KEY, undefined]);
  expect(new Sessions().publicKeyOf(token, 1000)).toBeUndefined();
  for (const altered of [`x${token}`, `${token}0`, token.slice(0, -1), token.replace('a1', 'b1')])
    expect(sessions.publicKeyOf(altered, 1000)).toBeUndefined();
});

test('signing out ends one session, and not another that the key opened at the same time', () => {
  const sessions = new Sessions();
  const tokens = [sessions.open(KEY, 0), sessions.open(KEY, 0)] as const;
  sessions.end(tokens[0]);
  expect(tokens.map((token) => sessions.hasEnded(token))).toEqual([true, false]);
});

test("an issuer's token stays ended in every spelling of its signature", () => {
  const sessions = new Sessions();
  sessions.end('header.ann.signature');
  const tokens = ['header.ann.signature', 'header.ann.respelled', 'header.bob.signature'];
  expect(tokens.map((token) => sessions.hasEnded(token))).toEqual([true, true, false]);
});
