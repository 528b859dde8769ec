import { expect, onTestFinished, test, vi } from 'vitest';
import { withProgressReports } from './progress.ts';

test('long work says at which of how many steps it is, until it ends', async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const said: string[] = [];
  const work = async (say: (line: string) => void): Promise<never> => {
    for (const line of ['reading', 'storing 9 rows', 'note: none']) {
      say(line);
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
