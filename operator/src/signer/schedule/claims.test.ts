import { expect, test } from 'vitest';
import type { Budget, QuestionRecord, Step } from '../records.ts';
import { aBudget, aHolding, aRecord, aShare, aStep, day, failed, inTwoParts, NOON } from '../testing/schedules.ts';
import {
  claimsOf,
  firstExcessMs,
  heldBefore,
  heldNow,
  rivalsOf,
  runsBefore,
  shortfallMs,
  stretchesOf,
  type Claim,
} from './claims.ts';

const BEGUN = aStep({ answers: false });
const LATE = { ...BEGUN, signedAtMs: day(1) - 1 };
const TOMORROW = day(1) - 1;

test.each<[string, Step[], number, [number | undefined, number, number]]>([
  ['has never run', [], NOON, [0, 0, NOON]],
  ['has answered', [aStep()], NOON, [undefined, 0, TOMORROW]],
  ['is just due', [aStep()], day(1), [day(1), 0, day(1)]],
  ['is overdue', [BEGUN], day(3), [day(1), 0, day(3)]],
  ['goes on while the next is due', [LATE, { ...BEGUN, signedAtMs: day(1) }], day(1), [day(1) - 1, 20, TOMORROW]],
  ['has failed while the next is due', [{ ...LATE, ...failed(true) }], day(1), [day(1), 0, day(1)]],
  ['has begun', [BEGUN, BEGUN], NOON, [day(0), 20, TOMORROW]],
  ['has failed for free', [BEGUN, aStep(failed(true))], NOON, [day(0), 10, TOMORROW]],
  ['has paid for a failure', [{ ...BEGUN, ...failed(false) }], NOON, [undefined, 0, TOMORROW]],
  ['began before the renewal', [{ ...BEGUN, budget: aBudget({ renewsAtMs: NOON }) }], NOON, [day(0), 0, TOMORROW]],
  ['began without a budget', [{ ...BEGUN, budget: undefined }], NOON, [day(0), 0, TOMORROW]],
])('the claim of a schedule that %s', (_, steps, nowMs, expected) => {
  const record = aRecord('a', { steps });
  expect(claimsOf([record], record, nowMs).map((one) => [one.owedSinceMs, one.paid, one.afterMs])).toEqual([expected]);
});

test('a run that gives way to the next claims no rest', () => {
  const [claim] = claimsOf([aRecord('a', { steps: [LATE] })], aRecord('a'), day(1));
  expect(claim).toMatchObject({ owedSinceMs: day(1), paid: 0, afterMs: day(1) });
});

const spec = (id: string, generation: number, more: Partial<QuestionRecord> = {}): QuestionRecord =>
  aRecord(id, { taskUid: 'task', generation, ...more });
const RAN = { steps: [aStep()] };

test.each<[string, QuestionRecord[], string[]]>([
  ['each Task', [aRecord('a'), aRecord('b')], ['a', 'b']],
  ['no deleted Task', [aRecord('a', { taskUid: undefined })], []],
  ['no Task of another namespace', [aRecord('a', { namespace: 'other' })], []],
  ['no Task of an unknown author', [aRecord('a', { isAuthorUnknown: true })], []],
  ['no Task without a schedule', [spec('old', 1, RAN), spec('new', 2, { schedule: undefined })], []],
  ['the newest spec', [spec('new', 3), spec('old', 2), spec('first', 1)], ['new']],
  ['the last spec that ran', [spec('ran', 2, RAN), spec('slip', 3), spec('first', 1, RAN)], ['ran']],
  ['the quoted spec', [spec('old', 1, RAN), spec('quoted', 2)], ['quoted']],
  ['a spec that adds the schedule', [spec('old', 1, { ...RAN, schedule: undefined }), spec('new', 2)], ['new']],
])('%s claims a share', (_, records, ids) => {
  expect(claimsOf(records, aRecord('quoted'), NOON).map(({ record }) => record.id)).toEqual(ids);
});

test.each<[Partial<Claim>, number, number]>([
  [{}, day(0), 0],
  [{}, NOON, 1],
  [{}, day(3), 3],
  [{}, day(3) + 1, 4],
  [{ owedSinceMs: undefined }, day(3), 2],
])('with %j, the runs before %i are %i', (claim, timeMs, runs) => {
  expect(runsBefore(aHolding('a', aShare(1), claim).claim, timeMs)).toBe(runs);
});

test.each([
  [undefined, 0, day(4), 200],
  [day(2), 0, day(4), 100],
  [day(6), 0, day(4), 200],
  [undefined, 20, day(4), 180],
  [undefined, 70, day(4), 150],
  [undefined, 20, day(0), 0],
])('a share of 50 that ends at %s and has paid %i holds back, until %i, %i', (endsAtMs, paid, timeMs, held) => {
  expect(heldBefore([aHolding('a', aShare(50, { endsAtMs }), { paid })], timeMs)).toBe(held);
});

const [FIRST, AHEAD] = [aHolding('a', aShare(30)), aHolding('b', aShare(20, { isAhead: true }))];

test('a share that is ahead comes after all others', () => {
  expect([FIRST, AHEAD].map(({ share }) => rivalsOf([FIRST, AHEAD], share))).toEqual([[FIRST], [FIRST, AHEAD]]);
});

test('an instalment counts only after its arrival', () => {
  expect(stretchesOf(aBudget(inTwoParts(400)), day(10))).toEqual([
    { endMs: day(5), arrived: 0 },
    { endMs: day(10), arrived: 600 },
  ]);
});

test.each<[Partial<Budget>, number, number | undefined]>([
  [{ left: 500 }, 500, undefined],
  [{ left: 499 }, 500, day(9)],
  [{ left: 100 }, 500, day(2)],
  [{ left: 100, awaited: 50 }, 500, day(3)],
  [inTwoParts(250), 250, undefined],
  [inTwoParts(249), 250, day(4)],
  [{ left: 250, instalments: [{ atMs: day(5), microRho: 100 }] }, 400, day(7)],
])('of %j, runs of 50 a day need %i, and lack budget from %s', (more, held, shortMs) => {
  const [holdings, budget] = [[FIRST, AHEAD], aBudget(more)];
  expect([heldNow(holdings, budget, day(10)), shortfallMs(holdings, budget, day(10), NOON)]).toEqual([held, shortMs]);
});

test.each([1, 2, 7, 9])('a run that is too many is found in minute %i of ten', (minute) => {
  expect(firstExcessMs((timeMs) => timeMs > minute * 60_000, 90_000, 570_000)).toBe(minute * 60_000);
});
