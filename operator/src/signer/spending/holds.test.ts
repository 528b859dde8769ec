/** A run was quoted 100 micro-rho, of which its first step took 10. */
import { expect, test } from 'vitest';
import { stub } from '@scs/client/testing/stubs.ts';
import { Delay, type AppliedTask } from '../applied-task.ts';
import type { QuestionRecord, Step } from '../records.ts';
import { aBudget, aRecord, aStep, day, failed, NOON } from '../testing/schedules.ts';
import { holdRefusal, holdsOf, taskList } from './holds.ts';

const first = (more: Partial<Step> = {}): Step =>
  aStep({ answers: false, quote: { maxFee: '2', microRho: 100 }, ...more });
const aTask = (uid: string, generation = 1, conditions: object[] = []): AppliedTask =>
  stub({ metadata: { uid, generation }, status: { conditions } });
const heldBy = (more: Partial<QuestionRecord>, tasks = [aTask('other'), aTask('q')], nowMs = NOON): string[] =>
  holdsOf([aRecord('q', more)], tasks, nowMs).map(({ record, usage, microRho }) => `${record.id} ${usage} ${microRho}`);

test.each<[string, Step[], string[]]>([
  ['has not begun', [], []],
  ['has paid for its first step', [first()], ['q analytics 90']],
  ['has paid for two of three steps', [first(), first(), first(failed(true))], ['q analytics 80']],
  ['has paid more than its quote', [first({ microRho: 101 })], ['q analytics 0']],
  ['has signed its last step', [first(), aStep()], []],
  ['has failed for free in its last step', [first(), aStep(failed(true))], ['q analytics 90']],
  ['has failed for free in its first step', [first(failed(true))], []],
  ['has paid for a failure', [first(failed(false))], []],
  ['knows no budget', [first({ budget: undefined })], []],
])('the hold of a run that %s', (_, steps, holds) => expect(heldBy({ steps })).toEqual(holds));

test.each([
  ['deleted', []],
  ['edited', [aTask('q', 2)]],
  ['stalled', [aTask('q', 1, [{ type: 'Stalled', status: 'True' }])]],
])('a run holds nothing once its Task is %s', (_, tasks) => expect(heldBy({ steps: [first()] }, tasks)).toEqual([]));

const RECENT = { signedAtMs: day(1) - 1000 };

test.each<[string, Partial<QuestionRecord>, number, boolean]>([
  ['stale run before the next is due', { steps: [first()] }, day(1) - 1, true],
  ['stale run once the next is due', { steps: [first()] }, day(1), false],
  ['stale run without a schedule', { steps: [first()], schedule: undefined }, day(1), true],
  ['recent run once the next is due', { steps: [first(), first(), first(RECENT)] }, day(1), true],
  ['failed run once the next is due', { steps: [first(), aStep({ ...RECENT, ...failed(true) })] }, day(1), false],
])('a %s', (_, record, nowMs, holds) => expect(heldBy(record, undefined, nowMs)).toHaveLength(Number(holds)));

test.each([
  ['abcde', 'task/a, task/b, task/c, task/d, task/e'],
  ['abcdefg', 'task/a, task/b, task/c, task/d, task/e and 2 more'],
])('the Tasks %s are listed as "%s"', (names, list) =>
  expect(taskList(names.split('').map((name) => aRecord(name)))).toBe(list),
);

const TAKES = "This takes 5.1% of this period's budget, and 5% is free.";

test.each<[number, string[], string | undefined]>([
  [50, ['a'], undefined],
  [51, [], undefined],
  [51, ['a'], `${TAKES} Another 9% is held back until task/a has its answer.`],
  [51, ['a', 'b'], `${TAKES} Another 18% is held back until task/a, task/b have their answers.`],
])('with 50 of 1000 free, a question of %i beside the runs %j', (microRho, names, message) => {
  const holds = names.map((name) => ({ record: aRecord(name), usage: 'analytics', microRho: 90 }));
  const refusal = holdRefusal(microRho, holds, aBudget({ left: 50 }));
  expect(refusal && [refusal instanceof Delay, refusal.code, refusal.message]).toEqual(
    message && [true, 'BudgetHeldBack', message],
  );
});
