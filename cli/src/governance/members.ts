/** The group's actors by name and address. */
import * as z from 'zod';
import type { Genesis } from '@scs/protocol/governance';
import { ActorSpec, GROUP, VERSION } from '@scs/protocol/resources';
import { isOffline, requestClusterObject, tryCluster, withShortTimeout } from '@scs/client/cluster';
import type { Invocation } from '../shell/command.ts';

export interface Member {
  readonly name: string;
  readonly address: string;
  readonly role: string;
  readonly enterprise?: { readonly namespace: string } | undefined;
}
export interface Members {
  readonly all: readonly Member[];
  /** False if only the genesis is known, which lacks those who joined later. */
  readonly isCurrent: boolean;
}

const ActorList = z.object({ items: z.array(z.object({ spec: ActorSpec })) });
export const membersOf = async (invocation: Invocation, { actors: founders }: Genesis): Promise<Members> => {
  const list = () =>
    requestClusterObject(withShortTimeout(invocation), 'the actors', ActorList, (api) =>
      api.listClusterCustomObject({ group: GROUP, version: VERSION, plural: 'actors' }),
    );
  const listed = isOffline(invocation) ? undefined : await tryCluster(invocation, list);
  const later = (listed?.items ?? [])
    .map(({ spec }) => ({ ...spec, name: spec.displayName }))
    .filter(({ address }) => !founders.some((founder) => founder.address === address));
  return { all: [...founders, ...later], isCurrent: (listed?.items.length ?? 0) > 0 };
};
