import { status } from '@grpc/grpc-js';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { EnclaveFault } from '../fault.ts';
import type { EnclaveSession } from '../session.ts';
import { TestGroup } from '../testing/group.ts';
import { alder } from '../testing/three-slices.ts';
import { IncidentReporter } from './incidents.ts';
import { VaultFault } from './sealed-input.ts';

let group: TestGroup;
let session: EnclaveSession;
beforeAll(async () => {
  group = await TestGroup.start();
  await group.slice(alder, {
    idle: true,
    run: (started) => {
      session = started;
      return Promise.resolve('TaskEnded');
    },
  });
});
afterAll(() => group[Symbol.asyncDispose]());

interface Circumstances extends Partial<EnclaveSession> {
  readonly error?: Error;
  readonly hasRead?: boolean;
  readonly cancelsInCall?: boolean;
  /** How the first calls to the Vault fail. */
  readonly failures?: readonly status[];
}
const faulty = new EnclaveFault('ExecutorFaulty', 'It failed.');
const cancelled = { signal: AbortSignal.abort() };

test.each<[string, string[], Circumstances]>([
  ['in a cancelled task', ['ExecutorFaulty'], cancelled],
  ['whose task is cancelled during the report', ['ExecutorFaulty'], { cancelsInCall: true }],
  ['that nobody expected', ['Unexpected'], { error: new Error('a record') }],
  ['that the cancellation caused', [], { ...cancelled, error: new Error('aborted') }],
  ['that the Vault caused', [], { error: new VaultFault('InputsGone', 'They are gone.') }],
  ['before any record was read', [], { hasRead: false }],
  ['while the Vault restarts', ['ExecutorFaulty'], { failures: [status.UNAVAILABLE, status.UNAVAILABLE] }],
  ['beside an older Vault', [], { failures: [status.UNIMPLEMENTED] }],
])('B4: of a failure %s, the Vault hears %j', async (_, codes, circumstances) => {
  const { error = faulty, hasRead = true, cancelsInCall, failures = [], ...changes } = circumstances;
  const heard: string[] = [];
  const task = new AbortController();
  let calls = 0;
  const reporter = new IncidentReporter(
    { ...session, signal: task.signal, ...changes },
    {
      reportWork: async () => ({ $typeName: 'scs.v1.ReportWorkReply' }),
      reportIncident: async ({ code = '' }, options) => {
        if (cancelsInCall) task.abort();
        const failure = options?.signal?.aborted ? status.CANCELLED : failures[calls++];
        if (failure !== undefined) throw Object.assign(new Error('no answer'), { code: failure });
        heard.push(code);
        return { $typeName: 'scs.v1.ReportIncidentReply' };
      },
    },
  );
  if (hasRead) reporter.onTaken();
  await reporter.onError(error);
  expect(heard).toEqual(codes);
});
