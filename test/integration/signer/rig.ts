/** A signer with its chart's policy and rights, beside three masters and three Vaults. */
import * as kinds from '@scs/operator/internal/kube/kinds.ts';
import type { Secret } from '@scs/operator/internal/kube/objects.ts';
import type { AppliedTask } from '@scs/operator/internal/signer/applied-task.ts';
import { startHealth } from '@scs/operator/internal/kube/health.ts';
import { readConfig } from '@scs/operator/internal/signer/config.ts';
import { openGroup, type GroupClient } from '@scs/operator/internal/signer/masters/group.ts';
import { mastersOf } from '@scs/operator/internal/signer/masters/masters.ts';
import { runSigner } from '@scs/operator/internal/signer/signer.ts';
import { realClock as clock } from '@scs/runtime';
import { silent as logger } from '@scs/runtime/testing/loggers.ts';
import { parseSym } from '@scs/protocol/core';
import { API_VERSION, QUESTION_LABEL } from '@scs/protocol/resources';
import { actorKey } from '@scs/protocol/testing/keys.ts';
import { openHelm, theOne } from '../charts/helm.ts';
import { startSystem, type SystemOptions } from '../console/system.ts';
import { until } from '../masters/group.ts';

export const SIGNER = 'system:serviceaccount:signer:scs-signer';
export const POLICY = 'scs-signer-roastery';
const namespace = 'roastery';
const CLUSTER_ROLE = {
  group: 'rbac.authorization.k8s.io',
  version: 'v1',
  plural: 'clusterroles',
  kind: 'ClusterRole',
  namespaced: false,
};

export const taskRef = (name: string): kinds.ObjectRef => ({ kind: kinds.scpKind('Task'), namespace, name });
export const answerRef = (name: string): kinds.ObjectRef => ({ kind: kinds.Secret, namespace, name: `${name}-result` });

export const unsigned = (name: string, spec: object): AppliedTask => ({
  apiVersion: API_VERSION,
  kind: 'Task',
  metadata: { name, namespace },
  spec: {
    class: 'query',
    usage: 'analytics',
    privacy: { epsilon: '0.3', minimumResultCardinality: 10 },
    coordination: { quorum: 'all' },
    maxFee: '20',
    ...spec,
  },
});

/** 600 households buy coffee, and 300 buy tea. */
export const buyersOf = (product: 'coffee' | 'tea'): object => ({
  query: { domain: 'retail.purchase', where: [{ attribute: 'product_group', in: [product] }] },
});

/** A first Task finds the bound of its sum. Both together take 49 % of the submitter's budget. */
export const TOTAL_SPEND = {
  sql: 'SELECT sum(spend) AS cents FROM retail.purchase',
  privacy: { epsilon: '0.7', minimumResultCardinality: 10 },
};
/** Each of the three Vaults holds twelve purchases of 600 + 4h cents for each household h. */
export const TRUE_SPEND = 3 * 12 * 300 * (600 + 2 * 299);

