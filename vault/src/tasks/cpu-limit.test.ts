import { expect, test } from 'vitest';
import { withinCpuLimit } from './cpu-limit.ts';

const LIMIT_MS = 500;

/** Its first try uses so much CPU time, and never ends. */
const stuckOnce = (usedMs: number): unknown => {
  let tries = 0;
  const work = (): string => (++tries > 1 ? 'done' : Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0));
  return withinCpuLimit(LIMIT_MS, work, () => tries * usedMs);
};

test('work that mostly waited for a core gets a second try', () => {
  expect(stuckOnce(LIMIT_MS / 10)).toBe('done');
});

test('work that computed all the time is stopped', () => {
  expect(() => stuckOnce(LIMIT_MS)).toThrow('timed out');
});
