import { expect, test } from 'vitest';
import { decidePool, type WarmPodState } from './decide-pool.ts';

const limits = { least: 1, most: 3, idleMs: 3_600_000 };
const pod = (name: string, changes: Partial<WarmPodState> = {}): WarmPodState => ({
  name,
  task: '',
  current: true,
  over: false,
  ...changes,
});
const [busy, idle] = [pod('busy', { task: 'u1' }), pod('idle')];

test.each`
  what                                    | pods                                               | input                         | create | remove
  ${'one is kept'}                        | ${[]}                                              | ${{}}                         | ${1}   | ${[]}
  ${'one is enough'}                      | ${[idle]}                                          | ${{}}                         | ${0}   | ${[]}
  ${'as many as were in use at once'}     | ${[busy]}                                          | ${{ atOnce: 2 }}              | ${1}   | ${[]}
  ${'up to the limit'}                    | ${[busy]}                                          | ${{ atOnce: 9 }}              | ${2}   | ${[]}
  ${'fewer when fewer come'}              | ${[busy, idle]}                                    | ${{ atOnce: 1 }}              | ${0}   | ${['idle']}
  ${'none after an idle hour'}            | ${[idle]}                                          | ${{ lastTaskAt: -3_600_000 }} | ${0}   | ${['idle']}
  ${'none for a Vault that is gone'}      | ${[idle]}                                          | ${{ open: false }}            | ${0}   | ${['idle']}
  ${'who serves a task is left alone'}    | ${[pod('old', { task: 'u1', current: false })]}    | ${{}}                         | ${1}   | ${[]}
  ${'other images: made again'}           | ${[pod('old', { current: false })]}                | ${{}}                         | ${1}   | ${['old']}
  ${'one that ended is replaced'}         | ${[pod('ended', { over: true, task: undefined })]} | ${{}}                         | ${1}   | ${['ended']}
  ${'though not at once'}                 | ${[]}                                              | ${{ notBefore: 1 }}           | ${0}   | ${[]}
  ${'its task tells first why one ended'} | ${[pod('ended', { over: true, task: 'u1' })]}      | ${{}}                         | ${1}   | ${[]}
`('$what', ({ pods, input, create, remove }) => {
  const decision = decidePool({ pods, atOnce: 0, lastTaskAt: 0, notBefore: 0, open: true, ...input }, limits, 0);
  expect(decision).toEqual({ create, remove });
});

test('with 0 none is warm', () =>
  expect(decidePool({ pods: [idle], atOnce: 2, lastTaskAt: 0, notBefore: 0, open: true }, { ...limits, least: 0 }, 0)).toEqual({
    create: 0,
    remove: ['idle'],
  }));
