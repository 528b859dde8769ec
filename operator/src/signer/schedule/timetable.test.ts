import { expect, test } from 'vitest';
import { DAY_MS } from '@scs/protocol/core';
import type { QuestionRecord, Step } from '../records.ts';
import { nextRunOf, timetableOf, timingProblem, withTiming } from './timetable.ts';

/** In 2030, Berlin skips from 02:00 to 03:00 on 31 March, and repeats that hour on 27 October. */
const at = (time: string): number => Date.parse(`2030-${time}Z`);

test.each([
  ['follows summer time', '0 6 * * 1', '03-24T00:00', ['03-25T05:00', '04-01T04:00']],
  ['runs a skipped time at the change', '30 2 * * *', '03-30T00:00', ['03-30T01:30', '03-31T01:00', '04-01T00:30']],
  ['runs a repeated time once', '30 2 * * *', '10-26T12:00', ['10-27T00:30', '10-28T01:30']],
  ['runs no time again for a retry in the repeated hour', '30 2 * * *', '10-27T01:10', ['10-28T01:30']],
])('Berlin %s', (_, schedule, after, times) => {
  const { next } = timetableOf({ schedule, timeZone: 'Europe/Berlin' })!;
  let timeMs = at(after);
  expect(times.map(() => (timeMs = next(timeMs)))).toEqual(times.map(at));
});

test.each([
  ['@weekly', undefined],
  ['@monthly', 'Asia/Tokyo'],
  ['* 6 * * 1', undefined],
  ['0  6 13 * FRI', 'America/New_York'],
  ['30 2 * * *', 'Europe/Berlin'],
  ['@hourly', 'Europe/Berlin'],
  ['5/20 8-9 ? 10 *', undefined],
])('the runs of "%s" in %s are counted as they come', (schedule, timeZone) => {
  const { next, count } = timetableOf({ schedule, timeZone })!;
  const [afterMs, beforeMs] = [at('10-21T06:30'), at('11-04T06:10')];
  let runs = 0;
  for (let timeMs = next(afterMs); timeMs < beforeMs; timeMs = next(timeMs)) runs++;
  expect([count(afterMs, beforeMs), runs > 0]).toEqual([runs, true]);
});

test.each([
  ['61 * * * *', undefined, 'as in "0 6 * * 1"'],
  ['0 6 * * 1', 'Europe/Berln', 'spec.timeZone "Europe/Berln" is no time zone'],
])('"%s" in %s is refused with an example', (schedule, timeZone, words) => {
  expect(timingProblem({ schedule, timeZone })?.message).toContain(words);
});

// 7 January is a Monday.
test.each([
  ['0 6 * * 1', '01-07T06:00', '01-10T12:00', '0 7 * * 1', '01-14T07:00'],
  ['0 6 * * 1', '01-07T06:00', '01-07T06:30', '0 7 * * 1', '01-14T07:00'],
  ['0 7 * * 1', '01-07T07:00', '01-14T06:30', '0 6 * * 1', '01-14T06:00'],
  ['0 6 * * 1', '01-07T06:00', '01-14T06:30', '0 7 * * 1', '01-14T07:00'],
  ['0 6 * * 1', '01-07T06:00', '01-17T12:00', '0 7 * * 1', '01-14T06:00'],
  ['0 6 * * 1', '01-07T06:00', '01-12T12:00', '0 6 * * 5', '01-18T06:00'],
  ['0 6 * * 1', '01-06T12:00', '01-06T13:00', '0 7 * * 1', '01-07T07:00'],
  ['0 6 * * 1', '01-07T06:00', '01-10T12:00', '@daily', '01-11T00:00'],
  [undefined, '01-01T06:00', '01-07T06:01', '0 6 * * 1', '01-14T06:00'],
])('"%s", run at %s and changed at %s to "%s", runs next at %s', (schedule, signed, changed, edited, next) => {
  const step = { signedAtMs: at(signed) } as Step;
  const record: QuestionRecord = { version: 1, id: '', namespace: '', name: '', schedule, steps: [step] };
  const moved = withTiming(record, { schedule: edited }, at(changed));
  expect([0, 30 * DAY_MS].map((ms) => nextRunOf(moved, at(changed) + ms))).toEqual([at(next), at(next)]);
});
