import { expect, test } from 'vitest';
import { silent as log } from '@scs/runtime/testing/loggers.ts';
import type { Pod } from '../../kube/objects.ts';
import { aConfig } from '../testing/a-config.ts';
import { crashReporter } from './crash-reports.ts';
import { slicePodSpec } from './slice-objects.ts';

const config = aConfig();
const spec = slicePodSpec(
  { namespace: 'alder', role: 'slice', vault: 'shoppers', task: undefined },
  { config, enterprise: '0x1', simulated: true },
);

const ended = (name: string, exitCode: number, reason: string, more: Pod['status'] = {}, as = 'state'): Pod => {
  const container = {
    name,
    image: '',
    imageID: '',
    ready: false,
    restartCount: 0,
    [as]: { terminated: { exitCode, reason } },
  };
  const status = { [name === 'executor' ? 'containerStatuses' : 'initContainerStatuses']: [container], ...more };
  return { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'warm' }, spec, status };
};
const reportsOf = async (changes: readonly Pod[], failures = 0): Promise<string[]> => {
  const reports: string[] = [];
  const onChange = crashReporter({
    report: async (vault, { pod, code }) => {
      if (failures-- > 0) throw new Error('away');
      reports.push(`${vault} ${pod} ${code}`);
    },
    clock: { now: () => 0, sleep: () => Promise.resolve() },
    log,
    signal: new AbortController().signal,
  });
  for (const pod of changes) await onChange(pod, pod === changes.at(-1));
  return reports;
};
const DRAINED = { conditions: [{ type: 'DisruptionTarget', status: 'True' }] };

test.each<[string, Pod, string | undefined]>([
  ['an executor out of memory', ended('executor', 137, 'OOMKilled'), 'OOMKilled'],
  ['a restarted sidecar out of memory', ended('enclave-sidecar', 137, 'OOMKilled', {}, 'lastState'), 'OOMKilled'],
  ['a full heap', ended('enclave-sidecar', 134, 'Error'), 'Crashed'],
  ["an uncaught error, or a warm executor's dead child", ended('executor', 1, 'Error'), 'Crashed'],
  ['a fault that the sidecar has judged', ended('executor', 3, 'Error'), undefined],
  ["a sidecar's own error", ended('enclave-sidecar', 1, 'Error'), undefined],
  ['an injected container out of memory', ended('scanner', 137, 'OOMKilled'), undefined],
  ['a deleted pod', ended('executor', 137, 'Error'), undefined],
  ['a restarted node', ended('executor', 255, 'Unknown'), undefined],
  ['a drained node', ended('executor', 1, 'Error', DRAINED), undefined],
  ['an eviction for memory', ended('executor', 137, 'OOMKilled', { reason: 'Evicted' }), undefined],
])('B4: %s', async (_what, pod, code) => {
  expect(await reportsOf([pod])).toEqual(code ? [`shoppers warm ${code}`] : []);
});

test('B4: a crash reaches a Vault that was away, and only once', async () => {
  const changes = ['state', 'lastState', 'lastState'].map((as) => ended('executor', 139, 'Error', {}, as));
  expect(await reportsOf(changes, 3)).toEqual(['shoppers warm Crashed']);
});
