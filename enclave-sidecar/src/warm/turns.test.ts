import { setImmediate } from 'node:timers/promises';
import { expect, test } from 'vitest';
import type { WorkItem, WorkResult } from '../slice/work-queue.ts';
import { Turns } from './turns.ts';

const never = new AbortController().signal;
const result: WorkResult = { kind: 'failed', code: 'PlanUnfit', message: '' };

test('A2: slices get the executor in their order, each after the files of the last are gone', async () => {
  const steps: string[] = [];
  const turns = new Turns(() => setImmediate().then(() => void steps.push('tidy')));
  const slice = async (task: string, wanted: AbortSignal): Promise<void> => {
    const { desk, takeTurn } = turns.join();
    await using turn = await takeTurn(wanted);
    if (!turn) return;
    steps.push(`open ${task}`);
    await desk.offer({ task } as WorkItem, wanted);
  };
  const cancelled = new AbortController();
  const slices = [slice('a', never), slice('b', cancelled.signal), slice('c', never)];
  cancelled.abort();
  for (let i = 0; i < 2; i++) {
    const work = await turns.getWork(never);
    if (!work || !('task' in work)) throw new Error('no work');
    steps.push(`run ${work.task}`);
    expect(await turns.finish(result, work.round, never)).toMatchObject({ released: true });
  }
  await Promise.all(slices);
  expect(steps).toEqual(['open a', 'run a', 'tidy', 'open c', 'run c', 'tidy']);
});

test('A2: no turn follows one whose files could not be removed', async () => {
  const turns = new Turns(() => Promise.reject(new Error('busy')));
  const first = await turns.join().takeTurn(never);
  const givenUp = new AbortController();
  const second = turns.join().takeTurn(givenUp.signal);
  await expect(first?.[Symbol.asyncDispose]()).rejects.toThrow('busy');
  await setImmediate();
  givenUp.abort();
  expect(await second).toBeUndefined();
});

test('B4: the overrun of a cancelled slice is its own, even when the next has the turn', async () => {
  const turns = new Turns(() => Promise.resolve());
  const heard: string[] = [];
  const offer = async (task: string, wanted: AbortSignal): Promise<void> => {
    const { desk, takeTurn } = turns.join();
    await using _ = await takeTurn(wanted);
    await desk.offer({ task } as WorkItem, wanted, {
      onTaken: () => void heard.push(`${task} reads`),
      onOverrun: async () => void heard.push(`${task} overran`),
    });
  };
  const cancelled = new AbortController();
  const first = offer('a', cancelled.signal);
  void offer('b', never);
  const work = await turns.getWork(never);
  if (!work || !('task' in work)) throw new Error('no work');
  cancelled.abort();
  await first;
  await setImmediate();
  await turns.reportOverrun(work.round);
  expect(heard).toEqual(['a reads', 'a overran']);
});
