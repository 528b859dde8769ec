import { expect, test } from 'vitest';
import type { Pod } from '../kube/objects.ts';
import { diagnosePod } from './pod-diagnosis.ts';

const podWhoseExecutorWaits = (waiting: { reason: string; message?: string }): Pod => ({
  metadata: { name: 'slice' },
  status: {
    phase: 'Pending',
    containerStatuses: [
      { name: 'executor', ready: false, restartCount: 0, image: 'executor:2', imageID: '', state: { waiting } },
    ],
  },
});

test("an image that is not there is told by its container, in the kubelet's words", () => {
  const pod = podWhoseExecutorWaits({ reason: 'ImagePullBackOff', message: 'Back-off pulling image "executor:2"' });
  expect(diagnosePod(pod)).toEqual({
    reason: 'ImagePullBackOff',
    message: 'Container executor: Back-off pulling image "executor:2"',
  });
});

test.each(['ContainerCreating', 'PodInitializing'])('%s is no trouble', (reason) => {
  expect(diagnosePod(podWhoseExecutorWaits({ reason }))).toBeUndefined();
});

test('a Vault that fits on no node names the settings of its memory request', () => {
  const metadata = { name: 'vault-orders-0', labels: { 'app.kubernetes.io/name': 'scs-vault' } };
  const conditions = [{ type: 'PodScheduled', status: 'False', message: '3 Insufficient memory.' }];
  expect(diagnosePod({ metadata, status: { conditions } })?.message).toContain('vaults.memoryRequestPercent');
});
