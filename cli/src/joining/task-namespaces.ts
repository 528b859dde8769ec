/**
 * Gives each submitter a namespace of its own for its Tasks. RBAC can't tell one submitter's Task
 * from another's, so two in one namespace would read each other's statements.
 */
import { RbacAuthorizationV1Api, type RbacV1Subject, type V1RoleBinding } from '@kubernetes/client-node';
import * as z from 'zod';
import { GROUP, VERSION } from '@scs/protocol/resources';
import { apiCaller, kubeConfig, requestClusterObject } from '@scs/client/cluster';
import { UsageError } from '@scs/client/core';
import type { Invocation } from '../shell/command.ts';
import { listActors, type Actor } from './objects.ts';

/** The names of the submitters who may read each namespace that the masters serve. */
export type Readers = ReadonlyMap<string, readonly string[]>;

/** These bindings name their submitter, who may not have joined yet, or may list no user. */
const OWN_BINDING = /^scs-(?:member|founder)-(.+)$/;

const userOf = ({ kind, name, namespace }: RbacV1Subject): string =>
  kind === 'ServiceAccount' ? `system:serviceaccount:${namespace}:${name}` : name;

const submittersOf = ({ metadata, subjects = [] }: V1RoleBinding, actors: readonly Actor[]): string[] => {
  const [, owner] = OWN_BINDING.exec(metadata?.name ?? '') ?? [];
  if (owner) return [owner];
  const users = new Set(subjects.map(userOf));
  return actors
    .filter(({ spec }) => spec.kubernetesUsers.some((user) => users.has(user)))
    .map(({ spec }) => spec.displayName);
};

/** The masters serve the namespaces in which the chart has bound their role. Throws ScsError. */
export const namespaceReaders = async (invocation: Invocation): Promise<Readers> => {
  const config = kubeConfig(invocation);
  const list = () => config.makeApiClient(RbacAuthorizationV1Api).listRoleBindingForAllNamespaces();
  const { items: bindings } = await apiCaller(invocation.signal, config)('the RoleBindings of all namespaces', list);
  const { items: actors } = await listActors(invocation);
  const bindingsOf = (role: string): V1RoleBinding[] => bindings.filter(({ roleRef }) => roleRef.name === role);
  const readersOf = (namespace: string): string[] => {
    const here = bindingsOf('scs-submitter').filter(({ metadata }) => metadata?.namespace === namespace);
    return [...new Set(here.flatMap((one) => submittersOf(one, actors)))];
  };
  const served = bindingsOf('scs-master-tasks').flatMap(({ metadata }) => metadata?.namespace ?? []);
  return new Map(served.map((namespace) => [namespace, readersOf(namespace)]));
};

const Tasks = z.object({ items: z.array(z.object({ spec: z.object({ submitter: z.string().optional() }) })) });

/** A dismissed submitter has no role, but its Tasks stay. */
const authorsIn = async (invocation: Invocation, namespace: string): Promise<string[]> => {
  const { items: tasks } = await requestClusterObject(invocation, `the Tasks of ${namespace}`, Tasks, (api) =>
    api.listNamespacedCustomObject({ group: GROUP, version: VERSION, plural: 'tasks', namespace }),
  );
  const addresses = new Set(tasks.map(({ spec }) => spec.submitter));
  const { items: actors } = await listActors(invocation);
  return actors.filter(({ spec }) => addresses.has(spec.address)).map(({ spec }) => spec.displayName);
};

const stepsToAdd = (namespace: string, served: readonly string[]): string =>
  `Add one, and then invite again:
  1. If the group has homes, vote ${namespace} into yours (docs/operate/seats.md).
  2. kubectl create namespace ${namespace}
  3. Write submitterNamespaces: [${[...served, namespace].join(', ')}] into site.yaml, and repeat your helm upgrade.`;

/**
 * Returns the namespace that the submitter has, or else one that nobody else uses. `wanted` is the
 * only candidate if it is given. Throws UsageError if there is none.
 */
export const ownNamespace = async (
  invocation: Invocation,
  readers: Readers,
  name: string,
  wanted: string | undefined,
): Promise<string> => {
  const served = [...readers.keys()];
  if (wanted !== undefined && !readers.has(wanted))
    throw new UsageError(`The masters serve no Tasks in ${wanted}. ${stepsToAdd(wanted, served)}`);
  const candidates =
    wanted === undefined ? served.toSorted((a, b) => Number(b === name) - Number(a === name)) : [wanted];
  // A renewal keeps even a shared namespace, or the submitter would lose its results.
  const present = candidates.find((namespace) => readers.get(namespace)!.includes(name));
  if (present) return present;
  const taken: string[] = [];
  for (const namespace of candidates) {
    const users = new Set([...readers.get(namespace)!, ...(await authorsIn(invocation, namespace))]);
    users.delete(name);
    if (users.size === 0) return namespace;
    taken.push(`Namespace ${namespace} is used by ${[...users].join(' and ')}.`);
  }
  const cause = `${name} needs a namespace of its own, because submitters in one read each other's statements.`;
  const step = wanted === undefined && !readers.has(name) ? stepsToAdd(name, served) : 'Give another by -n.';
  throw new UsageError([cause, ...taken, step].join(' '));
};
