/**
 * Finds other resources that go by a name of SCS's, such as Tekton's Tasks. kubectl sends such a
 * name to one of them, so installing SCS can break another team's scripts.
 */
import { ApisApi, CustomObjectsApi, type V1APIGroupList } from '@kubernetes/client-node';
import { definitions, GROUP } from '@scs/protocol/resources';
import { apiCaller, kubeConfig } from '@scs/client/cluster';
import { ScsError } from '@scs/client/core';
import type { HealthStatus } from '@scs/console/api';
import type { Invocation } from '../shell/command.ts';
import { attempt } from './attempt.ts';

const name = 'names';
/** A cluster with a cloud's operators has hundreds of API groups. */
const PARALLEL_REQUESTS = 16;

interface Resource {
  /** The name that only this resource has, such as tasks.tekton.dev. */
  readonly fullName: string;
  readonly names: readonly string[];
}

const resourceOf = (group: string, plural: string, kind: string, otherNames: readonly string[]): Resource => ({
  fullName: `${plural}.${group}`,
  names: [...new Set([plural, kind.toLowerCase(), ...otherNames])].filter(Boolean),
});

/** Reads discovery, which every user may. `silent` has the API versions whose servers don't answer. */
const otherResources = async (invocation: Invocation): Promise<{ resources: Resource[]; silent: string[] }> => {
  const config = kubeConfig(invocation);
  const callApi = apiCaller(invocation.signal, config);
  const api = config.makeApiClient(CustomObjectsApi);
  // The client does not check that a required field is there.
  const served: Partial<V1APIGroupList> = await callApi('the API groups', () =>
    config.makeApiClient(ApisApi).getAPIVersions(),
  );
  // A group's preferred version may lack some of its resources.
  const pending = (served.groups ?? [])
    .filter((group) => group.name !== GROUP)
    .flatMap(({ name: group, versions }) => versions.map(({ version }) => ({ group, version })));
  const resources: Resource[] = [];
  const silent: string[] = [];
  const read = async ({ group, version }: (typeof pending)[number]): Promise<void> => {
    try {
      const list = await callApi(`${group}/${version}`, () => api.getAPIResources({ group, version }));
      for (const { name: plural, kind, singularName, shortNames = [] } of list.resources ?? [])
        if (!plural.includes('/')) resources.push(resourceOf(group, plural, kind, [singularName, ...shortNames]));
    } catch (cause) {
      if (!(cause instanceof ScsError) || cause.code === 'Interrupted') throw cause;
      silent.push(`${group}/${version}`);
    }
  };
  while (pending.length > 0) await Promise.all(pending.splice(0, PARALLEL_REQUESTS).map(read));
  return { resources, silent };
};

const collisionsWith = (others: readonly Resource[]): string[] =>
  definitions.flatMap(({ plural, kind, shortNames }) => {
    const own = resourceOf(GROUP, plural, kind, shortNames);
    const rivals = others.filter(({ names }) => names.some((one) => own.names.includes(one)));
    if (rivals.length === 0) return [];
    const isShared = (one: string): boolean => rivals.some(({ names }) => names.includes(one));
    const theirs = [...new Set(rivals.map(({ fullName }) => fullName))].toSorted().join(' or ');
    const ours = own.names.find((one) => !isShared(one)) ?? own.fullName;
    const shared = own.names.filter(isShared).join(', ');
    return `Ambiguous in kubectl: ${shared}. Type ${ours} for SCS's ${kind}, and ${theirs} otherwise, in scripts too.`;
  });

/** Returns a note for each resource of SCS that shares a name, and nothing if none does. */
export const nameCollisionFindings = (invocation: Invocation): Promise<readonly HealthStatus[]> => {
  const check = async (): Promise<HealthStatus[]> => {
    const { resources, silent } = await otherResources(invocation);
    const messages = collisionsWith(resources);
    if (silent.length > 0) messages.push(`Not checked, for lack of an answer: ${silent.toSorted().join(', ')}.`);
    return messages.map((message) => ({ name, mood: 'waiting', message }));
  };
  return attempt(name, check, 'waiting');
};
