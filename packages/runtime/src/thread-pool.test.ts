import { Worker } from 'node:worker_threads';
import { expect, onTestFinished, test } from 'vitest';
import { ThreadFailure, ThreadPool, type ThreadReply } from './thread-pool.ts';

/** A request is a gate. The thread blocks until it is open, and crashes without one. */
const PROGRAM = `const { parentPort } = require('node:worker_threads');
  parentPort.on('message', (gate) => { Atomics.wait(gate, 0, 0); parentPort.postMessage({ isSpent: false }); });
  parentPort.postMessage({ isSpent: false });`;
const DONE = { isSpent: false };

const aPool = (): ThreadPool<ThreadReply> => {
  const start = () => Promise.resolve(new Worker(PROGRAM, { eval: true, execArgv: [] }));
  const pool = new ThreadPool({ start, maxThreads: 2, patienceMs: 20 });
  onTestFinished(() => pool.close(new Error('The test has ended.')));
  return pool;
};

const aCall = (pool: ThreadPool<ThreadReply>, signal = new AbortController().signal) => {
  const gate = new Int32Array(new SharedArrayBuffer(4));
  const { promise: isSlow, resolve: onSlow } = Promise.withResolvers<void>();
  const reply = pool.call({ requestFor: () => gate, onSlow, signal });
  const finish = (): Promise<ThreadReply> => {
    Atomics.store(gate, 0, 1);
    Atomics.notify(gate, 0);
    return reply;
  };
  return { reply, isSlow, finish };
};

test('more slow calls than threads hold up no quick one, and all of them end', async () => {
  const pool = aPool();
  const slow = [aCall(pool), aCall(pool), aCall(pool)];
  await Promise.all(slow.map(({ isSlow }) => isSlow));
  expect(await aCall(pool).finish()).toEqual(DONE);
  expect(await Promise.all(slow.map(({ finish }) => finish()))).toEqual([DONE, DONE, DONE]);
});

test('a call that is cancelled or crashes leaves the pool working', async () => {
  const pool = aPool();
  const cancel = new AbortController();
  const slow = aCall(pool, cancel.signal);
  await slow.isSlow;
  cancel.abort(new Error('cancelled'));
  await expect(slow.reply).rejects.toThrow('cancelled');
  await expect(pool.call({ requestFor: () => undefined })).rejects.toThrow(ThreadFailure);
  expect(await aCall(pool).finish()).toEqual(DONE);
});
