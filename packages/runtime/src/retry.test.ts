import { expect, test } from 'vitest';
import { AGAIN, retry } from './retry.ts';

test.each([undefined, false, 'done'])(
  'it pauses only between attempts, and ends with the result %s',
  async (result) => {
    const pauses: number[] = [];
    const clock = { sleep: async (ms: number) => void pauses.push(ms) };
    const outcome = await retry({ clock, delayMs: (count) => 10 * count }, async (count) =>
      count < 3 ? AGAIN : result,
    );
    expect({ outcome, pauses }).toEqual({ outcome: result, pauses: [10, 20] });
  },
);

test('an abort ends the pause, and the error of an attempt ends the loop', async () => {
  const stop = new AbortController();
  const retried = retry({ delayMs: () => Infinity, signal: stop.signal }, async () => {
    stop.signal.throwIfAborted();
    return AGAIN;
  });
  stop.abort(new Error('stopped'));
  await expect(retried).rejects.toThrow('stopped');
});
