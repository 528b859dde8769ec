/**
 * A pilot's masters in a cluster that they share: a real API server with its controllers, the
 * chart's rights and policies, and fake enterprises. The tests run in order.
 */
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { groupStanding } from '@scs/cli/internal/doctor/standing.ts';
import { parseMetrics } from '@scs/cli/internal/masters/metrics.ts';
import { startHealth } from '@scs/operator/internal/kube/health.ts';
import { ConfigMap, scpKind, type ResourceKind } from '@scs/operator/internal/kube/kinds.ts';
import type { KubeObject } from '@scs/operator/internal/kube/objects.ts';
import type { TaskObject } from '@scs/operator/internal/master/task-objects.ts';
import { API_VERSION, GROUP } from '@scs/protocol/resources';
import { enterprises } from '@scs/protocol/testing/genesis.ts';
import { aPilot } from '@scs/protocol/testing/pilot.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import { silent } from '@scs/runtime/testing/loggers.ts';
import { FakeEnterprise } from './masters/enterprise.ts';
import { InProcessGroup, until } from './masters/group.ts';

const MASTERS = [0, 1, 2];
const REGISTER = { kind: ConfigMap, namespace: 'scs-system', name: 'scs-register-0' };

let group: InProcessGroup;
let agents: FakeEnterprise[] = [];

/** Applies an object of a built-in kind, and returns a function that deletes it. */
const apply = async (apiVersion: string, name: string, metadata: KubeObject['metadata'], spec: object) => {
  const [version = '', apiGroup = ''] = apiVersion.split('/').toReversed();
  const plural = `${name.toLowerCase().replace(/y$/, 'ie')}s`;
  const kind: ResourceKind = { group: apiGroup, version, plural, kind: name, namespaced: 'namespace' in metadata };
  await group.admin.apply({ apiVersion, kind: name, metadata, spec }, { kind });
  return () => group.admin.delete({ kind, ...metadata });
};
const namespaceOf = (name: string) => apply('v1', 'Namespace', { name }, {});
const setQuota = (hard: Record<string, string>) =>
  apply('v1', 'ResourceQuota', { name: 'objects', namespace: 'stranger' }, { hard });
const policyForRegister = async (type: 'Mutating' | 'Validating', spec: object) => {
  const apiVersion = `admissionregistration.k8s.io/${type === 'Mutating' ? 'v1beta1' : 'v1'}`;
  const rule = { apiGroups: [''], apiVersions: ['v1'], operations: ['UPDATE'], resources: ['configmaps'] };
  const matchConstraints = { resourceRules: [{ ...rule, resourceNames: [REGISTER.name] }] };
  await apply(apiVersion, `${type}AdmissionPolicy`, { name: 'house' }, { matchConstraints, ...spec });
  const binding = { policyName: 'house', ...(type === 'Validating' && { validationActions: ['Deny'] }) };
  return apply(apiVersion, `${type}AdmissionPolicyBinding`, { name: 'house' }, binding);
};

const submit = (namespace: string, name: string, dryRun = false): Promise<TaskObject> => {
  const expiry = new Date(Date.now() + 3_600_000).toISOString();
  const { spec } = aTask()
    .asking()
    .named(name)
    .in(namespace)
    .epsilon('0.02')
    .maxFee('0')
    .expiring(expiry)
    .signed(group.genesis);
  const user = group.clusterAs(group.plane.user('roastery', ['system:masters']), 'kubectl');
  const task = { apiVersion: API_VERSION, kind: 'Task', metadata: { name, namespace }, spec };
  return user.create<TaskObject>(task, { dryRun });
};
const untilReason = (namespace: string, name: string, reason: string) =>
  until(
    `${name} says ${reason}`,
    async () => {
      const task = await group.admin.get<TaskObject>({ kind: scpKind('Task'), namespace, name });
      expect(task?.status?.conditions?.find(({ type }) => type === 'Ready')).toMatchObject({ reason });
      return task?.status;
    },
    60_000,
  );
const answer = async (namespace: string, name: string): Promise<void> => {
  await submit(namespace, name);
  await untilReason(namespace, name, 'Verified');
};

const metrics = () => Promise.all(group.registries.map(async (registry) => parseMetrics(await registry.metrics())));
const untilDoctorSays = (...findings: string[]) =>
  until('doctor', async () => {
    const bad = groupStanding(await metrics()).filter(({ reason }) => reason);
    expect(bad.map(({ name, reason }) => `${name} ${reason}`)).toEqual(findings);
    return true;
  });
/** A master probes the cluster when it starts, and then only once a minute. */
const restartMasters = async (): Promise<void> => {
  await Promise.all(MASTERS.map((master) => group.stopMaster(master)));
  const health = await startHealth({ host: '127.0.0.1', port: 0, logger: silent });
  for (const master of MASTERS) (await group.startMaster(master)).reportTo(health);
  const isReady = async () => (await fetch(`http://127.0.0.1:${health.port}/readyz`)).ok;
  await until('all masters are ready', isReady);
  await health.close();
};

