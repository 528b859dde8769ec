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
  chargedBefore: '1',
  warnings: [{ code: 'incomplete-result', severity: 'warning', text: 'Two of three.' }],
  unsent: '{}',
};
const RECORD: QuestionRecord = { version: 1, id: 'ab', namespace: 'roastery', name: 'buyers', ...COST, steps: [STEP] };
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
