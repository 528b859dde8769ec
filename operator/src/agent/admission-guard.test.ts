import { expect, test } from 'vitest';
import { ApiError } from '../kube/errors.ts';
import type { Pod } from '../kube/objects.ts';
import { MemoryCluster } from '../kube/testing/memory-cluster.ts';
import { AdmissionGuard, whyNotAdmitted } from './admission-guard.ts';
import { aConfig } from './testing/a-config.ts';
import { anyTermination, isReady } from './pod-diagnosis.ts';
import type { Container, PodSpec } from './pod-parts.ts';
import { hasOtherImages } from './slices/slice-objects.ts';
import { warmPod } from './slices/warm-objects.ts';

const config = aConfig({ SCS_IMAGE_EXECUTOR: 'e@sha256:1', SCS_RUNTIME_CLASS: 'kata', SCS_SLICE_MEMORY: '1024Mi' });
const owner = { apiVersion: 'apps/v1', kind: 'Deployment', name: 'scs-agent', uid: 'deployment' };
const podOf = (vault?: string): Pod =>
  warmPod({ vault, config, enterprise: '0x1', simulated: true, trustDigest: '', owner, mark: '1' });
const { signal } = new AbortController();

type Mutation = (parts: { spec: PodSpec; executor: Container; labels: Record<string, string> }) => unknown;

const setUp = (mutate: Mutation, simulated = true) => {
  const cluster = new MemoryCluster();
  const house = { mutate, now: 0, cluster, pods: () => cluster.all<Pod>('Pod'), reasons: [] as string[] };
  cluster.onRequest = ({ object }) => {
    const { spec, metadata } = object as Pod;
    house.mutate({ spec: spec!, executor: spec!.containers[0]!, labels: metadata.labels! });
  };
  const guard = new AdmissionGuard({
    cluster,
    simulated,
    pods: house.pods,
    now: () => house.now,
    onRefusal: ({ reason }) => void house.reasons.push(reason),
  });
  const refusalOf = (pod = podOf('shoppers')) => guard.create(pod).then(() => undefined, whyNotAdmitted);
  return { house, guard, refusalOf };
};

const mirror: Mutation = ({ executor }) => (executor.image = 'mirror.example/e@sha256:1');
const inject =
  (volume: string, secretName = 'theirs'): Mutation =>
  ({ spec }) => {
    spec.volumes!.unshift({ name: 'extra', secret: { secretName } });
    spec.initContainers!.unshift({ name: 'scanner', volumeMounts: [{ name: volume, mountPath: '/x' }] });
  };
const limit =
  (resource: string, quantity: string): Mutation =>
  ({ executor }) =>
    (executor.resources!.limits![resource] = quantity);
const quota: Mutation = () => {
  throw new ApiError('Forbidden', 403, 'pods "shoppers-warm-1" is forbidden: exceeded quota: house');
};

test.each<[string, Mutation]>([
  ['a label', ({ labels }) => (labels['team'] = 'data')],
  ['a mirror', mirror],
  ['a container with its own volume', inject('extra')],
  ['a limit of two cores', limit('cpu', '2000m')],
  ['a node', ({ spec }) => (spec.nodeSelector = { pool: 'a' })],
  ['another spelling of a size', ({ spec }) => (spec.volumes![2]!.emptyDir!.sizeLimit = '1Gi')],
  ["the API server's name", ({ executor }) => executor.env!.push({ name: 'KUBERNETES_SERVICE_HOST', value: 'a' })],
])('%s is tolerated, and the pod counts as current', async (_, mutate) => {
  const { house, refusalOf } = setUp(mutate);
  expect(await refusalOf()).toBeUndefined();
  expect(house.pods().map((pod) => hasOtherImages(pod, config))).toEqual([false]);
  expect(hasOtherImages(house.pods()[0]!, { ...config, images: { ...config.images, executor: 'f' } })).toBe(true);
});

