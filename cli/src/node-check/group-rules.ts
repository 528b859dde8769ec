/** Reads the rules by which a group's masters would judge an enclave today (rules A2, G1). */
import type { Actor, Genesis, Policy } from '@scs/protocol/governance';
import { ScsError } from '@scs/client/core';
import { certifiedPolicy, isOffline, versionsInForce } from '@scs/client/cluster';
import { certifiedActors } from '../joining/objects.ts';
import type { Invocation } from '../shell/command.ts';

export interface GroupRules {
  readonly genesis: Genesis;
  readonly policy: Policy;
  readonly enterprises: readonly Actor[];
  /** Why these are only the rules of the genesis. Undefined if they are in force. */
  readonly fallback?: string;
}

const enterprisesAmong = (actors: readonly Actor[]): Actor[] => actors.filter(({ enterprise }) => enterprise);

/** `invocation` names the masters' cluster. Throws ScsError only if the user interrupts. */
export const readGroupRules = async (invocation: Invocation, genesis: Genesis): Promise<GroupRules> => {
  const ofGenesis = (fallback: string): GroupRules => {
    const { policy, actors } = genesis;
    return { genesis, policy, enterprises: enterprisesAmong(actors), fallback };
  };
  if (isOffline(invocation)) return ofGenesis("Name the masters' cluster with --context.");
  try {
    const actors = await certifiedActors(invocation, genesis);
    // A member's own cluster has the definitions of these resources, and none of the objects.
    if (actors.length === 0)
      return ofGenesis("This cluster has no masters. Choose the group's folder with kubectl symphony group use.");
    const { policyVersion } = await versionsInForce(invocation, genesis);
    const { policy } = await certifiedPolicy(invocation, genesis, policyVersion);
    return { genesis, policy, enterprises: enterprisesAmong(actors) };
  } catch (cause) {
    if (!(cause instanceof ScsError) || invocation.signal.aborted) throw cause;
    return ofGenesis(cause.message);
  }
};
