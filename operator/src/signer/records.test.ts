import { expect, test } from 'vitest';
import type { Secret } from '../kube/objects.ts';
import { MemoryCluster } from '../kube/testing/memory-cluster.ts';
import { Records, type QuestionRecord } from './records.ts';

const LABEL = 'scp.symphony.foundation/question';
const COST = { maxFee: '10', epsilon: '0.5' };
const STEP = {
  ...COST,
  name: 'buyers-ab',
  answers: true,
  signature: 'cd',
  signedAtMs: 7,
  microRho: 125_000,
  chargedBefore: '1',
  warnings: [{ code: 'incomplete-result', severity: 'warning', text: 'Two of three.' }],
  unsent: '{}',
};
const RECORD: QuestionRecord = {
  version: 1,
  generation: 1,
  id: 'ab',
  namespace: 'roastery',
  name: 'buyers',
  ...COST,
  steps: [STEP],
};
const SECRET: Secret = {
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: { name: 'scs-question-ab', namespace: 'signer', labels: { [LABEL]: 'ab' } },
  type: LABEL,
  data: { 'question.json': btoa(JSON.stringify(RECORD)) },
};

test('a record is a Secret without an owner, and is read back whole', async () => {
  const cluster = new MemoryCluster();
  await new Records(cluster, 'signer').save(RECORD, undefined);
  expect(cluster.written('create')).toEqual([SECRET]);
  expect(await new Records(cluster, 'signer').all()).toEqual([RECORD]);
});

test.each([
  ['type', { type: 'Opaque' }],
  ['namespace', { metadata: { ...SECRET.metadata, namespace: 'roastery' } }],
])('a Secret of another %s is no record', async (_, change) => {
  expect(await new Records(new MemoryCluster([{ ...SECRET, ...change }]), 'signer').all()).toEqual([]);
});

test.each([undefined, {}, { 'question.json': btoa(JSON.stringify({ ...RECORD, version: 2 })) }])(
  'unreadable record %# is not skipped, since its question may be paid for',
  async (data) => {
    const secret = { ...SECRET, data };
    const records = new Records(new MemoryCluster([secret]), 'signer');
    await expect(records.all()).rejects.toMatchObject({ code: 'RecordUnreadable' });
  },
);

test.each([undefined, { ...RECORD, steps: [] }])('a write from outdated record %# loses no step', async (before) => {
  const records = new Records(new MemoryCluster([SECRET]), 'signer');
  await expect(records.save({ ...RECORD, steps: [] }, before)).rejects.toMatchObject({ code: 'Conflict' });
  expect(await records.all()).toEqual([RECORD]);
});

const BUDGET = { usage: 'analytics', whole: 1_000_000, left: 1_000_000, leastCharge: 1, renewsAtMs: 9 };
const OUTAGE = { reason: 'QuorumUnreachable', message: '', isFree: true, isPassing: true, atMs: 8 };
const read = async (stored: object): Promise<QuestionRecord> => {
  const secret = { ...SECRET, data: { 'question.json': btoa(JSON.stringify(stored)) } };
  return (await new Records(new MemoryCluster([secret]), 'signer').all())[0]!;
};

test("release 8's record gets its generation, and each step the charge of its epsilon", async () => {
  const steps = [{ ...STEP, microRho: undefined }];
  expect(await read({ ...RECORD, generation: undefined, steps })).toEqual(RECORD);
});

test.each([
  ['release 9, with a retry left', { budget: BUDGET, failure: OUTAGE }, 9, { mayPass: true }],
  ['release 9, after its last retry', { budget: BUDGET, failure: OUTAGE }, 10, { mayPass: false }],
  ['release 10', { budget: BUDGET, failure: { ...OUTAGE, mayPass: true } }, 10, { mayPass: true }],
  ["release 8's step", { failure: { ...OUTAGE, mayPass: true } }, 0, { mayPass: false, needsEdit: true }],
  ["release 8's step, after an edit", { failure: { ...OUTAGE, mayPass: true, atMs: 0 } }, 0, { needsEdit: true }],
])('a failure of %s says whether it is tried again, also once it is saved', async (_, step, retries, rule) => {
  const upgraded = await read({ ...RECORD, retries, steps: [{ ...STEP, ...step }] });
  expect(upgraded.steps[0]!.failure).toEqual({ ...step.failure, ...rule });
  expect(await read(upgraded)).toEqual(upgraded);
});
