/** The group's actors by name and address. */
import * as z from 'zod';
import type { Genesis } from '@scs/protocol/governance';
import { ActorSpec, ActorStatus, GROUP, VERSION, withFormerAddresses } from '@scs/protocol/resources';
import { isOffline, requestClusterObject, tryCluster, withShortTimeout } from '@scs/client/cluster';
import type { Invocation } from '../shell/command.ts';

export interface Member {
  readonly name: string;
  readonly address: string;
  readonly role: string;
  readonly enterprise?: { readonly namespace: string } | undefined;
  /** The address of the key that has replaced this one. */
  readonly successor?: string | undefined;
}
export interface Members {
  readonly all: readonly Member[];
  /** False if only the genesis is known, which lacks those who joined later. */
  readonly isCurrent: boolean;
}

const ActorList = z.object({
  items: z.array(z.object({ spec: ActorSpec, status: ActorStatus.pick({ successor: true }).optional() })),
});
/** Lists the founders, and then those who joined later if a cluster shows them. */
export const membersOf = async (invocation: Invocation, { actors: founders }: Genesis): Promise<Members> => {
  const list = () =>
    requestClusterObject(withShortTimeout(invocation), 'the actors', ActorList, (api) =>
      api.listClusterCustomObject({ group: GROUP, version: VERSION, plural: 'actors' }),
    );
  const listed = isOffline(invocation) ? undefined : await tryCluster(invocation, list);
  const inCluster = (listed?.items ?? []).map(({ spec, status }) => ({ ...spec, ...status, name: spec.displayName }));
  const successors = new Map(inCluster.map(({ address, successor }) => [address, successor]));
  const newcomers = inCluster.filter(({ address }) => !founders.some((founder) => founder.address === address));
  const founding = founders.map((founder) => ({ ...founder, successor: successors.get(founder.address) }));
  return { all: [...founding, ...newcomers], isCurrent: inCluster.length > 0 };
};

/** Lists a submitter's earlier addresses, the oldest first. */
export const formerAddressesOf = ({ name, address }: Member, members: readonly Member[]): string[] => {
  const changes = members.flatMap((one) =>
    one.successor && one.name === name ? [{ from: one.address, to: one.successor }] : [],
  );
  return withFormerAddresses(address, changes).slice(1).toReversed();
};
