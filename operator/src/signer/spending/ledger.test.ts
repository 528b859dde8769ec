import { expect, test } from 'vitest';
import { DAY_MS } from '@scs/protocol/core';
import type { Budget, Step } from '../records.ts';
import { aBudget, aRecord, aStep, day, failed, NOON } from '../testing/schedules.ts';
import { ledgerAfter, leftAfterUnshown, spendingsOf, takenBySchedules } from './ledger.ts';

const under = (budget: Partial<Budget>): Partial<Step> => ({ budget: aBudget(budget) });
const QUOTED = aStep({ answers: false, quote: { maxFee: '9', microRho: 90 } });

test.each<[string, Step[], number[]]>([
  ['has not begun', [], []],
  ['goes on', [QUOTED], [90]],
  ['has failed for free', [QUOTED, aStep(failed(true))], [10]],
  ['has only failed for free', [aStep(failed(true))], []],
  ['has paid for a failure', [QUOTED, aStep(failed(false))], [20]],
])('the spending of a run that %s', (_, steps, amounts) => {
  expect(spendingsOf(aRecord('a', { steps })).map(({ microRho }) => microRho)).toEqual(amounts);
});

test('an ended run counts without its quote, and old runs are merged by renewal and name', () => {
  const ledger = [
    aStep({ microRho: 1 }),
    aStep({ microRho: 2, ...under({ renewsAtMs: day(9.5) }) }),
    aStep({ microRho: 4, ...under({ renewsAtMs: day(11) }) }),
    aStep({ microRho: 8, ...under({ name: 'other' }) }),
    aStep({ microRho: 16, isScheduled: false }),
  ];
  const record = aRecord('a', { ledger, steps: [{ ...QUOTED, signedAtMs: day(2) }] });
  expect(ledgerAfter(record, day(2)).map(({ microRho }) => microRho)).toEqual([3, 4, 8, 10]);
});

test.each<[Partial<Step>, number]>([
  [{}, 10],
  [under({ name: 'quarter' }), 10],
  [under({ name: 'year' }), 0],
  [under({ usage: 'training' }), 0],
  [under({ renewsAtMs: NOON }), 0],
  [{ budget: undefined }, 0],
  [{ isScheduled: false }, 0],
  [failed(true), 0],
])('a step with %j adds %i to what schedules have taken', (step, taken) => {
  const records = [aRecord('a', { steps: [aStep(step)] }), aRecord('b', { ledger: [aStep({ microRho: 100 })] })];
  expect(takenBySchedules(records, aBudget({ name: 'quarter' }), NOON)).toBe(100 + taken);
});

test.each<[Partial<Step>[], number]>([
  [[{}], 990],
  [[{ signedAtMs: NOON - 59_999 }], 990],
  [[{ signedAtMs: NOON - 60_000 }], 995],
  [[{ signedAtMs: NOON + 60_000 }], 995],
  [[{ signedAtMs: NOON - DAY_MS + 1, unsent: '' }], 990],
  [[{ signedAtMs: NOON - DAY_MS, unsent: '' }], 995],
  [[failed(true)], 995],
  [[{ budget: undefined }], 995],
  [[under({ usage: 'training' })], 995],
  [[under({ renewsAtMs: NOON })], 995],
  [[under({ awaited: 1 })], 995],
  [[{ microRho: 1 }], 995],
  [[{}, {}], 980],
  [[{}, under({ left: 900 })], 890],
  [[under({ left: 4 })], 0],
])('the masters show 995, and the steps %j leave %i', (steps, left) => {
  const record = aRecord('a', { steps: steps.map((step) => aStep({ signedAtMs: NOON, ...step })) });
  expect(leftAfterUnshown(aBudget({ left: 995 }), [record], NOON)).toBe(left);
});
