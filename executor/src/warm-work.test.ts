import { create } from '@bufbuild/protobuf';
import { status } from '@grpc/grpc-js';
import { expect, test } from 'vitest';
import { FinishReplySchema, WorkSchema } from '@scs/proto';
import { silent } from '@scs/runtime/testing/loggers.ts';
import { workInWarmPod } from './warm-work.ts';

/**
 * Returns the tasks that one process works on. Its sidecar offers them in order, and does not
 * answer for `away`. After a name that ends in `+`, it asks the executor to run again. A name's
 * submitter follows its `@`.
 */
const served = async (offers: readonly string[], alwaysFresh: boolean): Promise<string[]> => {
  const waiting = [...offers];
  const done = [] as string[];
  const reply = async ({ round = 0 }) => {
    done.push(offers[round]!);
    return create(FinishReplySchema, offers[round]!.endsWith('+') ? { code: 'RunAgain' } : { released: true });
  };
  const getWork = async () => {
    const round = offers.length - waiting.length;
    const task = waiting.shift()!.replace('+', '');
    if (task === 'away') throw Object.assign(new Error('no work'), { code: status.UNAVAILABLE });
    const [, submitter = ''] = task.split('@');
    return create(WorkSchema, { task, submitter, round, module: new Uint8Array(task.startsWith('module') ? 8 : 0) });
  };
  const never = () => new Promise<never>(() => undefined);
  const ports = {
    enclave: { getWork, finish: reply, fail: reply, withdrawn: never, reportOverrun: never },
    plans: { prepare: async () => undefined, run: () => Promise.reject(new Error('there is no plan')) },
    sleep: async () => undefined,
    stopped: () => waiting.length === 0,
    log: silent,
    program: '',
  };
  await workInWarmPod(ports, alwaysFresh);
  return done;
};

test.each`
  what                                         | offers                             | fresh    | done
  ${'stays for tasks without code'}            | ${['a', 'b+', 'b', 'c']}           | ${false} | ${['a', 'b+', 'b', 'c']}
  ${'stays for one submitter'}                 | ${['a@ann', 'b@ann']}              | ${false} | ${['a@ann', 'b@ann']}
  ${'leaves another submitter to a fresh one'} | ${['a@ann', 'b@bob', 'c@ann']}     | ${false} | ${['a@ann']}
  ${'also after a task that was withdrawn'}    | ${['a@ann+', 'b@bob', 'b@bob']}    | ${false} | ${['a@ann+']}
  ${'leaves a module to a fresh one'}          | ${['a', 'module', 'b']}            | ${false} | ${['a']}
  ${'also in the middle of another task'}      | ${['a+', 'module', 'module', 'b']} | ${false} | ${['a+']}
  ${'ends after a module'}                     | ${['module+', 'module', 'a']}      | ${false} | ${['module+', 'module']}
  ${'ends when its module is withdrawn'}       | ${['module+', 'a', 'a']}           | ${false} | ${['module+']}
  ${'serves one task if that is the choice'}   | ${['a+', 'a', 'b']}                | ${true}  | ${['a+', 'a']}
  ${'waits for its sidecar'}                   | ${['away', 'away', 'module', 'a']} | ${false} | ${['module']}
`('A2: a process $what', async ({ offers, fresh, done }) => expect(await served(offers, fresh)).toEqual(done));
