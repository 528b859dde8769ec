import { setImmediate } from 'node:timers/promises';
import { expect, test, vi } from 'vitest';
import { anEnclave, failing, LoneSlice, OTHER } from '../testing/lone-slice.ts';
import { runSlice } from './slice.ts';

const lastReply = ({ session }: LoneSlice) => session.desk.getWork(new AbortController().signal);

test.each([
  ['this output', {}, 'delivering'],
  ['another output', { outputCommitment: OTHER }, 'waiting'],
  ['other evidence', { evidence: OTHER }, 'waiting'],
])('B3: a slice delivers only what the masters released: %s', async (_, changes, phase) => {
  const slice = await LoneSlice.start();
  const ended = runSlice(slice.session);
  await slice.entered('waiting');
  slice.showRelease(changes);
  await setImmediate();
  slice.show({ state: 'verifying' });
  expect(await ended).toBe('TaskEnded');
  expect(slice.phases.at(-1)).toBe(phase);
  expect(await lastReply(slice)).toEqual({ released: true, code: '', message: '' });
  expect(slice.vault.port.close).toHaveBeenCalledOnce();
});

test('a slice does nothing before its task is dispatched', async () => {
  const slice = await LoneSlice.start();
  slice.show({ state: 'resolving' });
  const ended = runSlice(slice.session);
  await setImmediate();
  slice.stop();
  expect(await ended).toBe('Stopped');
  expect(slice.phases).toEqual([]);
});

test.each<[string, string, (slice: LoneSlice) => unknown]>([
  ['its task has ended', 'TaskEnded', (slice) => slice.show({ state: 'rejected' })],
  [
    'the masters refuse its keys as late',
    'TaskEnded',
    ({ masters }) => vi.spyOn(masters, 'submit').mockResolvedValue({ ok: false, code: 'TooLate', message: '' }),
  ],
  [
    'another enclave has its place',
    'Replaced',
    async (slice) =>
      slice.showPart({ enclave: (await anEnclave()).record, formerEnclaves: [slice.enclave.keys.sealKey] }),
  ],
])('a slice opens nothing if %s, and ends as %s', async (_, ending, prepare) => {
  const slice = await LoneSlice.start();
  await prepare(slice);
  expect(await runSlice(slice.session)).toBe(ending);
  expect(slice.vault.port.openSlice).not.toHaveBeenCalled();
});

test('A2: in a warm pod, a slice counts only in its turn, and gives it back', async () => {
  const refused = await LoneSlice.start();
  refused.vault.verdict = () => 'TooLate';
  await runSlice({ ...refused.session, takeTurn: async () => undefined });
  expect(refused.runs).toEqual([]);

  const slice = await LoneSlice.start();
  const giveBack = vi.fn<() => Promise<void>>(async () => expect(slice.runs).toHaveLength(1));
  slice.vault.verdict = () => 'TooLate';
  expect(await runSlice({ ...slice.session, takeTurn: async () => ({ [Symbol.asyncDispose]: giveBack }) })).toBe(
    'TaskEnded',
  );
  expect(giveBack).toHaveBeenCalledOnce();
});

test('B4: the Vault and the executor both hear of a failure', async () => {
  const slice = await LoneSlice.start();
  slice.execute = failing;
  await expect(runSlice(slice.session)).rejects.toMatchObject({ code: 'MemoryExceeded' });
  expect(slice.vault.port.reportIncident.mock.calls).toMatchObject([[{ code: 'MemoryExceeded' }, {}]]);
  expect(await lastReply(slice)).toEqual({ released: false, code: 'MemoryExceeded', message: 'too little' });
});

test('A3: the message of an unexpected error is not passed on', async () => {
  const slice = await LoneSlice.start();
  const takeTurn = () => Promise.reject(new TypeError('a record'));
  await expect(runSlice({ ...slice.session, takeTurn })).rejects.toThrow(TypeError);
  expect(await lastReply(slice)).toEqual({ released: false, code: 'TypeError', message: 'the slice failed' });
});

test('a slice that is stopped while it counts has no fault', async () => {
  const slice = await LoneSlice.start();
  const ended = runSlice(slice.session);
  await slice.entered('running');
  slice.stop();
  expect(await ended).toBe('Stopped');
  expect(slice.vault.releases).toEqual([]);
});
