import { API_VERSION, GROUP, VERSION } from '@scs/protocol/resources';
import type { KubeObject } from './objects.ts';

/** Identifies a resource in the API server. */
export interface ResourceKind {
  readonly group: string;
  readonly version: string;
  readonly plural: string;
  readonly kind: string;
  readonly namespaced: boolean;
}

/** Identifies one object. */
export interface ObjectRef {
  readonly kind: ResourceKind;
  readonly name: string;
  readonly namespace?: string;
}

const inNamespace = (group: string, version: string, plural: string, kind: string): ResourceKind => ({
  group,
  version,
  plural,
  kind,
  namespaced: true,
});
const inCluster: typeof inNamespace = (...names) => ({ ...inNamespace(...names), namespaced: false });

export const Pod = inNamespace('', 'v1', 'pods', 'Pod');
export const ConfigMap = inNamespace('', 'v1', 'configmaps', 'ConfigMap');
export const Secret = inNamespace('', 'v1', 'secrets', 'Secret');
export const Service = inNamespace('', 'v1', 'services', 'Service');
export const PersistentVolumeClaim = inNamespace('', 'v1', 'persistentvolumeclaims', 'PersistentVolumeClaim');
export const Namespace = inCluster('', 'v1', 'namespaces', 'Namespace');
export const Node = inCluster('', 'v1', 'nodes', 'Node');
export const StatefulSet = inNamespace('apps', 'v1', 'statefulsets', 'StatefulSet');
export const ReplicaSet = inNamespace('apps', 'v1', 'replicasets', 'ReplicaSet');
export const NetworkPolicy = inNamespace('networking.k8s.io', 'v1', 'networkpolicies', 'NetworkPolicy');
export const Event = inNamespace('events.k8s.io', 'v1', 'events', 'Event');
export const CustomResourceDefinition = inCluster(
  'apiextensions.k8s.io',
  'v1',
  'customresourcedefinitions',
  'CustomResourceDefinition',
);

/** The project's custom resources, both namespaced and cluster-scoped (G7). */
const scpKinds = {
  Task: inNamespace(GROUP, VERSION, 'tasks', 'Task'),
  Vault: inNamespace(GROUP, VERSION, 'vaults', 'Vault'),
  Challenge: inNamespace(GROUP, VERSION, 'challenges', 'Challenge'),
  Slice: inNamespace(GROUP, VERSION, 'slices', 'Slice'),
  Proposal: inCluster(GROUP, VERSION, 'proposals', 'Proposal'),
  PolicyVersion: inCluster(GROUP, VERSION, 'policyversions', 'PolicyVersion'),
  Epoch: inCluster(GROUP, VERSION, 'epochs', 'Epoch'),
  Settlement: inCluster(GROUP, VERSION, 'settlements', 'Settlement'),
  Actor: inCluster(GROUP, VERSION, 'actors', 'Actor'),
  Registration: inCluster(GROUP, VERSION, 'registrations', 'Registration'),
  Domain: inCluster(GROUP, VERSION, 'domains', 'Domain'),
  CanonicalAttribute: inCluster(GROUP, VERSION, 'canonicalattributes', 'CanonicalAttribute'),
  QueryAttribute: inCluster(GROUP, VERSION, 'queryattributes', 'QueryAttribute'),
} as const;
export type ScpKind = keyof typeof scpKinds;
export const scpKind = (kind: ScpKind): ResourceKind => scpKinds[kind];

const KNOWN_KINDS: readonly ResourceKind[] = [
  Pod,
  ConfigMap,
  Secret,
  Service,
  PersistentVolumeClaim,
  Namespace,
  Node,
  StatefulSet,
  NetworkPolicy,
  Event,
  CustomResourceDefinition,
  ...Object.values(scpKinds),
];

export const apiVersionOf = ({ group, version }: ResourceKind): string =>
  group === '' ? version : `${group}/${version}`;

/** Looks up an object's kind. Throws a TypeError if it is not listed above, which is a bug. */
export function kindOf(object: KubeObject): ResourceKind {
  const kind = KNOWN_KINDS.find((k) => k.kind === object.kind && apiVersionOf(k) === object.apiVersion);
  if (kind === undefined)
    throw new TypeError(`no ResourceKind is known for ${object.apiVersion ?? '?'} ${object.kind ?? '?'}`);
  return kind;
}

export const refOf = (object: KubeObject, kind: ResourceKind = kindOf(object)): ObjectRef => ({
  kind,
  name: object.metadata.name,
  ...(object.metadata.namespace === undefined ? {} : { namespace: object.metadata.namespace }),
});

/** Reduces a stored, namespaced object to what an event says of it. */
export const identityOf = ({
  apiVersion,
  kind,
  metadata: { name, namespace, uid },
}: Required<KubeObject>): KubeObject => ({ apiVersion, kind, metadata: { name, namespace: namespace!, uid: uid! } });

/** The object that `applyStatus` takes for a namespaced resource. */
export const statusPatch = <Status>(kind: ScpKind, of: KubeObject, status: Status): KubeObject & { status: Status } => {
  const { name, namespace } = of.metadata;
  return { apiVersion: API_VERSION, kind, metadata: { name, namespace: namespace! }, status };
};

/** Encodes a name as one path segment, and rejects names that would change the path. */
const segment = (name: string): string => {
  if (name === '' || name === '.' || name === '..') throw new TypeError('an object needs a name');
  return encodeURIComponent(name);
};

/** Returns a collection's URL path. Without a namespace, it covers all namespaces. */
export function collectionPath(kind: ResourceKind, namespace?: string): string {
  const root = kind.group === '' ? `/api/${kind.version}` : `/apis/${kind.group}/${kind.version}`;
  return kind.namespaced && namespace !== undefined
    ? `${root}/namespaces/${segment(namespace)}/${kind.plural}`
    : `${root}/${kind.plural}`;
}

/**
 * Returns the URL path of an object or subresource. Throws a TypeError if a namespace is missing.
 */
export function objectPath({ kind, name, namespace }: ObjectRef, subresource?: 'status'): string {
  if (kind.namespaced && namespace === undefined) throw new TypeError(`${kind.kind} ${name} needs a namespace`);
  const path = `${collectionPath(kind, namespace)}/${segment(name)}`;
  return subresource === undefined ? path : `${path}/${subresource}`;
}