export const startRig = async (ending: AsyncDisposableStack, options: SystemOptions = {}) => {
  const system = await startSystem(ending, { bundlesPlugin: false, ...options });
  const { group } = system;
  const { admin, plane } = group;
  group.chain.deposit(actorKey('roastery').address, parseSym('900'));
  const helm = ending.adopt(await openHelm(), (open) => open.close());
  const values = {
    namespace: 'signer',
    genesis: group.genesis,
    set: ['users={analyst}', `taskNamespace=${namespace}`],
  };
  const installChart = () => helm.install('scs-signer', 'scs-signer', plane.kubeconfig, values);
  const ofMasters = await helm.template('scs', {
    set: ['simulation=true', 'devnet.enabled=true', 'submitterNamespaces={roastery}'],
  });
  await admin.apply(theOne(ofMasters, 'ClusterRole', 'scs-public-reader'), { kind: CLUSTER_ROLE });
  await admin.apply({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: values.namespace } });
  await installChart();
  const shownVaults = async () => JSON.parse(await system.command(['describe', 'purchase', '-o', 'json'])).vaults;
  await until('the Vaults are shown', async () => (await shownVaults())?.length === 3);
  const task = (name: string) => admin.get<AppliedTask>(taskRef(name));
  return {
    ...system,
    admin,
    installChart,
    task,
    /** The one listed user. */
    analyst: group.clusterAs(plane.user('analyst'), 'kubectl'),
    environment: {
      SCS_NAMESPACE: values.namespace,
      SCS_TASK_NAMESPACE: namespace,
      SCS_KEYS: system.at('roastery'),
      SCS_GENESIS: system.at('genesis.bin'),
      SCS_POLICY: POLICY,
      SCS_MAX_FEE_PER_TASK: '50',
      SCS_MAX_FEE_PER_DAY: '9000',
      SCS_MAX_EPSILON_PER_TASK: '1',
      SCS_MAX_EPSILON_PER_DAY: '10',
      SCS_HEALTH_PORT: '0',
    },
    /** Resolves with the Task's status, once that is the only true condition. */
    reaches: (name: string, condition: 'Ready' | 'Reconciling' | 'Stalled', reason?: string) =>
      until(`${name} is ${condition}`, async () => {
        const { status, metadata } = (await task(name))!;
        const isCurrent = status?.observedGeneration === metadata.generation;
        const holding = status?.conditions?.filter((one) => one.status === 'True').map(({ type }) => type);
        if (status && isCurrent && holding?.join() === condition && (reason ?? status.reason) === status.reason)
          return status;
        throw new Error(`${status?.reason}: ${status?.message}`);
      }),
    signedFor: async (name: string) =>
      (await system.tasks()).filter(
        ({ metadata }) => metadata.labels?.[QUESTION_LABEL] && metadata.name.startsWith(`${name}-`),
      ),
    answer: async (name: string, file = 'result.csv'): Promise<string | undefined> => {
      const content = (await admin.get<Secret>(answerRef(name)))?.data?.[file];
      return content && Buffer.from(content, 'base64').toString();
    },
    /** The masters' own records of the Tasks that they admitted for this name. */
    admitted: (name: string) => {
      const state = group.masters[0]!.log.state();
      const uids = [...state.map.keys()]
        .filter((key) => key.startsWith('task/'))
        .map((key) => key.slice('task/'.length));
      const records = uids.map((uid) => state.must('task', uid));
      return records
        .filter((record) => record.name.startsWith(name))
        .toSorted((a, b) => a.history[0]!.time - b.history[0]!.time);
    },
  };
};
export type Rig = Awaited<ReturnType<typeof startRig>>;

type Kube = GroupClient['kube'];

/** `shown` changes what the masters' cluster tells the signer. */
export const startSigner = async (rig: Rig, variables: object = {}, shown = (_kube: Kube): Partial<Kube> => ({})) => {
  const kubeconfig = rig.group.plane.user(SIGNER);
  const config = readConfig({ ...rig.environment, SCS_GROUP_KUBECONFIG: kubeconfig, ...variables });
  const abort = new AbortController();
  const opened = await openGroup(config, clock, abort.signal);
  const masters = mastersOf({ ...opened, kube: { ...opened.kube, ...shown(opened.kube) } });
  const health = await startHealth({ host: '127.0.0.1', port: 0, logger });
  const cluster = rig.group.clusterAs(kubeconfig, 'scs-signer');
  const running = runSigner({ config, cluster, masters, clock, logger }, health, abort.signal);
  await until('the signer is ready', async () => (await fetch(`http://127.0.0.1:${health.port}/readyz`)).ok);
  return {
    [Symbol.asyncDispose]: async () => {
      abort.abort();
      await running;
      await health.close();
    },
  };
};

/** The first value of a column. */
export const numberIn = (csv: string | undefined, column: string): number => {
  const [header = [], row = []] = (csv ?? '').split('\n').map((line) => line.split(','));
  return Number(row[header.indexOf(column)]);
};
