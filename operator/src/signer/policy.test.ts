import { expect, test } from 'vitest';
import { errorCode } from '@scs/runtime';
import { ApiError } from '../kube/errors.ts';
import { objectPath, type ObjectRef } from '../kube/kinds.ts';
import type { KubeObject } from '../kube/objects.ts';
import { inForceSinceMs, probePolicy } from './policy.ts';
import { BINDING, DENIAL, POLICY, TestSigner } from './testing/test-signer.ts';

test.each([
  ['Forbidden', DENIAL, 'in force'],
  ['Invalid', DENIAL, 'in force'],
  ['Forbidden', DENIAL.replace("binding 'only-users'", "binding 'other'"), 'SignerPolicyMissing'],
  ['Forbidden', 'exceeded quota', 'SignerPolicyMissing'],
  ['AlreadyExists', 'it exists', 'SignerPolicyMissing'],
  ['Timeout', DENIAL, 'Timeout'],
] as const)('a probe that gets %s, "%s", means: %s', async (code, message, outcome) => {
  const { failures, context } = new TestSigner();
  failures.set('probe', new ApiError(code, 400, message));
  expect(await probePolicy(context).then(() => 'in force', errorCode)).toBe(outcome);
});

test('the probe is a dry run of a complete unsigned Task, where users apply theirs', async () => {
  const { cluster, context } = new TestSigner();
  const sent: unknown[] = [];
  cluster.onRequest = ({ object }) => sent.push(object);
  await expect(probePolicy(context)).rejects.toThrow('does not keep others from creating unsigned Tasks');
  const privacy = { epsilon: '1', minimumResultCardinality: 1 };
  const spec = { class: 'query', usage: 'analytics', sql: 'SELECT 1', privacy, maxFee: '0' };
  expect(sent).toMatchObject([{ metadata: { name: 'scs-signer-probe', namespace: 'roastery' }, spec }]);
  expect(cluster.all('Task')).toEqual([]);
});

test("policy and binding are read at Kubernetes' paths", async () => {
  const { cluster, config } = new TestSigner().context;
  const paths: string[] = [];
  const get = <T extends KubeObject>(ref: ObjectRef) => {
    paths.push(objectPath(ref));
    return cluster.get<T>(ref);
  };
  await inForceSinceMs({ cluster: { ...cluster, get }, config });
  expect(paths).toEqual([
    '/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies/only-users',
    '/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicybindings/only-users',
  ]);
});

test.each([POLICY, BINDING])('a Task is accepted from five seconds after the creation of the %s', async (kind) => {
  const signer = new TestSigner();
  signer.cluster.remove(kind, 'only-users');
  expect(await signer.ask()).toBe('Stalled SignerPolicyMissing');
  signer.install(kind);
  signer.clock.advance(4_000);
  expect(await signer.ask()).toBe('Stalled CreatorUnknown');
  signer.clock.advance(1_000);
  expect(await signer.ask()).toBe('Reconciling Submitted');
});

test('each edit counts from when a signer first saw it', async () => {
  const signer = new TestSigner();
  for (const edit of [
    { uid: 'a', generation: 2 },
    { uid: 'a', generation: 3 },
    { uid: 'b', generation: 3 },
  ]) {
    signer.install(BINDING, { ...edit, creationTimestamp: '2020-01-01T00:00:00Z' });
    const sinceMs = signer.clock.now() + 5_000;
    expect(await inForceSinceMs(signer.context)).toBe(sinceMs);
    signer.clock.advance(60_000);
    signer.restart();
    expect(await inForceSinceMs(signer.context)).toBe(sinceMs);
  }
  expect(signer.cluster.find('Secret', 'scs-policy-a-2')?.metadata.namespace).toBe('signer');
});

test('a policy that is turned on just before the probe does not vouch for the Task', async () => {
  const signer = new TestSigner();
  signer.onRequest = (name) => name === 'probe' && signer.install(BINDING);
  expect(await signer.ask()).toBe('Stalled CreatorUnknown');
});
