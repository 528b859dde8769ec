/** The rows of the changelog that the masters' cluster shows. */
import type { V1ClusterRole, V1Pod, V1RoleBinding, V1Service } from '@kubernetes/client-node';
import type { Genesis } from '@scs/protocol/governance';
import { OLDEST_SERVED_PROTOCOL } from '@scs/protocol/version';
import { holdsRealMoney } from '../../founding/real-money.ts';
import { naming, podsOf, variableOf, type Rows } from './rows.ts';

export interface MasterFacts {
  readonly genesis: Genesis;
  /** Undefined if the user may not read the policy in force. */
  readonly protocol: number | undefined;
  readonly pods: readonly V1Pod[];
  readonly services: readonly V1Service[];
  readonly hasGateway: boolean;
  /** Those of the cluster, and those of all namespaces. */
  readonly bindings: readonly V1RoleBinding[];
  readonly clusterRoles: readonly V1ClusterRole[];
}

const lacksBackup = ({ genesis, pods }: MasterFacts): boolean => {
  const isForDevelopment = genesis.enclave.kind === 'simulated' && !genesis.profile;
  return (
    !isForDevelopment &&
    podsOf(pods, 'scs-devnet').length === 0 &&
    variableOf(pods, 'scs-master', 'SCS_ARCHIVE').length < podsOf(pods, 'scs-master').length
  );
};

const isOpenBalancer = ({ metadata, spec }: V1Service): boolean =>
  /^scs-master-\d-public$/.test(metadata?.name ?? '') && !spec?.loadBalancerSourceRanges?.length;

const shareNode = ({ genesis, pods }: MasterFacts): boolean => {
  const urls = variableOf(pods, 'scs-master', 'SCS_CHAIN_URL');
  return holdsRealMoney(genesis) && new Set(urls).size < urls.length;
};

const isOpenToAll = ({ roleRef, subjects = [] }: V1RoleBinding): boolean =>
  roleRef.name === 'scs-public-reader' && subjects.some(({ name }) => name === 'system:authenticated');

/** The bindings of `view` that reach a namespace with Tasks. */
const viewersOfTasks = ({ bindings, clusterRoles }: MasterFacts): V1RoleBinding[] => {
  if (!clusterRoles.some(({ metadata }) => metadata?.name === 'scs-viewer')) return [];
  const served = bindings.filter(({ roleRef }) => roleRef.name === 'scs-master-tasks');
  const reachesTasks = ({ metadata }: V1RoleBinding): boolean =>
    metadata?.namespace === undefined || served.some((one) => one.metadata?.namespace === metadata.namespace);
  return bindings.filter((one) => one.roleRef.name === 'view' && reachesTasks(one));
};

/** `aggregateClusterRoles: false` leaves out `scs-viewer`, and release 10 kept this label all the same. */
const keepsAggregation = ({ clusterRoles }: MasterFacts): boolean =>
  !clusterRoles.some(({ metadata }) => metadata?.name === 'scs-viewer') &&
  clusterRoles.some(
    ({ metadata }) =>
      /^scs-(submitter|public-reader)$/.test(metadata?.name ?? '') &&
      Object.keys(metadata?.labels ?? {}).some((label) => label.includes('/aggregate-to-')),
  );

export const MASTER_ROWS: Rows<MasterFacts> = {
  'step-up': ({ protocol = OLDEST_SERVED_PROTOCOL }) =>
    protocol < OLDEST_SERVED_PROTOCOL && `The group runs protocol version ${protocol}, under which no Task will start.`,
  'masters-backup': (facts) => lacksBackup(facts) && 'The masters have no bucket for their backup.',
  'load-balancers': ({ services }) => services.some(isOpenBalancer) && 'The load balancers admit every address.',
  gateway: ({ hasGateway }) => hasGateway && 'A Gateway leads to the masters, and you must say whom it admits.',
  'chain-nodes': (facts) => shareNode(facts) && 'Two masters share a chain node on mainnet.',
  readers: ({ bindings }) => bindings.some(isOpenToAll) && 'Every user of the cluster may read the group.',
  'task-readers': (facts) =>
    naming(
      'These bindings of the role view will read no Tasks',
      viewersOfTasks(facts).map(({ metadata }) => [metadata?.namespace, metadata?.name].filter(Boolean).join('/')),
    ),
  'aggregated-roles': (facts) => keepsAggregation(facts) && 'The built-in roles will lose their rights in SCS.',
};