beforeAll(async () => {
  group = await InProcessGroup.start('tenants', undefined, undefined, {
    ...aPilot({ time: Date.now() }),
    chain: 'none',
  });
  await group.plane.restartControllers();
  await namespaceOf('stranger');
  group.namespaces = ['roastery', 'stranger'];
  await group.installChart();
  await restartMasters();
  agents = enterprises.map((name) => new FakeEnterprise(group, name));
  await Promise.all(agents.map((agent) => agent.register()));
  for (const agent of agents) agent.follow();
});
afterAll(async () => {
  await Promise.all(agents.map((agent) => agent.stop()));
  await group?.stop();
});

test('a full quota stops no other namespace, and its own Task says why it has no result', async () => {
  const removeQuota = await setQuota({ [`count/tasks.${GROUP}`]: '1', configmaps: '0' });
  const isRefused = (error: unknown): boolean => String(error).includes('exceeded quota');
  const map = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'one', namespace: 'stranger' } };
  await until('the quota holds', () => group.admin.create(map, { dryRun: true }).then(() => false, isRefused));
  await until('the last Task fits', () => submit('stranger', 'last'));
  await until('the quota is full', () => submit('stranger', 'more', true).then(() => false, isRefused));
  await restartMasters();
  await answer('roastery', 'beside-a-quota');
  await untilDoctorSays();
  expect((await untilReason('stranger', 'last', 'ResultRefused')).message).toContain('exceeded quota: objects');
  await removeQuota();
  await untilReason('stranger', 'last', 'Verified');
});

test('a deleted result returns', async () => {
  const result = { kind: ConfigMap, namespace: 'stranger', name: 'last-result' };
  expect(await group.admin.delete(result)).toBe('deleted');
  await until('it is back', () => group.admin.get(result));
});

test("a flood waits for its turn, and another namespace's Task passes it", async () => {
  const releases = Promise.withResolvers<void>();
  onTestFinished(() => releases.resolve());
  agents[0]!.held = releases.promise;
  for (let i = 1; i <= 33; i++) await submit('stranger', `flood-${i}`);
  await untilReason('stranger', 'flood-33', 'WaitingForTurn');
  const { uid = '' } = (await submit('roastery', 'beside-a-flood')).metadata;
  await until('it is admitted', () => group.masters[0]!.log.state().head(uid));
  expect((await metrics())[0]!.get('scs_tasks_waiting')).toBe(1);
  for (let i = 1; i <= 32; i++)
    await group.admin.delete({ kind: scpKind('Task'), namespace: 'stranger', name: `flood-${i}` });
  releases.resolve();
  await untilReason('stranger', 'flood-33', 'Verified');
});

test('a deleted namespace stops no other, and the advice of doctor repairs it', async () => {
  const deleteNamespace = await namespaceOf('stranger');
  await until('it is gone', async () => (await deleteNamespace()) === 'gone');
  await restartMasters();
  await answer('roastery', 'beside-a-deletion');
  await untilDoctorSays('namespace/stranger NamespaceUnavailable');
  const counts = (await metrics()).map((figures) => figures.get('scs_task_duration_seconds_count{outcome="result"}'));
  expect(counts).toContain(1);
  group.namespaces = ['roastery'];
  await group.installChart();
  await restartMasters();
  await untilDoctorSays();
});

test('the register takes the labels and annotations of a policy, but none that would delete it', async () => {
  const mutate = (annotation: string) => {
    const expression = `Object{metadata: Object.metadata{labels: {"team": "data"}, annotations: {"${annotation}": "x"}}}`;
    const mutations = [{ patchType: 'ApplyConfiguration', applyConfiguration: { expression } }];
    return policyForRegister('Mutating', { reinvocationPolicy: 'Never', mutations });
  };
  const untilAdded = (annotation: string) =>
    until('the policy holds', async () => {
      const { metadata } = await group.admin.replace((await group.admin.get(REGISTER))!, { dryRun: true });
      return metadata.annotations?.[annotation];
    });
  await mutate('owner');
  await untilAdded('owner');
  await answer('roastery', 'labelled');
  expect((await group.admin.get(REGISTER))?.metadata).toMatchObject({
    labels: { team: 'data' },
    annotations: { owner: 'x', 'argocd.argoproj.io/sync-options': 'Prune=false,Delete=false' },
  });
  const remove = await mutate('janitor/ttl');
  await untilAdded('janitor/ttl');
  await submit('roastery', 'doomed');
  await until('a refusal', () => group.masters.some((master) => master?.log.condition()?.code === 'RegisterRefused'));
  await remove();
  await untilReason('roastery', 'doomed', 'Verified');
});

test('a policy that freezes the register is diagnosed, and analysts and owners are told', async () => {
  const remove = await policyForRegister('Validating', { validations: [{ expression: 'false' }] });
  const write = async () => group.admin.replace((await group.admin.get(REGISTER))!, { dryRun: true });
  await until('the policy holds', () =>
    write().then(
      () => false,
      (error: unknown) => String(error).includes('house'),
    ),
  );
  const owner = group.mastersFor('alder');
  onTestFinished(() => owner.close());
  const { signal } = new AbortController();
  await submit('roastery', 'frozen');
  await untilReason('roastery', 'frozen', 'MastersReadOnly');
  await untilDoctorSays(...MASTERS.map((master) => `Master ${master} RegisterRefused`));
  await until('the owner is told', () => owner.isReadOnly!(signal));
  await remove();
  await untilReason('roastery', 'frozen', 'Verified');
  // A master learns that the others have recovered only when it next polls them.
  await until('the owner is told of the recovery', async () => !(await owner.isReadOnly!(signal)));
});
