/** Chart scs-signer in a submitter's own cluster, which runs the oldest Kubernetes. */
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { startControlPlane, type ControlPlane } from '../../../tools/cluster/control-plane.ts';
import { kubectlOf } from '../../../tools/cluster/kubectl.ts';
import { VERSION_VARIABLE } from '../../../tools/cluster/tools/version.ts';
import { openHelm, type Helm } from './helm.ts';
import { KEYS, QUESTIONS, testSignerPolicy } from './signer-policy.ts';

const ending = new AsyncDisposableStack();
let plane: ControlPlane;
let helm: Helm;

beforeAll(async () => {
  vi.stubEnv(VERSION_VARIABLE, 'oldest');
  plane = ending.adopt(await startControlPlane({ name: 'signer-alone' }), (one) => one.stop());
  helm = ending.adopt(await openHelm(), (one) => one.close());
});
afterAll(() => ending.disposeAsync());

describe('the policy', () => {
  testSignerPolicy(() => ({ plane, helm }), ['group.kubeconfigSecret=scs-group']);
});

test('Kubernetes 1.31 keeps the Tasks when the chart is uninstalled', async () => {
  const kubectl = await kubectlOf(plane.kubeconfig);
  expect(await kubectl('get', '--raw', '/version')).toContain('v1.31.');
  await helm.uninstall('signer', KEYS, plane.kubeconfig);
  expect(await kubectl('get', 'tasks', '-n', QUESTIONS, '-o=name')).toContain('/asked');
});
