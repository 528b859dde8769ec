/**
 * Objects stay readable when the CRDs get stricter, and their owner and the masters can still
 * change them. The old CRDs here are today's without rules, patterns, formats and list keys, so
 * they accept everything that any release did.
 */
import { KubeConfig } from '@kubernetes/client-node';
import { customResourceDefinition, definitions, type Task, type Vault } from '@scs/protocol/resources';
import { type Cluster, createCluster } from '@scs/operator/internal/kube/client.ts';
import { isApiError } from '@scs/operator/internal/kube/errors.ts';
import { scpKind } from '@scs/operator/internal/kube/kinds.ts';
import type { KubeObject } from '@scs/operator/internal/kube/objects.ts';
import { writeStatus } from '@scs/operator/internal/master/projection/write-object.ts';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { until } from '../../tools/cluster/api.ts';
import { type ControlPlane, startControlPlane } from '../../tools/cluster/control-plane.ts';
import { type Kubectl, kubectlOf } from '../../tools/cluster/kubectl.ts';

const apiVersion = 'scp.symphony.foundation/v1alpha1';
const address = `0x${'a'.repeat(64)}`;
const strictness = [
  'pattern',
  'format',
  'x-kubernetes-validations',
  'x-kubernetes-list-type',
  'x-kubernetes-list-map-keys',
];
/** A field may be named like a keyword; its schema is an object then. */
const lax = (crd: object): KubeObject =>
  JSON.parse(
    JSON.stringify(crd, (name, value: unknown) =>
      strictness.includes(name) && (typeof value !== 'object' || Array.isArray(value)) ? undefined : value,
    ),
  ) as KubeObject;

const vault = {
  apiVersion,
  kind: 'Vault',
  metadata: { namespace: 'retail', name: 'old' },
  spec: {
    enterprise: address,
    domains: [{ name: 'retail.purchase', usages: ['marketing'], classes: ['query'] }],
    sizeBand: 3,
    measurements: ['ab'],
    limits: [{ usage: 'marketing', microRho: '0.5' }],
    storage: { size: 'lots' },
    importVolumeClaim: 'The Files',
    quotas: [{ openTasks: 1 }, { openTasks: 2 }],
    sources: [
      {
        domain: 'retail.purchase',
        format: 'csv',
        path: 'a.csv',
        mapping: { attributes: ['a', 'b'].map((column) => ({ attribute: 'purchase.day', column })) },
      },
    ],
  },
};
const task = {
  apiVersion,
  kind: 'Task',
  metadata: { namespace: 'retail', name: 'old' },
  spec: {
    class: 'query',
    submitter: address,
    usage: 'marketing',
    query: {
      domain: 'retail.purchase',
      where: [{ attribute: 'purchase_day', from: '2030-02-31', until: '2030-13-01' }],
    },
    privacy: { epsilon: '0.0000001', minimumResultCardinality: 20 },
    maxFee: '25',
    resultKey: 'b'.repeat(64),
  },
};
const conditions = [
  {
    type: 'not a type!',
    status: 'True',
    reason: 'no reason!',
    message: '',
    lastTransitionTime: '2030-01-01T00:00:00Z',
  },
];
const ready = {
  type: 'Ready',
  status: 'True',
  reason: 'Serving',
  message: '',
  lastTransitionTime: '2030-01-01T00:00:00Z',
};

let plane: ControlPlane;
let cluster: Cluster;
let kubectl: Kubectl;
const refused = (object: object): Promise<true | undefined> =>
  cluster.create(object as KubeObject, { dryRun: true }).then(
    () => undefined,
    (thrown: unknown) => {
      if (isApiError(thrown, 'Invalid')) return true;
      throw thrown;
    },
  );
const again = <T extends { metadata: object }>(object: T): T => ({
  ...object,
  metadata: { ...object.metadata, name: 'new' },
});

beforeAll(async () => {
  plane = await startControlPlane({ name: 'upgrade' });
  const config = new KubeConfig();
  config.loadFromFile(plane.kubeconfig);
  cluster = createCluster(config, { fieldManager: 'scs-test' });
  kubectl = await kubectlOf(plane.kubeconfig);
  await kubectl('create', 'namespace', 'retail');
  const crds = definitions.map(customResourceDefinition);
  await kubectl.apply(...crds.map(lax));
  await kubectl('wait', '--for=condition=Established', 'crd', '--all', '--timeout=300s');
  await kubectl.apply(vault, task);
  for (const { kind, metadata } of [vault, task])
    await cluster.applyStatus({ apiVersion, kind, metadata, status: { conditions } } as KubeObject);
  await kubectl.apply(...crds);
  for (const object of [vault, task])
    await until(`a stricter ${object.kind}`, () => refused(again(object)), { timeoutMs: 60_000 });
});
afterAll(() => plane.stop());

test('a Vault that would be refused today is read, changed by its owner in either way, and told of by its agent', async () => {
  await kubectl.apply({ ...vault, spec: { ...vault.spec, sizeBand: 4 } });
  await cluster.apply({ apiVersion, kind: 'Vault', metadata: vault.metadata, spec: { sizeBand: 5 } } as KubeObject);
  await cluster.applyStatus({
    apiVersion,
    kind: 'Vault',
    metadata: vault.metadata,
    status: { conditions: [ready] },
  } as KubeObject);
  const stored = await cluster.get<Vault>({ kind: scpKind('Vault'), namespace: 'retail', name: 'old' });
  expect(stored).toMatchObject({
    spec: { ...vault.spec, sizeBand: 5 },
    status: { conditions: expect.arrayContaining([ready]) as unknown },
  });
});

test('a Task that would be refused today is labelled, told of by the masters, and deleted', async () => {
  await kubectl('label', 'task/old', 'team=a', '-n', 'retail');
  const found = (await cluster.get({ kind: scpKind('Task'), namespace: 'retail', name: 'old' }))!;
  await writeStatus(cluster, 'Task', found, { state: 'rejected', conditions: [ready] });
  const stored = await cluster.get<Task & KubeObject>({ kind: scpKind('Task'), namespace: 'retail', name: 'old' });
  expect(stored?.status).toEqual({ state: 'rejected', conditions: [ready] });
  await kubectl('delete', 'task/old', '-n', 'retail');
});
