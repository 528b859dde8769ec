import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { IGNORED_FIELDS, readPodSpec } from './pod-spec.ts';

const CONTAINER = {
  name: 'main',
  image: 'node',
  terminationMessagePath: '/dev/termination-log',
  terminationMessagePolicy: 'File',
};
const POD = {
  restartPolicy: 'Never',
  terminationGracePeriodSeconds: 1,
  serviceAccountName: 'default',
  dnsPolicy: 'ClusterFirst',
  containers: [CONTAINER],
};
const PROBE = { periodSeconds: 1, timeoutSeconds: 1, failureThreshold: 1, successThreshold: 1 };
const container = (fields: object) => ({ containers: [{ ...CONTAINER, ...fields }] });

test.each([
  ['hostNetwork', { hostNetwork: true }],
  ['aFutureField', { aFutureField: 1 }],
  ['activeDeadlineSeconds', { activeDeadlineSeconds: 3_000_000 }],
  ['dnsPolicy', { dnsPolicy: 'None' }],
  ['volumes[0].hostPath', { volumes: [{ name: 'v', hostPath: { path: '/' } }] }],
  ['volumes[0].projected', { volumes: [{ name: 'v', projected: {} }] }],
  ['containers[0].lifecycle', container({ lifecycle: {} })],
  ['containers[0].args[0]', container({ args: ['$(HOME)'] })],
  ['containers[0].env[0].valueFrom.fieldRef', container({ env: [{ name: 'A', valueFrom: { fieldRef: {} } }] })],
  ['containers[0].livenessProbe.exec', container({ livenessProbe: { ...PROBE, exec: {} } })],
  [
    'containers[0].volumeMounts[0].subPath',
    container({ volumeMounts: [{ name: 'v', mountPath: '/v', subPath: 'a' }] }),
  ],
])('a pod with %s is refused by that name', (field, fields) => {
  expect(readPodSpec({ ...POD, ...fields })).toEqual({ refusal: expect.stringContaining(`honour spec.${field}. `) });
});

test('the manual lists exactly the ignored fields', () => {
  const manual = readFileSync(new URL('../README.md', import.meta.url), 'utf8');
  for (const [place, fields] of Object.entries(IGNORED_FIELDS))
    expect(manual).toContain(`| ${place} | ${fields.map((field) => `\`${field}\``).join(', ')} |`);
});
