import { expect, test } from 'vitest';
import { decidePool, poolSize, type WarmPodState } from './decide-pool.ts';

const limits = { least: 1, most: 3, idleMs: 3_600_000 };
const pod = (name: string, changes: Partial<WarmPodState> = {}): WarmPodState => ({
  name,
  task: '',
  current: true,
  over: false,
  ...changes,
});
const busy = pod('busy', { task: 'u1' });
const idle = pod('idle');

test.each`
  what                                    | pods                                               | input                         | create | remove
  ${'one is kept'}                        | ${[]}                                              | ${{}}                         | ${1}   | ${[]}
  ${'one is enough'}                      | ${[idle]}                                          | ${{}}                         | ${0}   | ${[]}
  ${'as many as its line calls for'}      | ${[busy]}                                          | ${{ size: 2 }}                | ${1}   | ${[]}
  ${'one that does not run goes first'}   | ${[idle, pod('new', { task: undefined })]}         | ${{}}                         | ${0}   | ${['new']}
  ${'fewer when fewer come'}              | ${[busy, idle]}                                    | ${{ size: 1 }}                | ${0}   | ${['idle']}
  ${'none after an idle hour'}            | ${[idle]}                                          | ${{ lastTaskAt: -3_600_000 }} | ${0}   | ${['idle']}
  ${'none for a Vault that is gone'}      | ${[idle]}                                          | ${{ open: false }}            | ${0}   | ${['idle']}
  ${'who serves a task is left alone'}    | ${[pod('old', { task: 'u1', current: false })]}    | ${{}}                         | ${1}   | ${[]}
  ${'other images: made again'}           | ${[pod('old', { current: false })]}                | ${{}}                         | ${1}   | ${['old']}
  ${'one that ended is replaced'}         | ${[pod('ended', { over: true, task: undefined })]} | ${{}}                         | ${1}   | ${['ended']}
  ${'though not at once'}                 | ${[]}                                              | ${{ notBefore: 1 }}           | ${0}   | ${[]}
  ${'its task tells first why one ended'} | ${[pod('ended', { over: true, task: 'u1' })]}      | ${{}}                         | ${1}   | ${[]}
`('$what', ({ pods, input, create, remove }) => {
  const decision = decidePool({ pods, size: 0, lastTaskAt: 0, notBefore: 0, open: true, ...input }, limits, 0);
  expect(decision).toEqual({ create, remove });
});

test('with 0 none is warm', () =>
  expect(
    decidePool({ pods: [idle], size: 2, lastTaskAt: 0, notBefore: 0, open: true }, { ...limits, least: 0 }, 0),
  ).toEqual({
    create: 0,
    remove: ['idle'],
  }));

test.each([
  ['stays for a short wait', 1, { waitedMs: 9_999 }, 1],
  ['doubles for a longer one', 1, {}, 2],
  ['stays while a pod has yet to run', 2, { stillMs: 30_000 }, 2],
  ['stays if the line will be served soon', 1, { served: 2 }, 1],
  ['doubles if it moves too slowly for that', 1, { served: 1 }, 2],
  ['doubles if it has stopped moving', 1, { served: 9, waitedMs: 40_000, stillMs: 30_000 }, 2],
  ['doubles for many short slices that are quick', 1, { behindShort: true, served: 5, waiting: 99 }, 2],
  ['stays for short slices that are slow', 1, { behindShort: true, served: 5, waitedMs: 90_000 }, 1],
  ['stops at its limit', 2, { ready: 2 }, 3],
  ['passes its limit when the line stands still', 3, { ready: 3, stillMs: 30_000 }, 6],
  ['passes its limit when a task would be late', 3, { ready: 3, waitedMs: 60_000 }, 6],
  ['gets no more pods than tasks wait', 3, { ready: 3, waitedMs: 60_000, waiting: 1 }, 4],
])('a pool %s', (_, size, line, expected) =>
  expect(
    poolSize(
      size,
      {
        waiting: 9,
        ready: 1,
        waitedMs: 10_000,
        stillMs: 0,
        served: 0,
        behindShort: false,
        patienceMs: 60_000,
        soonMs: 60_000,
        ...line,
      },
      3,
    ),
  ).toBe(expected),
);
