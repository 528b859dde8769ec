/** Reads what the demo must know of a cluster before it changes anything. */
import { bytesOf, coresOf } from '@scs/operator/internal/kube/quantity.ts';
import type { Kubectl } from '../../cluster/kubectl.ts';
import { run } from '../../scripts/host/run.ts';
import { ensureKubectl } from '../../cluster/tools/tools.ts';
import { NAMESPACES } from '../system.ts';

export interface Room {
  readonly cores: number;
  readonly bytes: number;
}
export interface Placement {
  readonly nodeSelector: Readonly<Record<string, string>>;
  readonly tolerations?: readonly { readonly key?: string }[];
}
export interface Identity {
  readonly server: string;
  /** Such as `v1.31.4-eks-2d5f260`. */
  readonly version: string;
}
export interface Survey extends Identity {
  /** The nodes that take the demo's pods, each with the room that other pods have not requested. */
  readonly nodes: readonly Room[];
  readonly storageClasses: readonly { readonly name: string; readonly isDefault: boolean }[];
  readonly apiServerPorts: readonly number[];
  readonly apiServerAddresses: readonly string[];
  readonly isOpenShift: boolean;
}

/** Throws if the API server does not answer. */
export const identify = async (kubectl: Kubectl): Promise<Identity> => {
  const server = await kubectl('config', 'view', '-o=jsonpath={.clusters[0].cluster.server}');
  const answer = await kubectl.attempt('get', '--raw=/version', '--request-timeout=60s');
  if (answer.code !== 0) throw new Error(`kubectl can't use the cluster at ${server}.\n${answer.stderr.trim()}`);
  return { server, version: (JSON.parse(answer.stdout) as { gitVersion: string }).gitVersion };
};

/** Each is a verb, and a resource as `kubectl auth can-i` takes it. All are needed in every namespace. */
const RIGHTS = [
  ...[
    'namespaces',
    'customresourcedefinitions.apiextensions.k8s.io',
    'clusterroles.rbac.authorization.k8s.io',
    'clusterrolebindings.rbac.authorization.k8s.io',
    'validatingadmissionpolicies.admissionregistration.k8s.io',
    'validatingadmissionpolicybindings.admissionregistration.k8s.io',
  ].flatMap((resource) => [`create ${resource}`, `delete ${resource}`]),
  'escalate clusterroles.rbac.authorization.k8s.io',
  'bind clusterroles.rbac.authorization.k8s.io',
  'impersonate users',
  'list nodes',
  'list pods',
  'list storageclasses.storage.k8s.io',
  'patch persistentvolumes',
  'create secrets',
  'create statefulsets.apps',
  'create networkpolicies.networking.k8s.io',
  'create pods/exec',
  'create pods/portforward',
];

const accessReview = (right: string): string => {
  const [, verb, resource, subresource, group] = /^(\w+) (\w+)(?:\/(\w+))?(?:\.(.+))?$/.exec(right)!;
  const spec = { resourceAttributes: { verb, resource, subresource, group } };
  return JSON.stringify({ apiVersion: 'authorization.k8s.io/v1', kind: 'SelfSubjectAccessReview', spec });
};

/** Lists the rights that the kubeconfig's user lacks, such as `create namespaces`. */
export const missingRights = async ({ kubeconfig }: Kubectl): Promise<string[]> => {
  const args = ['create', '--validate=false', '-f', '-', '-o=jsonpath={.status.allowed}{"\\n"}'];
  const input = RIGHTS.map(accessReview).join('\n');
  const answers = (await run(await ensureKubectl(), [`--kubeconfig=${kubeconfig}`, ...args], { input })).split('\n');
  return RIGHTS.filter((_, i) => answers[i] !== 'true');
};

/** Reads some fields of each object. The whole objects of a large cluster would take gigabytes. */
const rowsOf = async (kubectl: Kubectl, selection: readonly string[], fields: readonly string[]) => {
  const printed = await kubectl('get', ...selection, `-o=jsonpath={range .items[*]}${fields.join('|')}{"\\n"}{end}`);
  return printed.split('\n').flatMap((line) => (line === '' ? [] : [line.split('|')]));
};

