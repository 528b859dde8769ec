import { expect, test } from 'vitest';
import { DAY_MS } from '@scs/protocol/core';
import type { QuestionRecord, Step } from '../records.ts';
import { dayIn, nearestTo, nextRunOf, timetableOf, timingProblem, withTiming } from './timetable.ts';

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
  ['30 * * * *', 'Europe/Berlin', '03-31T00:00', ['03-31T00:30', '03-31T01:30', '03-31T02:30']],
  ['30 * * * *', 'Europe/Berlin', '10-27T00:00', ['10-27T00:30', '10-27T01:30', '10-27T02:30']],
  ['0,30 2 * * *', 'Europe/Berlin', '03-31T00:00', ['03-31T01:00', '04-01T00:00']],
  ['0 */2 * * *', 'Europe/Berlin', '10-26T23:00', ['10-27T00:00', '10-27T03:00']],
  ['0 0 * * *', 'America/Santiago', '09-07T00:00', ['09-07T04:00', '09-08T04:00', '09-09T03:00']],
  ['45 1 * * *', 'Australia/Lord_Howe', '04-06T00:00', ['04-06T14:45', '04-07T15:15']],
])('"%s" in %s runs through the change of the clocks after %s', (schedule, timeZone, after, times) => {
  const { next } = timetableOf({ schedule, timeZone })!;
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
  const record: QuestionRecord = {
    version: 1,
    generation: 1,
    id: '',
    namespace: '',
    name: '',
    schedule,
    steps: [step],
  };
  const moved = withTiming(record, { schedule: edited }, at(changed));
  expect([0, 30 * DAY_MS].map((ms) => nextRunOf(moved, at(changed) + ms))).toEqual([at(next), at(next)]);
});

test.each([
  ['@hourly', '24 on * * *', '01-02T13:00'],
  ['@daily', '1 on * * *', '01-03T00:00'],
  ['@weekly', '1 on * * 0', '01-06T00:00'],
  ['@monthly', '1 on 1 * *', '02-01T00:00'],
  ['0,59 0,23 * * 3', '4 on * * 3', '01-02T23:00'],
])('"%s" has the pace "%s", and runs at %s', (schedule, pace, time) => {
  const timetable = timetableOf({ schedule })!;
  expect([timetable.pace, timetable.next(at('01-02T12:00'))]).toEqual([pace, at(time)]);
});

test('the next time is right in any order of asking', () => {
  const { next } = timetableOf({ schedule: '7 7 * * *' })!;
  const asked = ['01-05T08:00', '01-06T07:06', '01-06T07:07', '01-02T00:00'];
  expect(asked.map((time) => next(at(time)))).toEqual(
    ['01-06T07:07', '01-06T07:07', '01-07T07:07', '01-02T07:07'].map(at),
  );
});

test.each([
  ['0 0 * * *', '01-02T00:00', '01-04T00:00', 1],
  ['0 6 * * *', '01-02T06:00', '01-04T06:00', 1],
  ['0 6 * * *', '01-02T05:59', '01-04T06:01', 3],
])('"%s" between %s and %s leaves out both ends', (schedule, after, before, runs) => {
  expect(timetableOf({ schedule })!.count(at(after), at(before))).toBe(runs);
});

test.each([
  ['01-02T17:59', '01-02T06:00'],
  ['01-02T18:01', '01-03T06:00'],
  ['01-03T06:00', '01-03T06:00'],
])('the 06:00 nearest to %s is %s', (time, nearest) => {
  expect(nearestTo(timetableOf({ schedule: '0 6 * * *' })!, at(time))).toBe(at(nearest));
});

test('a day is that of the time zone', () => {
  expect([undefined, 'Asia/Tokyo'].map((zone) => dayIn(at('01-02T23:00'), zone))).toEqual(['2030-01-02', '2030-01-03']);
});

test('only a schedule that names no time is a problem', () => {
  const codes = [undefined, '@daily', '0 0 30 2 *'].map((schedule) => timingProblem({ schedule })?.code);
  expect(codes).toEqual([undefined, undefined, 'ScheduleInvalid']);
});

const daily = (signed: string | undefined, more: Partial<QuestionRecord> = {}): QuestionRecord => {
  const steps = signed ? [at(signed), at(signed) + DAY_MS].map((signedAtMs) => ({ signedAtMs }) as Step) : [];
  return { version: 1, generation: 1, id: '', namespace: '', name: '', schedule: '0 6 * * *', steps, ...more };
};

test.each([
  ['01-02T06:00', '01-02T12:00', '01-09T06:00'],
  ['01-02T06:00', '01-02T12:01', '01-03T06:00'],
  ['01-09T06:00', '01-02T12:00', '01-10T06:00'],
  [undefined, '01-02T12:01', '01-03T06:00'],
])('signed at %s, a change of %s counts only once it is past, and until its run', (signed, changed, next) => {
  const rescheduled = { atMs: at(changed), nextRunMs: at('01-09T06:00') };
  expect(nextRunOf(daily(signed, { rescheduled }), at('01-02T12:00'))).toBe(at(next));
});

test.each([
  ['01-02T06:00', '0 6 * * *', '0 6 * * *'],
  ['01-02T06:00', '61 6 * * *', '0 6 * * *'],
  ['01-02T06:00', undefined, undefined],
  [undefined, '61 6 * * *', '61 6 * * *'],
  [undefined, '0 7 * * *', '0 7 * * *'],
])('signed at %s, an edit to "%s" moves no run, and leaves "%s"', (signed, schedule, kept) => {
  expect(withTiming(daily(signed), { schedule }, at('01-02T12:00'))).toEqual(daily(signed, { schedule: kept }));
});

test.each([
  ['01-03T07:00', '0 17 * * *', '01-03T17:00'],
  ['01-03T07:00', '0 18 * * *', '01-03T06:00'],
  ['01-03T06:00', '0 20 * * *', '01-03T06:00'],
  ['01-03T05:00', '0 5 * * *', '01-03T05:00'],
  ['01-02T07:00', '0 17 * * *', '01-03T17:00'],
  ['01-02T07:00', '0 18 * * *', '01-02T18:00'],
])('a run of 06:00 that is moved at %s to "%s" comes at %s', (changed, schedule, next) => {
  expect(nextRunOf(withTiming(daily('01-02T06:00'), { schedule }, at(changed)), at(changed))).toBe(at(next));
});
