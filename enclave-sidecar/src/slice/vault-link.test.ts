import { status } from '@grpc/grpc-js';
import { expect, test, vi } from 'vitest';
import { encodeCanonical } from '@scs/protocol/core';
import type { TaskRecord } from '@scs/protocol/task';
import { faultOf } from '../fault.ts';
import { LoneSlice, OTHER, VAULT } from '../testing/lone-slice.ts';
import { refusing } from '../testing/scripted-vault.ts';
import { isSnapshotReplaced, VaultLink } from './vault-link.ts';

const OUTAGE = 20;
const WAITED_OUT = [
  'AlreadyStored',
  'Busy',
  'EnclaveMissing',
  'EnclaveReplaced',
  'JournalBehind',
  'MastersUnavailable',
  'NotReady',
  'SealInvalid',
  'TaskUnknown',
  'TimedOut',
  'TooLate',
  'Unavailable',
];
const FINAL = [
  'HostNotPermitted',
  'InputsGone',
  'JoinChanged',
  'NoBucket',
  'ScratchFull',
  'SnapshotReplaced',
  'SubmitterSuspended',
  'TaskChanged',
  'TaskExpired',
  'TaskStopped',
  'TooManyRuns',
];

/** Makes a call that fails for a while. Returns how it ended, and after how many tries. */
const outcomeOf = async (link: VaultLink, reason: string, code = status.FAILED_PRECONDITION) => {
  const error = Object.assign(new Error(reason), { code, details: `${reason}: not now` });
  let tries = 0;
  const ending = await link
    .retry(() => (++tries > OUTAGE ? Promise.resolve('answered') : Promise.reject(error)))
    .catch((thrown: unknown) => faultOf(thrown).code);
  return [ending, tries];
};

test('a slice waits for a Vault that lags or is away, and gives up on other refusals', async () => {
  const link = (await LoneSlice.start()).link();
  for (const reason of WAITED_OUT) expect(await outcomeOf(link, reason)).toEqual(['answered', OUTAGE + 1]);
  for (const reason of FINAL) expect(await outcomeOf(link, reason)).toEqual([reason, 1]);
  expect(await outcomeOf(link, 'Away', status.UNAVAILABLE)).toEqual(['answered', OUTAGE + 1]);
  expect(await outcomeOf(link, 'Unforeseen')).toEqual(['Unforeseen', 9]);
  expect(await outcomeOf(link, 'no code')).toEqual(['VaultRefused', 9]);
  for (const reason of ['a Code', 'Code 7']) expect(await outcomeOf(link, reason)).toEqual(['VaultRefused', 9]);
});

test('each failed attempt is cancelled and logged by its code, and the pauses grow', async () => {
  const slice = await LoneSlice.start();
  const attempt = vi.fn<(options: { signal: AbortSignal }) => Promise<boolean>>(async ({ signal }) => signal.aborted);
  attempt.mockImplementationOnce(refusing('Busy: later'));
  for (const error of [
    new TypeError('a record'),
    'a record',
    Object.assign(new Error('bare'), { code: status.FAILED_PRECONDITION }),
  ])
    attempt.mockRejectedValueOnce(error);
  expect(await slice.link().retry(attempt)).toBe(false);
  expect(attempt.mock.calls.map(([{ signal }]) => signal.aborted)).toEqual([true, true, true, true, true]);
  expect(slice.warnings).toEqual(
    ['Busy', 'TypeError', 'Unknown', 'VaultRefused'].map((code) => ({ code, vault: VAULT })),
  );
  expect(slice.sleeps).toEqual([200, 400, 800, 1_600]);
});

test('a call that is not wanted any more blames no Vault, and is not made again', async () => {
  const link = (await LoneSlice.start()).link();
  const wanted = new AbortController();
  const attempt = vi.fn<() => never>(() => {
    wanted.abort('unwanted');
    return refusing('InputsGone: erased')();
  });
  await expect(link.retry(attempt, wanted.signal)).rejects.toBe('unwanted');
  await expect(link.retry(attempt, wanted.signal)).rejects.toBe('unwanted');
  expect(attempt).toHaveBeenCalledOnce();
});

test("a refusal keeps 500 characters of the Vault's sentence", async () => {
  const link = (await LoneSlice.start()).link();
  const error = await link.retry(refusing(`InputsGone: why: ${'x'.repeat(600)}`)).catch((thrown: unknown) => thrown);
  expect(faultOf(error)).toEqual({ code: 'InputsGone', message: `Vault birch/shoppers: why: ${'x'.repeat(495)}` });
  expect([error, { code: 'SnapshotReplaced' }].map(isSnapshotReplaced)).toEqual([false, false]);
});

test.each<[string, (record: TaskRecord) => TaskRecord]>([
  ['an envelope', ({ envelope: _envelope, ...record }) => record],
  ['a plan', ({ plan: _plan, ...record }) => record],
  ['this Vault', (record) => ({ ...record, parts: record.parts.slice(0, 1) })],
])('a task without %s is unfit', async (_, change) => {
  const { session, record } = await LoneSlice.start();
  expect(() => new VaultLink(session, change(record))).toThrow(expect.objectContaining({ code: 'TaskUnfit' }));
});

test('each request names its task, its enclave and the snapshot that it holds', async () => {
  const slice = await LoneSlice.start();
  const { port, snapshot } = slice.vault;
  const link = slice.link();
  await link.open();
  await link.open(snapshot, true);
  await link.openAsHelper(OTHER, slice.enclave.proof);
  await link.readSubjects(snapshot, Uint32Array.of(2, 11));
  const own = { task: slice.record.uid, sealKey: slice.enclave.keys.sealKey };
  expect(port.openSlice.mock.calls.map(([request]) => request)).toEqual([
    { ...own, readsRanges: true, held: '', hold: false },
    { ...own, readsRanges: true, held: snapshot.commitment, hold: true },
    { ...own, readsRanges: true, sealKey: OTHER, helper: encodeCanonical(slice.enclave.proof) },
  ]);
  expect(port.readSubjects.mock.lastCall![0]).toEqual({ ...own, snapshot: snapshot.commitment, subjects: [2, 11] });
  expect(slice.phases).toEqual(['opening', 'opening', 'opening']);
});

test('A2: a reply of another kind is refused, so a helper takes no noise seed', async () => {
  const slice = await LoneSlice.start();
  const { port, snapshot } = slice.vault;
  const link = slice.link();
  const honest = port.openSlice.getMockImplementation()!;
  port.openSlice.mockImplementation(({ helper }) => honest(helper ? {} : { helper: Uint8Array.of(1) }));
  port.readSubjects.mockImplementation(() => honest({}));
  await expect(link.open()).rejects.toThrow(/another reply/);
  await expect(link.openAsHelper(OTHER, slice.enclave.proof)).rejects.toThrow(/another reply/);
  await expect(link.readSubjects(snapshot, Uint32Array.of(2))).rejects.toThrow(/another reply/);
});
