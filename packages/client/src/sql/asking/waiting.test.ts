/** How `waitForResult` bears an outage, and what it says meanwhile. */
import { expect, onTestFinished, test, vi } from 'vitest';
import type { Task } from '@scs/protocol/resources';
import { ConnectionFailure, ScsError } from '../../errors.ts';
import { ServerFailure } from '../../kube-errors.ts';
import type { KubeAccess } from '../../kube/client.ts';
import { throughOutage } from '../../kube/outage.ts';
import { waitForResult } from './waiting.ts';

const taskWith = (status: object) => ({ metadata: { name: 'fit' }, status }) as Task;
const RUNNING = taskWith({ state: 'dispatched' });
const HELD = taskWith({ state: 'dispatched', reason: 'WaitingForReturn' });
const DONE = taskWith({ state: 'completed', result: {} });
const RESET = new ConnectionFailure('It was reset.');
const FORBIDDEN = new ScsError('Forbidden', 'Not allowed.');
const resets = (length: number) => Array.from({ length }, () => RESET);

/** Each look at the Task takes half a minute, and gets the next answer. */
const waited = async (first: Task, answers: (Task | Error | 'interrupt')[], round?: Task) => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const stop = new AbortController();
  const said: string[] = [];
  let looks = 0;
  const task = async (name: string): Promise<Task> => {
    const answer = name === 'round' ? round! : answers[looks++]!;
    if (answer === 'interrupt') stop.abort();
    if (answer === 'interrupt') throw RESET;
    if (answer instanceof Error) throw answer;
    return answer;
  };
  const outcome = waitForResult(first, {
    kube: { task } as KubeAccess,
    signal: stop.signal,
    now: () => new Date(30_000 * looks),
    onProgress: ({ seconds, state, why }) => void said.push(`${seconds} ${why ?? state}`),
  }).catch((error: unknown) => error);
  await vi.runAllTimersAsync();
  return { outcome: await outcome, said };
};

test.each<[string, Parameters<typeof waited>[1], object]>([
  ['a restart', [RESET, FORBIDDEN, new ScsError('NotInstalled', ''), new ScsError('Refused', ''), DONE], DONE],
  ["a server's error", [new ServerFailure('Refused', ''), DONE], DONE],
  ['a long outage', [...resets(50), DONE], DONE],
  ['a lost right', [FORBIDDEN, DONE], { code: 'Forbidden' }],
  ['a deletion', [RESET, new ScsError('NotFound', ''), DONE], { code: 'NotFound' }],
  ['an interruption', ['interrupt', DONE], { code: 'Interrupted', message: expect.stringContaining('fit goes on') }],
  ['a failed Task', [taskWith({ state: 'timed_out', reason: 'Late', result: {} })], { code: 'Late' }],
])('the outcome of a Task that may wait for days, after %s', async (_, answers, expected) => {
  expect((await waited(HELD, answers)).outcome).toMatchObject(expected);
});

test('any other wait ends at the first failure', async () => {
  expect((await waited(RUNNING, [RESET, DONE])).outcome).toBe(RESET);
});

test('a request is repeated for ten minutes by default', async () => {
  let minutes = 0;
  const request = (): Promise<never> => {
    minutes += 5;
    return Promise.reject(RESET);
  };
  const options = { signal: new AbortController().signal, now: () => new Date(60_000 * minutes), onOutage: () => {} };
  await expect(throughOutage(request, options)).rejects.toMatchObject({ code: 'ClusterUnreachable' });
  expect(minutes).toBe(10);
});

test('an outage is reported at once and each minute, and then the state again', async () => {
  const { said } = await waited(HELD, [...resets(3), RUNNING, DONE]);
  const away = 'the API server does not answer; trying again';
  expect(said.slice(1)).toEqual([`30 ${away}`, `90 ${away}`, '120 dispatched']);
});

test.each([
  ['resolving', 'reserved', 'asked', ', waiting for birch/a'],
  ['dispatched', 'released', 'reserved', ', waiting for birch/a'],
  ['dispatched', 'ready', 'ready', ', waiting for alder/a, birch/a'],
  ['verifying', 'released', 'ready', ''],
])('the reminder of a round that is %s, with sites that are %s and %s', async (state, alder, birch, named) => {
  const rounds = [{ outcome: 'verified' }, { task: 'round', outcome: 'running' }];
  const fit = taskWith({ state: 'dispatched', training: { round: '2/7', rounds } });
  const vaults = [
    { vault: 'alder/a', state: alder },
    { vault: 'birch/a', state: birch },
  ];
  const { said } = await waited(fit, [fit, fit, DONE], taskWith({ state, vaults }));
  expect(said).toEqual(['0 round 2/7', `60 round 2/7${named}`]);
});
