import { expect, test } from 'vitest';
import { Turns } from './turns.ts';

const { signal } = new AbortController();

test('work waits only for work that shares a key, even if that fails', async () => {
  const turns = new Turns();
  const started: string[] = [];
  const take = (...keys: string[]) => turns.take(keys, signal, () => Promise.resolve(started.push(keys.join(''))));
  const first = Promise.withResolvers<void>();
  const all = Promise.allSettled([turns.take(['a', 'b'], signal, () => first.promise), take('c', 'b'), take('b')]);
  expect(await take('d')).toBe(1);
  first.reject(new Error('failed'));
  expect(await all).toMatchObject([{ status: 'rejected' }, { value: 2 }, { value: 3 }]);
});

test.each([true, false])('a signal ends the wait (aborted before: %s)', async (isEarly) => {
  const turns = new Turns();
  void turns.take(['a'], signal, () => Promise.withResolvers().promise);
  const controller = new AbortController();
  if (isEarly) controller.abort();
  const waiting = turns.take(['a'], controller.signal, () => expect.unreachable());
  controller.abort();
  await expect(waiting).rejects.toMatchObject({ code: 'Interrupted' });
});
