/** Reads what the changelog's rows depend on. */
import { CustomObjectsApi, NetworkingV1Api, RbacAuthorizationV1Api, type V1Pod } from '@kubernetes/client-node';
import * as z from 'zod';
import { ignoring, parseWithSchema, ScsError } from '@scs/client/core';
import type { HealthStatus } from '@scs/console/api';
import type { Genesis } from '@scs/protocol/governance';
import { GROUP, isUnsigned, PolicyVersionStatus, VaultSpec, VERSION } from '@scs/protocol/resources';
import type { Target } from '../target.ts';
import { ENTERPRISE_ROWS } from './enterprise-rows.ts';
import { GROUP_ROWS } from './group-rows.ts';
import { MASTER_ROWS } from './master-rows.ts';
import { findingsOf, variableOf } from './rows.ts';
import { AppliedTask, SIGNER_ROWS } from './signer-rows.ts';
import { VAULT_ROWS } from './vault-rows.ts';

const OURS = { group: GROUP, version: VERSION };
const Listed = z.object({ items: z.array(z.unknown()) });
const PolicyVersion = z.object({ status: PolicyVersionStatus.pick({ state: true, protocolVersion: true }) });
const Vault = z.object({ metadata: z.object({ name: z.string() }), spec: VaultSpec });
/** TLSRoute has v1 from Gateway API 1.5 on. */
const ROUTE_VERSIONS = ['v1', 'v1alpha2'];

/** Remembers the lists that the user may not read, so that no row is missed in silence. */
class Lister {
  readonly #target: Target;
  readonly #forbidden = new Set<string>();

  constructor(target: Target) {
    this.#target = target;
  }

  /** Gives no items if the cluster lacks the resource, or the user the right. */
  async items<Item>(what: string, list: () => Promise<{ items: Item[] }>): Promise<Item[]> {
    try {
      return (await this.#target.callApi(what, list).catch(ignoring('NotFound', 'NotInstalled')))?.items ?? [];
    } catch (cause) {
      if (!(cause instanceof ScsError) || cause.code !== 'Forbidden') throw cause;
      this.#forbidden.add(what);
      return [];
    }
  }

  custom(what: string, list: (api: CustomObjectsApi) => Promise<unknown>): Promise<unknown[]> {
    return this.items(what, async () => Listed.parse(await list(this.#target.config.makeApiClient(CustomObjectsApi))));
  }

  gaps(): HealthStatus[] {
    if (this.#forbidden.size === 0) return [];
    const message = `You may not list ${[...this.#forbidden].join(' or ')}, so further rows of CHANGELOG.md may apply.`;
    return [{ name: 'upgrade', mood: 'waiting', message }];
  }
}

const hasRoutes = async ({ namespace }: Target, lister: Lister): Promise<boolean> => {
  const ours = { group: 'gateway.networking.k8s.io', plural: 'tlsroutes', namespace };
  const labelSelector = 'app.kubernetes.io/part-of=symphony';
  const lists = ROUTE_VERSIONS.map((version) =>
    lister.custom('the TLSRoutes', (api) => api.listNamespacedCustomObject({ ...ours, version, labelSelector })),
  );
  return (await Promise.all(lists)).flat().length > 0;
};

export const mastersUpgrade = async (
  target: Target,
  pods: readonly V1Pod[],
  genesis: Genesis,
): Promise<HealthStatus[]> => {
  const { namespace, config, core } = target;
  const lister = new Lister(target);
  const rbac = config.makeApiClient(RbacAuthorizationV1Api);
  const policies = await lister.custom('the PolicyVersions', (api) =>
    api.listClusterCustomObject({ ...OURS, plural: 'policyversions' }),
  );
  const active = z
    .array(PolicyVersion)
    .parse(policies)
    .find(({ status }) => status.state === 'Active');
  const facts = {
    genesis,
    pods,
    protocol: active && (active.status.protocolVersion ?? genesis.protocolVersion),
    services: await lister.items('the Services', () => core.listNamespacedService({ namespace })),
    hasGateway: await hasRoutes(target, lister),
    bindings: [
      ...(await lister.items('the ClusterRoleBindings', () => rbac.listClusterRoleBinding())),
      ...(await lister.items('all RoleBindings', () => rbac.listRoleBindingForAllNamespaces())),
    ],
    clusterRoles: await lister.items('the ClusterRoles', () => rbac.listClusterRole()),
  };
  return [...findingsOf(GROUP_ROWS, genesis), ...findingsOf(MASTER_ROWS, facts), ...lister.gaps()];
};

export const enterpriseUpgrade = async (
  target: Target,
  pods: readonly V1Pod[],
  genesis: Genesis,
): Promise<HealthStatus[]> => {
  const { namespace, config } = target;
  const lister = new Lister(target);
  const policies = await lister.items('the NetworkPolicies', () =>
    config.makeApiClient(NetworkingV1Api).listNamespacedNetworkPolicy({ namespace }),
  );
  const slices = policies.find(({ metadata }) => metadata?.name === 'scs-slices');
  const listed = await lister.custom('the Vaults', (api) =>
    api.listNamespacedCustomObject({ ...OURS, plural: 'vaults', namespace }),
  );
  const vaults = parseWithSchema(z.array(Vault), listed, `The list of Vaults in ${namespace}`, 'ManifestInvalid').map(
    ({ metadata, spec }) => ({ name: metadata.name, spec }),
  );
  const ofVaults = vaults.flatMap((vault) => {
    const others = vaults.filter((other) => other !== vault);
    return findingsOf(VAULT_ROWS, { ...vault, others }, `${namespace}/${vault.name} upgrade`);
  });
  return [
    ...findingsOf(GROUP_ROWS, genesis),
    ...findingsOf(ENTERPRISE_ROWS, { pods, slices }),
    ...ofVaults,
    ...lister.gaps(),
  ];
};

export const signerUpgrade = async (target: Target, pods: readonly V1Pod[]): Promise<HealthStatus[]> => {
  const [namespace] = variableOf(pods, 'scs-signer', 'SCS_TASK_NAMESPACE');
  if (namespace === undefined) throw new ScsError('NotFound', 'The signer has no pod, which would name its Tasks.');
  const lister = new Lister(target);
  const listed = await lister.custom(`the Tasks of ${namespace}`, (api) =>
    api.listNamespacedCustomObject({ ...OURS, plural: 'tasks', namespace }),
  );
  const tasks = z
    .array(AppliedTask)
    .parse(listed)
    .filter(({ spec }) => isUnsigned(spec));
  return [...findingsOf(SIGNER_ROWS, { isBesideAnswers: namespace === target.namespace, tasks }), ...lister.gaps()];
};
