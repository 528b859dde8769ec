import { expect, test } from 'vitest';
import type { Pod } from '../kube/objects.ts';
import { awaitsSandbox, diagnoseGuest, type PodEvent } from './guest-diagnosis.ts';

const MINUTE_MS = 60_000;
const aPod = (status?: object): Pod =>
  ({
    metadata: { name: 'pod', creationTimestamp: new Date(0).toISOString() },
    spec: { nodeName: 'node-1', containers: [] },
    status,
  }) as Pod;
const withSidecar = (status: object): Pod => aPod({ initContainerStatuses: [{ name: 'enclave-sidecar', ...status }] });
const waiting = (message: string) => ({ state: { waiting: { reason: 'CreateContainerError', message } } });
const ended = (reason: string) => ({ terminated: { exitCode: 128, reason, message: 'blocked by policy' } });
const sandbox = (message: string): PodEvent => ({ reason: 'FailedCreatePodSandBox', message });

test.each([
  ['[CDH] failed', 'GuestPullFailed'],
  ['failed to pull image', 'GuestPullFailed'],
  ['Pulling image', 'GuestPullFailed'],
  ['Image Pull error', 'GuestPullFailed'],
  ['create container timeout', 'GuestPullFailed'],
  ['context deadline exceeded', 'GuestPullFailed'],
  ['pull image is blocked by policy', 'BlockedByPolicy'],
  ['ECDH failed', 'CreateContainerError'],
])('a container that waits with "%s" shows %s', (message, reason) => {
  expect(diagnoseGuest(withSidecar(waiting(message)), [], 0)).toEqual({
    reason,
    message: expect.stringContaining(`Container enclave-sidecar: ${message}`),
  });
});

test.each<[object, string | undefined]>([
  [{}, undefined],
  [{ state: {}, lastState: {} }, undefined],
  [{ state: ended('StartError') }, 'BlockedByPolicy'],
  [{ lastState: ended('StartError') }, 'BlockedByPolicy'],
  [{ state: ended('Error') }, 'PodEnded'],
  [{ state: { running: {} }, lastState: ended('StartError') }, 'PodEnded'],
  [{ state: { waiting: { reason: 'ErrImagePull', message: 'pull image' } } }, 'ImageUnavailable'],
])('a container with %j shows %s', (status, reason) => {
  expect(diagnoseGuest(withSidecar(status), [], 0)?.reason).toBe(reason);
});

const [ID, DIGEST] = ['0f'.repeat(32), `sha256:${'0f'.repeat(32)}`];

test.each([
  [`${ID} of\n  ${DIGEST}. No. . `, 'SandboxFailed', `ID of ${DIGEST}. No. Check that`],
  ['x'.repeat(451), 'SandboxFailed', `${'x'.repeat(450)}. Check that`],
  ['it is blocked by policy', 'BlockedByPolicy', 'it is blocked by policy. Compare'],
])("the last sandbox's error is tidied: %#", (cause, reason, start) => {
  const diagnosis = diagnoseGuest(aPod(), [sandbox('earlier'), sandbox(cause), { reason: 'Other', message: '' }], 0)!;
  expect([diagnosis.reason, diagnosis.message.slice(0, start.length)]).toEqual([reason, start]);
});

test('a pod awaits its sandbox from its placement until a container can run', () => {
  const started = (status: string) =>
    aPod({
      conditions: [
        { type: 'Other', status: 'True' },
        { type: 'PodReadyToStartContainers', status },
      ],
    });
  const running = aPod({ containerStatuses: [{ name: 'executor', state: { running: {} } }, { name: 'reader' }] });
  const pods = [{ metadata: { name: 'pod' } }, aPod({}), started('False'), started('True'), running];
  expect(pods.map(awaitsSandbox)).toEqual([false, true, true, false, false]);
});

test('the five minutes count from the placement, and never for a ready pod', () => {
  const lastTransitionTime = new Date(MINUTE_MS).toISOString();
  const placed = aPod({ conditions: [{ type: 'PodScheduled', status: 'True', lastTransitionTime }] });
  const unmounted = [{ reason: 'FailedMount', message: 'x'.repeat(451) }];
  expect([5, 6].map((minutes) => diagnoseGuest(placed, unmounted, minutes * MINUTE_MS))).toEqual([
    undefined,
    { reason: 'SandboxFailed', message: 'x'.repeat(450) },
  ]);
  for (const pod of [aPod({ conditions: [{ type: 'Ready', status: 'True' }] }), { metadata: { name: 'undated' } }])
    expect(diagnoseGuest(pod, [], 9 * MINUTE_MS)).toBeUndefined();
});

test.each([
  ['False', "1 node(s) didn't match Pod's node affinity/selector.", /selector\. Node Feature Discovery/],
  ['False', '1 node(s) had untolerated taint.', /taint\.$/],
  ['False', '1 Insufficient cpu.', /cpu\.$/],
  ['True', "1 node(s) didn't match Pod's node affinity/selector.", /^The pod failed\.$/],
])('with PodScheduled %s and "%s", the advice fits the cause', (status, message, words) => {
  const pod = aPod({ phase: 'Failed', conditions: [{ type: 'PodScheduled', status, message }] });
  expect(diagnoseGuest(pod, [], 0)?.message).toMatch(words);
});

test("a pull that times out names Kata's limit and the kubelet's", () => {
  const { message } = diagnoseGuest(withSidecar(waiting('CreateContainerRequest timed out')), [], 0)!;
  expect(message).toMatch(/networkPolicy.registry.*create_container_timeout.*runtimeRequestTimeout/);
});

test("a network plugin's failure counts only after five minutes, and blames no firmware", () => {
  const events = [sandbox('failed to setup network for sandbox: plugin type="cilium-cni" failed (add)')];
  expect([0, 5].map((minutes) => diagnoseGuest(aPod(), events, minutes * MINUTE_MS)?.message)).toEqual([
    undefined,
    expect.stringMatching(/cilium-cni.*network plugin gives the pod no network. Its log says more.$/),
  ]);
});