test.each<[string, string, Mutation, boolean?]>([
  ['PodMutated', 'adds container scanner, which shares volume scratch', inject('scratch')],
  ['PodMutated', 'adds container scanner, which shares volume extra', inject('extra', 'scs-tls')],
  ['PodMutated', 'adds container scanner to a confidential guest', inject('extra'), false],
  ['PodMutated', 'changes image of container executor', mirror, false],
  ['PodMutated', 'changes image of container executor', ({ executor }) => (executor.image = 'e@sha256:2')],
  ['PodMutated', 'changes shareProcessNamespace', ({ spec }) => (spec.shareProcessNamespace = true)],
  ['PodMutated', 'changes runtimeClassName', ({ spec }) => delete spec.runtimeClassName],
  ['PodMutated', 'changes volume scratch', ({ spec }) => delete spec.volumes![2]!.emptyDir!.medium],
  ['PodMutated', 'changes labels', ({ labels }) => (labels['app.kubernetes.io/part-of'] = 'shop')],
  ['PodMutated', 'changes command of', ({ executor }) => (executor.command = ['wrapper'])],
  ['PodMutated', 'changes env of', ({ executor }) => (executor.env![0]!.value = '/other')],
  ['PodMutated', 'adds variable NODE_OPTIONS to', ({ executor }) => executor.env!.push({ name: 'NODE_OPTIONS' })],
  ['PodMutated', 'removes container enclave-sidecar', ({ spec }) => delete spec.initContainers],
  ['PodMutated', 'changes resources.limits.memory of', limit('memory', '128Mi')],
  ['CpuLimitTooLow', 'a CPU limit of 1999m', limit('cpu', '1999m')],
  ['ObjectRefused', 'pods are forbidden: exceeded quota: house', quota],
])('%s, and no pod is made: %s', async (reason, words, mutate, simulated) => {
  const { house, refusalOf } = setUp(mutate, simulated);
  expect(await refusalOf()).toEqual({ reason, message: expect.stringContaining(words) });
  expect(house.pods()).toEqual([]);
});

test('a refusal is announced once, concerns one Vault, and ends with its cause', async () => {
  const { house, guard, refusalOf } = setUp(quota);
  await refusalOf();
  await refusalOf();
  expect(house.reasons).toEqual(['ObjectRefused']);
  house.now += 600_000;
  expect(await guard.troubleOf('shoppers', signal)).toMatchObject({ reason: 'ObjectRefused', stopsTasks: true });
  expect(await guard.troubleOf('orders', signal)).toBeUndefined();
  house.mutate = mirror;
  house.now += 15_000;
  expect([await guard.troubleOf('shoppers', signal), house.pods()]).toEqual([undefined, []]);
});

test("a refused aggregator shows at each Vault, and doesn't stop it", async () => {
  const { guard, refusalOf } = setUp(quota);
  await refusalOf(podOf());
  expect(await guard.troubleOf('orders', signal)).toMatchObject({ reason: 'ObjectRefused', stopsTasks: false });
});

const statusOf = (name: string, state: object, ready = false) => ({
  name,
  state,
  ready,
  image: 'x',
  imageID: '',
  restartCount: 0,
});
const besideEndedScanner: Pod = {
  ...podOf('shoppers'),
  status: {
    conditions: [{ type: 'Ready', status: 'False', reason: 'ContainersNotReady' }],
    containerStatuses: [statusOf('scanner', { terminated: { exitCode: 0 } }), statusOf('executor', {}, true)],
  },
};

test('a pod serves on when an injected container has ended', () => {
  expect([isReady(besideEndedScanner), anyTermination(besideEndedScanner)]).toEqual([true, undefined]);
});

test('a pool that may not grow stops no Task, and is forgotten after the burst', async () => {
  const { house, guard, refusalOf } = setUp(quota);
  house.cluster.put(besideEndedScanner);
  await refusalOf();
  house.now += 60_000;
  expect(await guard.troubleOf('shoppers', signal)).toMatchObject({ stopsTasks: false });
  house.now += 60_000;
  expect(await guard.troubleOf('shoppers', signal)).toBeUndefined();
});

test.each([
  ['scanner', { terminated: { exitCode: 1 } }, 'PodMutated'],
  ['scanner', { waiting: { reason: 'ImagePullBackOff' } }, 'PodMutated'],
  ['scanner', { terminated: { exitCode: 0 } }, undefined],
  ['scanner', { waiting: { reason: 'PodInitializing' } }, undefined],
  ['enclave-sidecar', { waiting: { reason: 'ErrImagePull' } }, 'ImageUnavailable'],
])('init container %s with %j gives %s', async (name, state, reason) => {
  const { house, guard } = setUp(mirror);
  house.cluster.put({ ...podOf('shoppers'), status: { initContainerStatuses: [statusOf(name, state)] } });
  expect((await guard.troubleOf('shoppers', signal))?.reason).toBe(reason);
});
