import { expect, test } from 'vitest';
import { MemoryCluster } from '../../kube/testing/memory-cluster.ts';
import { aPool, aShare, day, named } from '../testing/schedules.ts';
import { Pools } from './pools.ts';

const SHARE = aShare(5, { demand: named(5), endsAtMs: day(2), isAhead: true, lowered: { from: 9, forTask: 'b' } });
const POOL = aPool({ a: SHARE }, { name: "this year's budget" });
const metadata = { name: 'scs-schedule-shares', namespace: 'signer' };

test("each usage's pool outlasts a restart, whole and in one Secret", async () => {
  const cluster = new MemoryCluster();
  const pools = new Pools(cluster, 'signer');
  await Promise.all([pools.save('analytics', POOL), pools.save('training', aPool({}))]);
  expect(await new Pools(cluster, 'signer').all()).toEqual({ analytics: POOL, training: aPool({}) });
  expect(cluster.all('Secret')).toMatchObject([
    { apiVersion: 'v1', metadata, data: { 'shares.json': expect.any(String) } },
  ]);
});

test.each([{}, { data: {} }, { data: { 'shares.json': 'AAAA' } }])(
  'the damaged Secret %j is replaced',
  async (data) => {
    const cluster = new MemoryCluster();
    cluster.put({ apiVersion: 'v1', kind: 'Secret', metadata, ...data });
    const pools = new Pools(cluster, 'signer');
    expect(await pools.all()).toEqual({});
    await pools.save('analytics', POOL);
    expect(await pools.all()).toEqual({ analytics: POOL });
  },
);

test("a signer reads once, and can't overwrite shares that it has not seen", async () => {
  const cluster = new MemoryCluster();
  const [first, second] = [new Pools(cluster, 'signer'), new Pools(cluster, 'signer')];
  await first.save('analytics', aPool({}));
  await second.all();
  await first.save('analytics', POOL);
  expect(await second.all()).toEqual({ analytics: aPool({}) });
  await expect(second.save('training', POOL)).rejects.toMatchObject({ status: 409 });
  expect(await second.all()).toEqual({ analytics: POOL });
});
