import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import type { Memory } from './kernel/batch.ts';
import { clearRunMemory, freeRunMemory, returnMemory, takeMemory } from './run-memory.ts';

const MIB = 1024 ** 2;

// Other test files of this process may have left a memory.
beforeEach(freeRunMemory);
afterEach(() => void vi.useRealTimers());

/** Runs a task that fills its memory, and returns that memory. */
const afterTask = async (bytes: number, otherBytes: number): Promise<Memory> => {
  const memory = await takeMemory(bytes, otherBytes);
  new Uint8Array(memory.buffer).fill(7);
  returnMemory(memory);
  await clearRunMemory();
  return memory;
};

test.each([
  ['a small memory is wiped', MIB, 0, true],
  ['a large memory is freed', 65 * MIB, 0, false],
  ['a run with records in other buffers is freed', MIB, 1, false],
])('A2: the next task finds only zeros, since %s', async (_, bytes, otherBytes, isReused) => {
  const used = await afterTask(bytes, otherBytes);
  const next = await takeMemory(MIB, 0);
  expect(next === used).toBe(isReused);
  expect(new Uint8Array(next.buffer).includes(7)).toBe(false);
});

test('a larger run gets the same memory, enlarged', async () => {
  const used = await afterTask(MIB, 0);
  const next = await takeMemory(2 * MIB + 1, 0);
  expect(next === used).toBe(true);
  expect(next.buffer.byteLength).toBeGreaterThan(2 * MIB);
});

test('an idle process gives its memory back, but not while a run has begun', async () => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  const used = await afterTask(MIB, 0);
  vi.runAllTimers();
  expect((await afterTask(MIB, 0)) === used).toBe(false);
  await takeMemory(MIB, 0);
  expect(vi.getTimerCount()).toBe(0);
});
