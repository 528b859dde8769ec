/** Tests that a busy primary gets limited extra time, and an idle one gets none (N6). */
import { expect, test } from 'vitest';
import { fakeClock } from '@scs/runtime/testing/fake-clock.ts';
import { FailoverDelay } from './failover-delay.ts';

const MS = 4_000;
const begin = () => {
  const clock = fakeClock(0);
  const patience = new FailoverDelay(clock, MS);
  const showsAnother = (): void => {
    patience.markDecided('another');
    patience.markWritten('another');
  };
  return { clock, patience, showsAnother };
};

test('N6: nothing is left to a primary that shows nothing', () => {
  const { patience } = begin();
  patience.markDecided('one');
  expect(patience.shouldLeaveToPrimary('one')).toBe(false);
});

test('N6: while others come right it is left to the primary, and no longer', () => {
  const { clock, patience, showsAnother } = begin();
  patience.markDecided('one');
  clock.advance(MS);
  showsAnother();
  clock.advance(MS);
  expect(patience.shouldLeaveToPrimary('one')).toBe(true);
  clock.advance(1);
  expect(patience.shouldLeaveToPrimary('one')).toBe(false);
});

test('N6: four times the patience is the most, though it is decided again all the time', () => {
  const { clock, patience, showsAnother } = begin();
  const left = [1, 2, 3, 4].map(() => {
    patience.markDecided('one');
    clock.advance(MS);
    showsAnother();
    return patience.shouldLeaveToPrimary('one');
  });
  expect(left).toEqual([true, true, true, false]);
});

test('N6: what is wrong though nothing was decided is nobody’s work in hand', () => {
  const { patience, showsAnother } = begin();
  showsAnother();
  expect(patience.shouldLeaveToPrimary('forged')).toBe(false);
});

test('N6: both that follow find their share of what a primary never shows', () => {
  const clock = fakeClock(0);
  const followers = [0, 1].map(() => ({ patience: new FailoverDelay(clock, MS), repaired: 0 }));
  const undone = new Map<string, number>();
  for (let second = 0; second < 120; second += 1) {
    undone.set(`task/${second}`, second);
    for (const { patience } of followers) patience.markDecided(`task/${second}`);
    clock.advance(1_000);
    const looking = followers[second % 2]!;
    for (const [task, since] of undone) {
      if ((second - since) * 1_000 < MS || looking.patience.shouldLeaveToPrimary(task)) continue;
      looking.repaired += 1;
      undone.delete(task);
      for (const { patience } of followers) patience.markWritten(task);
    }
  }
  expect(Math.min(...followers.map(({ repaired }) => repaired))).toBeGreaterThan(40);
});

test.each([
  [16, 0],
  [26, 3_000],
  [1_000, 30_000],
])('N6: with %i things owed, a step is put off for %i ms, and twice that by those that follow', (owed, ms) => {
  const { patience } = begin();
  for (let i = 0; i < owed; i++) patience.markDecided(`task/${i}`);
  expect([patience.deferMs('task/0', true), patience.deferMs('task/0', false)]).toEqual([ms, 2 * ms]);
  expect(patience.deferMs('task/altered-by-hand', true)).toBe(0);
});
