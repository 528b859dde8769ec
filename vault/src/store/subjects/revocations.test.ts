import { beforeEach, expect, test, vi } from 'vitest';
import { RevocationHolds } from './revocations.ts';

let holds: RevocationHolds;
let passed: string[];
beforeEach(() => {
  holds = new RevocationHolds();
  passed = [];
  vi.useFakeTimers();
  return () => void vi.useRealTimers();
});
const revoke = (subject: string): void => void holds.pass().then(() => passed.push(subject));
const after = async (ms: number) => {
  await vi.advanceTimersByTimeAsync(ms);
  return { isHeld: holds.isHeld, passed };
};

test('C2: without a hold, a revocation passes at once', async () => {
  revoke('ann');
  expect(await after(0)).toEqual({ isHeld: false, passed: ['ann'] });
});

test('C2: revocations wait for the last hold, and keep their order', async () => {
  holds.begin('t1');
  holds.begin('t2');
  revoke('bob');
  revoke('ann');
  holds.end('t1');
  expect(await after(0)).toEqual({ isHeld: true, passed: [] });
  holds.end('t2');
  expect(await after(0)).toEqual({ isHeld: false, passed: ['bob', 'ann'] });
  expect(vi.getTimerCount()).toBe(0);
});

test('C2: a hold ends a second after its renewal, and no revocation waits longer than a second', async () => {
  holds.begin('t');
  revoke('ann');
  expect(await after(999)).toEqual({ isHeld: true, passed: [] });
  holds.begin('t');
  expect(await after(1)).toEqual({ isHeld: true, passed: ['ann'] });
  revoke('bob');
  expect(await after(998)).toEqual({ isHeld: true, passed: ['ann'] });
  expect(await after(1)).toEqual({ isHeld: false, passed: ['ann', 'bob'] });
});
