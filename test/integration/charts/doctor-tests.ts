/**
 * `doctor -f` on the charts' real output. The API server has no node, so the test is the kubelet.
 */
import type { V1NetworkPolicyList, V1Pod, V1PodList, V1PodStatus } from '@kubernetes/client-node';
import { expect, test } from 'vitest';
import { stringify } from 'yaml';
import { symphony } from '@scs/cli/testing/cli.ts';
import { kubectlOf } from '../../../tools/cluster/kubectl.ts';
import { theOne, type Rendered } from './helm.ts';
import { installed } from './rig.ts';

const PODS = '/api/v1/namespaces/elsewhere/pods';
const POLICIES = '/apis/networking.k8s.io/v1/namespaces/elsewhere/networkpolicies';
const OURS = '?labelSelector=scp.symphony.foundation/probe';
const pods = async () => ((await installed.api.get(PODS + OURS)) as V1PodList).items;
const policies = async () => ((await installed.api.get(POLICIES + OURS)) as V1NetworkPolicyList).items;
const chartIn = (namespace: string) => installed.rendered.filter(({ metadata }) => metadata.namespace === namespace);

const doctor = (chart: readonly Rendered[], namespace: string, signal = new AbortController().signal) =>
  symphony(['doctor', '-f', '-', '-n', namespace, '--kubeconfig', installed.plane.kubeconfig], {
    input: chart.map((object) => stringify(object)).join('---\n'),
    signal,
  });

const statusOf = ({ spec }: V1Pod): V1PodStatus => {
  const { name, image = '', args = [] } = spec!.containers[0]!;
  const container = { name, image, imageID: '', ready: false, restartCount: 0 };
  const waiting = { reason: 'ErrImagePull', message: 'manifest unknown' };
  if (image.includes('executor')) return { containerStatuses: [{ ...container, state: { waiting } }] };
  const problems = args[1] === 'isolated' ? { isolation: 'It got out' } : { DNS: 'EAI_AGAIN', 'master 0': '' };
  const terminated = { exitCode: 0, ...(args[0] === 'probe' && { message: JSON.stringify(problems) }) };
  return { phase: 'Succeeded', containerStatuses: [{ ...container, state: { terminated } }] };
};

const endProbes = async (): Promise<void> => {
  for (const pod of await pods()) {
    const path = `${PODS}/${pod.metadata?.name}/status`;
    await installed.api.send('PATCH', path, { status: statusOf(pod) }, 'application/merge-patch+json');
  }
};

test("probes run under the chart's policy and without keys, are explained, and are removed", async () => {
  const running = doctor(chartIn('birch'), 'elsewhere');
  await expect.poll(pods, { timeout: 60_000 }).toHaveLength(5);
  const egress = (await policies()).flatMap(({ spec }) => spec?.egress ?? []);
  expect(theOne(chartIn('birch'), 'NetworkPolicy', 'scs-agent').spec).toHaveProperty('egress', egress);
  for (const pod of await pods()) expect(pod.spec?.volumes).toBeUndefined();
  await endProbes();
  const { code, out } = await running;
  expect(code).toBe(1);
  expect(out).toMatch(/^ok +version /m);
  expect(out).toMatch(/^wrong +DNS +EAI_AGAIN.*networkPolicy\.dns/m);
  expect(out).toMatch(/^wrong +image +scs-executor:\S+ does not run: manifest unknown/m);
  expect(out).toMatch(/^ok +image +scs-vault:/m);
  expect(out).toMatch(/^wrong +isolation +It got out\. Install a CNI that enforces/m);
  expect(out).toMatch(/^ok +master 0 /m);
  expect([await pods(), await policies()]).toEqual([[], []]);
});

test('values that turn the NetworkPolicies off get a note, since nothing tries the isolation', async () => {
  const running = doctor(
    chartIn('birch').filter(({ kind }) => kind !== 'NetworkPolicy'),
    'elsewhere',
  );
  await expect.poll(pods, { timeout: 60_000 }).toHaveLength(4);
  await endProbes();
  expect((await running).out).toMatch(/^note +isolation +networkPolicy\.enabled is false/m);
});

test('an interrupt leaves no probe behind', async () => {
  const interrupt = new AbortController();
  const running = doctor(chartIn('scs'), 'elsewhere', interrupt.signal);
  await expect.poll(pods, { timeout: 60_000 }).toHaveLength(5);
  interrupt.abort();
  await running;
  expect([await pods(), await policies()]).toEqual([[], []]);
});

test('a wrong clock, a missing storage class and a missing namespace each get their next step', async () => {
  await installed.api.send(
    'POST',
    '/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases?fieldManager=kubelet',
    {
      metadata: { name: 'late-node' },
      spec: { renewTime: '2020-01-01T00:00:00.000000Z' },
    },
  );
  const { out } = await doctor(chartIn('scs'), 'nowhere');
  expect(out).toMatch(/^wrong +clocks .*late-node by \d+ s\. Run NTP/m);
  expect(out).toMatch(/^wrong +storage +There is no default storage class.*masters\.storageClassName/m);
  expect(out).toMatch(/^wrong +probes .*kubectl create namespace nowhere/m);
});

test('doctor names a resource that collides with Tasks, and each name that it advises reaches the right one', async () => {
  const kubectl = await kubectlOf(installed.plane.kubeconfig);
  const notes = async (): Promise<string[]> => {
    const { out } = await symphony(['doctor', '-n', 'nowhere', '--kubeconfig', installed.plane.kubeconfig]);
    return [...out.matchAll(/^note +names +(.*)/gm)].map(([, message]) => message!);
  };
  expect(await notes()).toEqual([]);
  const version = { name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object' } } };
  await kubectl.apply({
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: 'tasks.tekton.dev' },
    spec: { group: 'tekton.dev', scope: 'Namespaced', names: { plural: 'tasks', kind: 'Task' }, versions: [version] },
  });
  try {
    await expect
      .poll(notes, { timeout: 60_000 })
      .toEqual([
        "Ambiguous in kubectl: tasks, task. Type tk for SCS's Task, and tasks.tekton.dev otherwise, in scripts too.",
      ]);
    await kubectl.apply({
      apiVersion: 'tekton.dev/v1',
      kind: 'Task',
      metadata: { name: 'build', namespace: 'elsewhere' },
    });
    const listed = (name: string): Promise<string> => kubectl('get', name, '-n', 'elsewhere', '-o', 'name');
    expect([await listed('tasks.tekton.dev'), await listed('tk')]).toEqual(['task.tekton.dev/build\n', '']);
  } finally {
    await kubectl('delete', 'crd', 'tasks.tekton.dev');
  }
});