const wordsOf = (text = ''): string[] => text.split(' ').filter(Boolean);
const sum = (numbers: readonly number[]): number => numbers.reduce((total, one) => total + one, 0);
export const totalOf = (rooms: readonly Room[]): Room => ({
  cores: sum(rooms.map(({ cores }) => cores)),
  bytes: sum(rooms.map(({ bytes }) => bytes)),
});

/** An init container that always restarts is a sidecar, whose requests count for the pod's whole life. */
const requestsOf = (resource: string): string =>
  `{.spec.containers[*].resources.requests.${resource}} ` +
  `{.spec.initContainers[?(@.restartPolicy=="Always")].resources.requests.${resource}}`;

export const podRequests = async (kubectl: Kubectl): Promise<(Room & { node: string; namespace: string })[]> => {
  const running = ['pods', '-A', '--field-selector=status.phase!=Succeeded,status.phase!=Failed'];
  const fields = ['{.spec.nodeName}', '{.metadata.namespace}', requestsOf('cpu'), requestsOf('memory')];
  return (await rowsOf(kubectl, running, fields)).map(([node = '', namespace = '', cpu, memory]) => ({
    node,
    namespace,
    cores: sum(wordsOf(cpu).map(coresOf)),
    bytes: sum(wordsOf(memory).map(bytesOf)),
  }));
};

const NODE_FIELDS = [
  '{.metadata.name}',
  '{.status.allocatable.cpu}',
  '{.status.allocatable.memory}',
  '{.status.conditions[?(@.type=="Ready")].status}',
  '{.spec.unschedulable}',
  '{.spec.taints[?(@.effect!="PreferNoSchedule")].key}',
];

const freeRoom = async (kubectl: Kubectl, { nodeSelector, tolerations = [] }: Placement): Promise<Room[]> => {
  const selector = Object.entries(nodeSelector).map(([label, value]) => `${label}=${value}`);
  const [nodes, pods] = await Promise.all([
    rowsOf(kubectl, ['nodes', '-l', selector.join()], NODE_FIELDS),
    podRequests(kubectl),
  ]);
  // The pods of an earlier demo will go.
  const staying = Map.groupBy(
    pods.filter(({ namespace }) => !NAMESPACES.includes(namespace)),
    ({ node }) => node,
  );
  const isTolerated = (taint: string): boolean => tolerations.some(({ key }) => !key || key === taint);
  return nodes.flatMap(([name = '', cpu = '', memory = '', ready, cordoned, taints]) => {
    if (ready !== 'True' || cordoned === 'true' || !wordsOf(taints).every(isTolerated)) return [];
    const taken = totalOf(staying.get(name) ?? []);
    return [{ cores: coresOf(cpu) - taken.cores, bytes: bytesOf(memory) - taken.bytes }];
  });
};

const CLASS_FIELDS = [
  '{.metadata.name}',
  '{.metadata.annotations.storageclass\\.kubernetes\\.io/is-default-class}',
  '{.metadata.annotations.storageclass\\.beta\\.kubernetes\\.io/is-default-class}',
];
const API_ENDPOINTS = ['endpointslices', '-n', 'default', '-l', 'kubernetes.io/service-name=kubernetes'];

export const survey = async (kubectl: Kubectl, identity: Identity, placement: Placement): Promise<Survey> => {
  const [nodes, classes, endpoints, apiVersions] = await Promise.all([
    freeRoom(kubectl, placement),
    rowsOf(kubectl, ['storageclasses'], CLASS_FIELDS),
    rowsOf(kubectl, API_ENDPOINTS, ['{.ports[0].port}', '{.endpoints[*].addresses[*]}']),
    kubectl('api-versions'),
  ]);
  return {
    ...identity,
    nodes,
    storageClasses: classes.map(([name = '', ...marks]) => ({ name, isDefault: marks.includes('true') })),
    apiServerPorts: endpoints.flatMap(([port]) => wordsOf(port).map(Number)),
    apiServerAddresses: endpoints.flatMap(([, addresses]) => wordsOf(addresses)),
    isOpenShift: /^security\.openshift\.io\//m.test(apiVersions),
  };
};
