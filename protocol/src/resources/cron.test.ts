import { expect, test } from 'vitest';
import { CRON_FIELDS } from './cron-syntax.ts';
import { parseCron } from './cron.ts';

const UTC = (timeMs: number): number => timeMs;
const runsOf = (schedule: string, wallClock: typeof UTC, after: string, runs: number): string[] => {
  const { next } = parseCron(schedule, wallClock)!;
  let timeMs = Date.parse(`${after}Z`);
  return Array.from({ length: runs }, () => new Date((timeMs = next(timeMs))).toISOString().slice(0, 16));
};

// The times are those of robfig/cron 3.0.1. The 5th is a Tuesday.
test.each([
  ['0/15 * * * *', '2027-01-05T12:15'],
  ['0 2/6 * * *', '2027-01-05T14:00'],
  ['0 6 1 1/3 *', '2027-04-01T06:00'],
  ['0 6 */1 * 1', '2027-01-11T06:00'],
  ['0 6 */2 * 1', '2027-01-07T06:00'],
  ['0 6 1 * */1', '2027-02-01T06:00'],
  ['0 6 * * SUN-SUN', '2027-01-10T06:00'],
  ['0 0 29 feb ?', '2028-02-29T00:00'],
  ['@yearly', '2028-01-01T00:00'],
])('"%s" runs next at %s, as in a CronJob', (schedule, time) => {
  expect(runsOf(schedule, UTC, '2027-01-05T12:00', 1)).toEqual([time]);
});

test.each(['60 * * * *', '0 6 * * 7', '0 6 L * *', '*/0 * * * *', '0 0 30 2 *', '0 0 6 * * 1', 'constructor'])(
  '"%s" names no time',
  (schedule) => expect(parseCron(schedule, UTC)).toBeUndefined(),
);

test('each range is taken if and only if it goes upward, however its ends are spelt', () => {
  const wrong = CRON_FIELDS.flatMap(({ least, most, names }, i) => {
    const values = Array.from({ length: most - least + 1 }, (_, offset) => offset);
    const spelt = values.flatMap((offset) =>
      [`${least + offset}`, names[offset] ?? `0${least + offset}`].map((word) => ({ offset, word })),
    );
    return spelt.flatMap((from) =>
      spelt.flatMap((to) => {
        const schedule = ['0', '0', '*', '*', '*'].with(i, `${from.word}-${to.word}`).join(' ');
        return !parseCron(schedule, UTC) === from.offset > to.offset ? [] : schedule;
      }),
    );
  });
  expect(wrong).toEqual([]);
});
