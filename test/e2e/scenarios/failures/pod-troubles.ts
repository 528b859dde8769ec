import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import { startProgram, stopProgram } from '../../../../tools/cluster/cluster.ts';
import { kubectlOf } from '../../../../tools/cluster/kubectl.ts';
import { enterprises } from '../../../../tools/demo/data.ts';
import { COLD, signedManifest, slicePods, type ObservedPod } from '../../../../tools/demo/scenario.ts';
import { TEE_LABEL, until } from '../../../../tools/demo/system.ts';
import { scenario } from '../../installation/scenario.ts';
import { configure, PATIENCE_MS, system } from '../../installation/system.ts';
import { ask, sliceSays, small, wholeResultOf } from '../../installation/tasks.ts';
import { CLUSTER } from '../../names.ts';

const podsOf = async (task: string): Promise<ObservedPod[]> =>
  (await slicePods(system)).filter(({ name }) => name.startsWith(task));
const untilPods = (task: string, count: number): Promise<ObservedPod[]> =>
  until(`${count} pods of ${task}`, PATIENCE_MS, async () => {
    const pods = await podsOf(task);
    return pods.length >= count ? pods : undefined;
  });
const labelNodes = () => system.kubectl('label', 'nodes', '--all', '--overwrite', `${TEE_LABEL}=true`);

const evict = async ({ namespace, name }: ObservedPod): Promise<void> => {
  const file = join(system.group.folder, 'eviction.json');
  await writeFile(file, JSON.stringify({ apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name, namespace } }));
  await system.kubectl('create', '--raw', `/api/v1/namespaces/${namespace}/pods/${name}/eviction`, '-f', file);
};

export const podTroubles = scenario('what goes wrong with pods and nodes is said, and repaired', () => {
  beforeAll(() => configure({ values: COLD }));

  test('M1, A2: a task applied with kubectl gets its pods, waits for a TEE node, and outlives an eviction', async ({
    onTestFinished,
  }) => {
    await system.kubectl('label', 'nodes', '--all', `${TEE_LABEL}-`);
    onTestFinished(async () => void (await labelNodes()));
    await (await kubectlOf(system.as.roastery)).applyText(await signedManifest(system, 'no-tee', small()));
    expect(await sliceSays('no-tee', 'alder', /Unschedulable/)).toMatch(/cpu-security\.sev\.snp/);

    const pods = await untilPods('no-tee', 4);
    const slices = pods.filter(({ role }) => role === 'slice');
    expect(slices.map(({ namespace }) => namespace).toSorted()).toEqual(enterprises);
    for (const { containers } of slices) expect(containers).toEqual(['enclave-sidecar', 'executor']);
    expect(pods.filter(({ role }) => role === 'aggregator')).toHaveLength(1);

    await labelNodes();
    await evict(slices.find(({ namespace }) => namespace === 'cedar')!);
    await wholeResultOf('no-tee');
  });

  test('a node goes away and comes back', async () => {
    await ask('node-away', small());
    await untilPods('node-away', 1);
    for (const program of ['kubelet', 'containerd']) await stopProgram(CLUSTER, program);
    for (const program of ['containerd', 'kubelet']) await startProgram(CLUSTER, program);
    await wholeResultOf('node-away');
  });

  // Without a TEE node no enclave spends budget, so the last scenario shows that it was not
  // charged.
  test('T4: a deleted task is cancelled, and its slices go', async ({ onTestFinished }) => {
    await system.kubectl('label', 'nodes', '--all', `${TEE_LABEL}-`);
    onTestFinished(async () => void (await labelNodes()));
    await ask('cancelled', small());
    await system.kubectl('delete', 'task', '-n', 'roastery', 'cancelled', '--timeout=300s');
    await until(
      'no slice of the cancelled task',
      PATIENCE_MS,
      async () => (await podsOf('cancelled')).length === 0 || undefined,
    );
  });
});
