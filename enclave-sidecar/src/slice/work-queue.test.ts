import { getEventListeners } from 'node:events';
import { setImmediate } from 'node:timers/promises';
import { expect, test, vi } from 'vitest';
import { ExecutorQueue, type WorkItem, type WorkResult } from './work-queue.ts';

const item: WorkItem = {
  task: 't',
  plan: Uint8Array.of(1),
  snapshot: '/s',
  eligible: '/e',
  memoryLimitBytes: 1n,
  timeoutMs: 1,
  submitter: '0xa',
};
const result: WorkResult = { kind: 'failed', code: 'MemoryExceeded', message: '' };
const never = (): AbortSignal => new AbortController().signal;
const stateOf = (call: Promise<unknown>): Promise<unknown> => Promise.race([call, setImmediate('waiting')]);

test('B4: the observer hears when its work is taken, and of its overrun even after a withdrawal', async () => {
  const queue = new ExecutorQueue(7);
  const observer = { onTaken: vi.fn<() => void>(), onOverrun: vi.fn<() => Promise<void>>(async () => undefined) };
  const wanted = new AbortController();
  await queue.reportOverrun(6);
  void queue.offer(item, wanted.signal, observer);
  expect(observer.onTaken).not.toHaveBeenCalled();
  await queue.getWork(never());
  expect(observer.onTaken).toHaveBeenCalledOnce();
  wanted.abort();
  for (const round of [6, 8, 9]) await queue.reportOverrun(round);
  expect(observer.onOverrun).not.toHaveBeenCalled();
  await queue.reportOverrun(7);
  expect(observer.onOverrun).toHaveBeenCalledOnce();
});

test('C2: only the offered round is still wanted, until its result is in', async () => {
  const queue = new ExecutorQueue(7);
  const wanted = never();
  void queue.offer(item, wanted);
  const withdrawn = queue.withdrawn(7, never());
  expect(await stateOf(withdrawn)).toBe('waiting');
  expect(await stateOf(queue.withdrawn(6, never()))).toBeUndefined();
  expect(await stateOf(queue.finish(result, 7, never()))).toBe('waiting');
  expect(await stateOf(withdrawn)).toBeUndefined();
  expect(await stateOf(queue.getWork(never()))).toBe('waiting');
  expect(getEventListeners(wanted, 'abort')).toEqual([]);
});

test('withdrawing earlier work leaves later work alone', async () => {
  const queue = new ExecutorQueue(7);
  const earlier = new AbortController();
  void queue.offer(item, earlier.signal);
  void queue.offer(item, never());
  earlier.abort();
  expect(await stateOf(queue.getWork(never()))).toEqual({ ...item, round: 8 });
});

test('a closed queue keeps its first reply', async () => {
  const queue = new ExecutorQueue(7);
  const wanted = new AbortController();
  const reply = { released: false, code: 'VaultFaulty', message: '' };
  void queue.offer(item, wanted.signal);
  queue.close(reply);
  wanted.abort();
  queue.close();
  expect(await stateOf(queue.getWork(never()))).toBe(reply);
});

test('a caller that has cancelled gets nothing', async () => {
  const queue = new ExecutorQueue(7);
  const gone = AbortSignal.abort();
  void queue.offer(item, never());
  const calls = [queue.getWork(gone), queue.withdrawn(7, gone), queue.finish(result, 6, gone)];
  expect(await stateOf(Promise.all(calls))).toEqual([undefined, undefined, undefined]);
});
