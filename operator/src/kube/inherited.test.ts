import { expect, test } from 'vitest';
import { inheriting } from './inherited.ts';
import type { KubeObject } from './objects.ts';
import { MemoryCluster } from './testing/memory-cluster.ts';

const VALUES = {
  commonLabels: { app: 'house', team: 'all' },
  podLabels: { team: 'pods' },
  podAnnotations: { scan: 'no' },
};
const metadata = { name: 'a', labels: { app: 'own' } };
const ofObjects = { name: 'a', labels: { app: 'own', team: 'all' } };
const ofPods = { name: 'a', labels: { app: 'own', team: 'pods' }, annotations: { scan: 'no' } };

test.each(['create', 'apply', 'replace'] as const)("%s adds the values, and an object's own win", async (verb) => {
  const version = verb === 'replace' ? { resourceVersion: '1' } : {};
  const sent = async <T extends KubeObject>(object: T): Promise<T> => {
    const cluster = new MemoryCluster(verb === 'replace' ? [object] : []);
    await inheriting(cluster, VALUES)[verb]({ ...object, metadata: { ...metadata, ...version } });
    return cluster.written<T>(verb)[0]!;
  };
  expect((await sent({ apiVersion: 'v1', kind: 'Pod', metadata })).metadata).toEqual({ ...ofPods, ...version });
  const set = await sent({ apiVersion: 'apps/v1', kind: 'StatefulSet', metadata, spec: { template: { metadata } } });
  expect([set.metadata, set.spec.template.metadata]).toEqual([{ ...ofObjects, ...version }, ofPods]);
});

test('an object that was read is written back with its own metadata', async () => {
  const cluster = new MemoryCluster();
  const register = cluster.put({ apiVersion: 'v1', kind: 'ConfigMap', metadata });
  expect(await inheriting(cluster, VALUES).replace(register)).toEqual(register);
});
