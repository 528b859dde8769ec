import { expect, onTestFinished, test, vi } from 'vitest';
import type { Progress } from '@scs/ingest';
import { withProgressReports } from './progress.ts';

test('long work says at which of how many steps it is, until it ends', async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const said: string[] = [];
  const work = async (say: Progress): Promise<never> => {
    for (const [line, facts] of [['reading', { step: 0 }], ['storing 9 rows', { step: 1 }], ['note: none']] as const) {
      say(line, facts);
      await vi.advanceTimersByTimeAsync(10_000);
    }
    throw new Error('torn');
  };
  await expect(withProgressReports(['reading', 'storing'], (line) => void said.push(line), work)).rejects.toThrow(
    'torn',
  );
  await vi.advanceTimersByTimeAsync(60_000);
  expect(said).toEqual([
    'reading',
    'step 1 of 2, after 10 s: reading',
    'storing 9 rows',
    'step 2 of 2, after 20 s: storing 9 rows',
    'note: none',
    'step 2 of 2, after 30 s: storing 9 rows',
  ]);
});
