import { hostname } from 'node:os';
import { status } from '@grpc/grpc-js';
import { expect, test } from 'vitest';
import { MastersUnavailable } from '@scs/proto';
import { EnclaveFault } from '../fault.ts';
import type { EnclaveSession } from '../session.ts';
import { LoneSlice } from '../testing/lone-slice.ts';
import { IncidentReporter } from './incidents.ts';
import { VaultFault } from './sealed-input.ts';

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
  ['in a review', [], { role: 'review' }],
  ['that the masters caused', [], { error: new MastersUnavailable('a leaf', undefined) }],
  ['in a cancelled task whose Vault is away', [], { ...cancelled, failures: [status.UNAVAILABLE] }],
])('B4: of a failure %s, the Vault hears %j', async (_, codes, circumstances) => {
  const { error = faulty, hasRead = true, cancelsInCall, failures = [], ...changes } = circumstances;
  const { session } = await LoneSlice.start();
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

test.each([
  'ColumnMissing',
  'ColumnTypeUnfit',
  'ExecutorTimeout',
  'ModelUnfit',
  'PlanUnfit',
  'ProgramRefused',
  'ScratchFull',
  'VaultFaulty',
])('B4: no record decides %s, so it is no incident', async (code) => {
  const { session, vault } = await LoneSlice.start();
  const reporter = new IncidentReporter(session, vault.port);
  reporter.onTaken();
  await reporter.onError(new EnclaveFault(code, 'It failed.'));
  expect(vault.port.reportIncident).not.toHaveBeenCalled();
});

test.each(['key', undefined])('B4: an overrun under the lead %s is reported until the Vault takes it', async (lead) => {
  const { session, vault, sleeps, warnings } = await LoneSlice.start();
  const { reportWork, reportIncident } = vault.port;
  reportWork.mockRejectedValue(new Error('away'));
  reportIncident.mockRejectedValueOnce(new Error('away')).mockRejectedValueOnce('away');
  const reporter = new IncidentReporter(session, vault.port, lead);
  reporter.onTaken();
  await reporter.onOverrun();
  const slice = { task: session.task, lead: lead ?? '' };
  expect(reportWork.mock.calls).toEqual([[{ ...slice, pod: hostname() }, { timeoutMs: 5_000 }]]);
  expect(reportIncident.mock.calls[2]).toEqual([{ ...slice, code: 'CpuOverrun' }, { timeoutMs: 5_000 }]);
  expect(sleeps).toEqual([200, 400]);
  expect(warnings).toEqual(['Error', 'Unknown'].map((code) => ({ code, incident: 'CpuOverrun' })));
});
