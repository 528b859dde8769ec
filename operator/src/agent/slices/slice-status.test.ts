import { expect, test } from 'vitest';
import type { Slice, SliceStatus } from '@scs/protocol/resources';
import { MemoryCluster } from '../../kube/testing/memory-cluster.ts';
import { STATUS_DELAY_MS, SliceStatusWriter } from './slice-status.ts';

const slice = (status?: SliceStatus): Slice => ({
  apiVersion: 'scp.symphony.foundation/v1alpha1',
  kind: 'Slice',
  metadata: { name: 'coffee-u1-shoppers', namespace: 'alder', uid: 'slice-uid' },
  spec: {
    taskUid: 'u1',
    taskName: 'coffee',
    taskNamespace: 'roastery',
    role: 'slice',
    vault: 'shoppers',
    envelopeDigest: '0'.repeat(64),
    deadline: '2026-01-01T00:00:00Z',
  },
  ...(status && { status }),
});
const setUp = () => {
  const seen = { now: 0, written: [] as (string | undefined)[], events: [] as string[] };
  const cluster = new MemoryCluster([slice()]);
  cluster.onWrite = () => seen.written.push(cluster.all<Slice>()[0]!.status?.reason);
  const news = new SliceStatusWriter({
    cluster,
    events: { record: ({ reason }) => void seen.events.push(reason) },
    now: () => seen.now,
  });
  return { seen, news };
};

test('a slice that does its work within seconds costs no write and no event', async () => {
  const { seen, news } = setUp();
  for (const reason of ['PodCreated', 'PodStarting', 'EnclaveReady', 'OutputReleased', 'TaskMovedOn']) {
    expect(await news.report(slice(), { reason })).toBe(STATUS_DELAY_MS);
    seen.now += STATUS_DELAY_MS - 1;
  }
  expect([seen.written, seen.events]).toEqual([[], []]);
});

test('what lasts is written once, when it is due', async () => {
  const { seen, news } = setUp();
  await news.report(slice(), { reason: 'EnclaveReady' });
  seen.now = 1_000;
  expect(await news.report(slice(), { reason: 'EnclaveReady' })).toBe(STATUS_DELAY_MS - 1_000);
  seen.now = STATUS_DELAY_MS;
  expect(await news.report(slice(), { reason: 'EnclaveReady' })).toBeUndefined();
  expect(await news.report(slice({ reason: 'EnclaveReady' }), { reason: 'EnclaveReady' })).toBeUndefined();
  expect([seen.written, seen.events]).toEqual([['EnclaveReady'], []]);
});

test('T6: trouble is said at once, with one event', async () => {
  const { seen, news } = setUp();
  await news.report(slice(), { reason: 'Unschedulable', message: 'no node' });
  await news.report(slice({ reason: 'Unschedulable', message: 'no node' }), {
    reason: 'Unschedulable',
    message: 'none of two nodes',
  });
  expect([seen.written, seen.events]).toEqual([['Unschedulable', 'Unschedulable'], ['Unschedulable']]);
});

test('among many slices a step must last longer to be written', async () => {
  const { seen, news } = setUp();
  const many = Array.from({ length: 20 }, (_, i) => ({ ...slice(), metadata: { ...slice().metadata, uid: `u${i}` } }));
  for (seen.now of [0, 19_999]) for (const one of many) await news.report(one, { reason: 'EnclaveReady' });
  expect(seen.written).toEqual([]);
  seen.now = 20_000;
  await news.report(many[0]!, { reason: 'EnclaveReady' });
  expect(seen.written).toEqual(['EnclaveReady']);
});
