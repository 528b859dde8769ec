import { expect, onTestFinished, test, vi } from 'vitest';
import { encodeCanonical, hex } from '@scs/protocol/core';
import { splitTask } from '@scs/protocol/log';
import { withStoredPlan } from '@scs/protocol/plan';
import { readProof, readRound } from '../result/proof.ts';
import { settledTask } from '../testing/settled-task.ts';
import { failureOf, stub } from '../testing/stubs.ts';
import { decodeBundle, readFiles } from './bundle.ts';
import { decodeTaskRecord, tryDecodeTaskRecord } from './task-record.ts';

const { files, task, record } = await settledTask();

test('installments are read up to the first gap', () => {
  const more = Object.fromEntries([1, 2, 4].map((n) => [`installment-${n}.leaf`, files['batch.leaf']!]));
  const { installments, batch, policy } = decodeBundle({ ...files, ...more, 'policy.leaf': files['batch.leaf']! });
  expect([installments, policy]).toEqual([[batch, batch], batch]);
});

test.each([
  [2 ** 20, 'none'],
  [2 ** 20 + 1, 'ProofMalformed'],
])('a file of %i bytes has the failure %s', async (size, failure) =>
  expect(await failureOf(() => decodeBundle({ ...files, 'result.sealed': new Uint8Array(size) }))).toContain(failure),
);

test.each([
  [undefined, /not admitted yet\.$/],
  [{ state: 'rejected', message: 'Too late.' }, /rejected\. Too late\.$/],
  [task.status, /within a minute/],
  [{ ...task.status, forgotten: true }, /annotate task coffee-by-age -n roastery/],
  [{ ...task.status, reason: 'ResultRefused', message: 'No quota.' }, /: No quota\.$/],
])('a missing result is explained (%#)', async (status, why) => {
  await expect(readFiles(stub({ configMap: async () => undefined }), stub({ ...task, status }))).rejects.toMatchObject({
    code: 'NoResult',
    message: expect.stringMatching(why),
  });
});

const decoded = (change: object) =>
  tryDecodeTaskRecord({ value: hex(encodeCanonical({ ...withStoredPlan(record), ...change })) });

test('a record may have the fields of rare events', () => {
  const rare = {
    rejection: { code: 'FeeAboveMaximum' },
    profile: 'pilot',
    chainless: true,
    wide: true,
    quantileRanges: true,
    hold: { needed: 2, hasWaited: true, vaults: 3, price: 1n, vaultPart: 1n },
    readmission: { height: 1n, time: 1 },
    reservedEpoch: 2,
    replenished: 2,
    epoch: 2,
    verifiedEpoch: 2,
    aggregator: 2,
    aggregatorRestarts: 2,
    dividend: { epoch: 2, share: 1n },
    warnings: ['Old.'],
    leftOut: [],
    joinHosts: ['alder'],
    missedBy: ['alder/a'],
    standbyAggregators: [],
    formerAggregatorEnclaves: [],
    reviews: [],
    unsupplied: [{ vault: 'alder/a', columns: ['t.x'] }],
    history: [{ ...record.history[0], reason: 'Late' }],
    parts: [{ ...record.parts[0], missedBefore: 'Late', refusal: { code: 'Late', message: 'Late.' } }],
  };
  expect(decoded(rare)).toMatchObject(rare);
});

const ADDRESS = `0x${'a'.repeat(64)}`;

test.each([
  { rejection: { code: 'Invented' } },
  { rejection: null },
  { rejection: 'code' },
  { uid: 'xa' },
  { uid: 'ax' },
  { envelope: 'a'.repeat(65) },
  { affiliation: `${ADDRESS}a` },
  { affiliation: ` ${ADDRESS}` },
  { history: [] },
])('a record with %j is malformed', (change) => expect(decoded(change)).toBeUndefined());

test("a wide record's lists must be those that its head names", () => {
  const wide = { ...record, wide: true as const };
  const value = hex(splitTask(wide).head);
  const { task: leaf } = decodeBundle({ ...files, 'parts.json': encodeCanonical(withStoredPlan(wide)) });
  expect(decodeTaskRecord({ ...leaf, value })).toEqual(wide);
  expect(() =>
    decodeTaskRecord({ value, lists: encodeCanonical({ ...withStoredPlan(wide), parts: wide.parts.slice(1) }) }),
  ).toThrow('parts.json');
});

const { signal } = new AbortController();
const withoutWaits = async <T>(work: () => Promise<T>): Promise<T> => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  return (await Promise.all([work(), vi.runAllTimersAsync()]))[0];
};

test.each([
  [{}, {}, 1],
  [{ state: 'verifying' }, {}, 23],
  [{ result: { configMap: 'a', provisional: true } }, {}, 23],
  [{}, { 'batch.leaf': undefined }, 23],
])('a proof is read again only while it lags behind the status (%#)', async (status, change, reads) => {
  const configMap = vi.fn<() => Promise<object>>(async () => ({ ...files, ...change }));
  await withoutWaits(() =>
    readProof(stub({ task: async () => ({ ...task, status: { ...task.status, ...status } }), configMap }), 'a', signal),
  );
  expect(configMap).toHaveBeenCalledTimes(reads);
});

test.each([
  [undefined, 'a', 'none'],
  [{ spec: {} }, 'a', 'none'],
  [undefined, 'b', 'NoResult'],
  [{ spec: { round: { of: task.metadata.uid } } }, 'a', 'NoResult'],
])("a round's result outlives its Task (%#)", async (round, name, failure) => {
  const kube = stub({
    task: async () => round,
    configMap: async (...path: string[]) => (path.join('/') === 'roastery/a-result' ? files : undefined),
  });
  expect(await withoutWaits(() => failureOf(() => readRound(kube, task, name, signal)))).toContain(failure);
});
