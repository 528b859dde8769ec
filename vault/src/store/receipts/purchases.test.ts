import { expect, test } from 'vitest';
import { RELIABLE_CONFIDENCE } from '@scs/protocol/task';
import { sure } from '@scs/protocol/testing/parse.ts';
import { areAlike, hashedPurchase, parsePurchase, purchaseOf } from './purchases.ts';

const FIRST = { date: sure('2026-03-04'), time: sure('14:05'), total: sure(1050) };
const doubtful = <T>(value: T) => ({ value, confidence: 60 });

test.each<[string, object, object, boolean]>([
  ['is read alike', {}, {}, true],
  ['has no time', { time: undefined }, {}, true],
  ['has a doubtful other time', { time: doubtful('08:00') }, {}, true],
  ['has lost its "pm"', { time: sure('02:05') }, {}, true],
  ['has a doubtful other date', { date: doubtful('2026-04-03') }, {}, true],
  ['has a doubtful other total', { total: doubtful(2000) }, {}, true],
  ['was misread and corrected', { total: sure(1850) }, { total: sure(1050) }, true],
  ['was read alike, and typed otherwise', {}, { date: sure('2026-03-05'), total: sure(7) }, true],
  ['lacks time and date, which she types', { date: undefined, time: undefined }, { date: FIRST.date }, true],
  ['has another hour', { time: sure('15:05') }, {}, false],
  ['has another time that is just sure', { time: { value: '14:06', confidence: RELIABLE_CONFIDENCE } }, {}, false],
  ['has another time', { time: sure('14:06') }, {}, false],
  ['has another total', { total: sure(1051) }, {}, false],
  ['is of the next day', { date: sure('2026-03-05') }, {}, false],
  ['shares only its total', { date: doubtful('2026-03-05'), time: undefined }, {}, false],
])('K4: a second picture that %s', (_, read, typed, isAlike) => {
  const one = purchaseOf(FIRST, FIRST);
  const other = purchaseOf({ ...FIRST, ...read }, { ...FIRST, ...read, ...typed });
  const hashed = areAlike(hashedPurchase(one, 1n, 'key'), hashedPurchase(other, 1n, 'key'));
  expect([areAlike(one, other), areAlike(other, one), hashed]).toEqual([isAlike, isAlike, isAlike]);
});

test("K4: a removed receipt's stored form shows no value, and matches no other person's", () => {
  const purchase = purchaseOf(FIRST, FIRST);
  const stored = parsePurchase(JSON.stringify(hashedPurchase(purchase, 1n, 'key')));
  expect(stored).toEqual(purchase.map(() => ({ values: [expect.stringMatching(/^[0-9a-f]{16}$/)], isSure: true })));
  expect([1n, 2n].map((subject) => areAlike(stored, hashedPurchase(purchase, subject, 'key')))).toEqual([true, false]);
});
