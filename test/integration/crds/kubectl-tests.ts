/** Tests the CRDs through kubectl: columns, descriptions, waiting and selectors. */
import { definitions, type Slice, type Task } from '@scs/protocol/resources';
import type { Cluster } from '@scs/operator/internal/kube/client.ts';
import { setCondition } from '@scs/operator/internal/kube/conditions.ts';
import { scpKind } from '@scs/operator/internal/kube/kinds.ts';
import type { KubeObject } from '@scs/operator/internal/kube/objects.ts';
import { soak } from '@scs/protocol/testing/long-run.ts';
import { beforeAll, expect, test } from 'vitest';
import { installed } from '../charts/rig.ts';
import { type Kubectl, kubectlOf } from '../../../tools/cluster/kubectl.ts';
import { clusterOf } from '../charts/installed.ts';
import { apiVersion, aSlice, aTask, failureOf } from './objects.ts';

const identity = { apiVersion, kind: 'Task', metadata: { namespace: 'retail', name: 'shown' } };
const condition = setCondition(
  [],
  { type: 'Completed', status: 'True', reason: 'Settled', message: 'Batch 7 is final.', observedGeneration: 1 },
  Date.UTC(2030, 0, 1),
);

let cluster: Cluster;
let kubectl: Kubectl;

beforeAll(async () => {
  cluster = clusterOf(installed.plane.kubeconfig);
  kubectl = await kubectlOf(installed.plane.kubeconfig);
  await cluster.create(aTask('shown'));
  const status = {
    state: 'completed',
    epoch: 4,
    fee: { maximum: '25', locked: '0', quoted: '12.5', charged: '12.25' },
    settlement: { batch: 7 },
    history: [{ state: 'accepted', height: 1, time: '2030-01-01T00:00:00Z' }],
    conditions: condition,
  };
  await cluster.applyStatus({ ...identity, status } as KubeObject);
  await cluster.create(aSlice('shown-north'));
});

const columns = async (...args: readonly string[]): Promise<string[][]> =>
  (await kubectl('get', ...args))
    .trim()
    .split('\n')
    .map((line) => line.split(/\s{2,}/));

test('get shows the columns, wide ones too', async () => {
  const [head, row] = await columns('task', 'shown', '-n', 'retail');
  expect(head).toEqual(['NAME', 'READY', 'STATE', 'REASON', 'FEE', 'VAULTS', 'RUN-OF', 'LAST-RUN', 'SCHEDULE', 'ANSWERED', 'NEXT-RUN', 'AGE']);
  expect(row).toContain('completed');
  expect(row).toContain('12.25');
  const [wide] = await columns('tk', 'shown', '-n', 'retail', '-o', 'wide');
  expect(wide).toEqual([
    'NAME',
    'CLASS',
    'DOMAIN',
    'USAGE',
    'READY',
    'STATE',
    'REASON',
    'EPOCH',
    'FEE',
    'VAULTS',
    'SETTLEMENT',
    'ROUND',
    'RUN-OF',
    'LAST-RUN',
    'SCHEDULE',
    'TIMEZONE',
    'ANSWERED',
    'NEXT-RUN',
    'AGE',
    'MESSAGE',
  ]);
  const [slices] = await columns('sl', '-n', 'retail');
  expect(slices).toEqual(['NAME', 'ROLE', 'TASK', 'VAULT', 'STATE', 'REASON', 'AGE']);
});

test('get scp shows the whole category', async () => {
  const all = await kubectl('get', 'scp', '-A', '-o', 'name');
  expect(all).toContain('task.scp.symphony.foundation/shown');
  expect(all).toContain('slice.scp.symphony.foundation/shown-north');
});

test('wait --for=condition works', async () => {
  expect(await kubectl('wait', '--for=condition=Completed', 'task/shown', '-n', 'retail', '--timeout=300s')).toContain(
    'condition met',
  );
});

const explained = soak({ short: definitions.filter(({ kind }) => kind === 'Vault'), long: definitions });
test.each(explained.map((d) => [d.kind, d] as const))(
  'explain %s has a text for the kind and for its fields',
  async (_, definition) => {
    const text = await kubectl('explain', `${definition.plural}.scp.symphony.foundation`, '--recursive=false');
    expect(text.replace(/\s+/g, ' ')).toContain(definition.description.slice(0, 60));
    const spec = await kubectl('explain', `${definition.plural}.scp.symphony.foundation.spec`);
    expect(spec).not.toContain('<no description>');
  },
);

test('explain tells the bounds in words', async () => {
  expect(await kubectl('explain', 'task.spec.privacy.epsilon')).toContain("Sets each Vault's noise");
  expect(await kubectl('explain', 'task.status.conditions.reason')).toContain('Stable PascalCase code');
});

test('selectable fields select, in lists and watches', async () => {
  const { items } = await cluster.list<Task>(scpKind('Task'), {
    namespace: 'retail',
    fieldSelector: 'status.state=completed',
  });
  expect(items.map((t) => t.metadata.name)).toEqual(['shown']);
  const { items: slices } = await cluster.list<Slice>(scpKind('Slice'), {
    fieldSelector: 'spec.taskUid=u1,spec.role=slice',
  });
  expect(slices.map((s) => s.metadata.name)).toContain('shown-north');
  expect(await failureOf(cluster.list(scpKind('Vault'), { fieldSelector: 'spec.sizeBand=3' }))).toMatchObject({
    code: 'BadRequest',
  });
});
