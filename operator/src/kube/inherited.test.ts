import { expect, test } from 'vitest';
import { inheriting } from './inherited.ts';

const echo = async <T>(object: T): Promise<T> => object;
const cluster = inheriting(
  { create: echo, apply: echo, replace: echo },
  { commonLabels: { app: 'house', team: 'all' }, podLabels: { team: 'pods' }, podAnnotations: { scan: 'no' } },
);
const metadata = { name: 'a', labels: { app: 'own' } };
const ofObjects = { name: 'a', labels: { app: 'own', team: 'all' } };
const ofPods = { name: 'a', labels: { app: 'own', team: 'pods' }, annotations: { scan: 'no' } };

test.each(['create', 'apply', 'replace'] as const)("%s adds the values, and an object's own win", async (verb) => {
  expect((await cluster[verb]({ kind: 'Pod', metadata })).metadata).toEqual(ofPods);
  const set = await cluster[verb]({ kind: 'StatefulSet', metadata, spec: { template: { metadata } } });
  expect([set.metadata, set.spec.template.metadata]).toEqual([ofObjects, ofPods]);
});

test('an object that was read is written back with its own metadata', async () => {
  const register = { kind: 'ConfigMap', metadata: { ...metadata, creationTimestamp: '2026-01-01T00:00:00Z' } };
  expect(await cluster.replace(register)).toEqual(register);
});
