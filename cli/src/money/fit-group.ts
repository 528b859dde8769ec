/** Refuses a deposit on mainnet into a group that could not be founded there as it is today (rule G7). */
import * as z from 'zod';
import { isOffline, policyInForce, requestClusterObject, type ContractsStanding } from '@scs/client/cluster';
import { ScsError } from '@scs/client/core';
import { Homes, type Genesis } from '@scs/protocol/governance';
import { GROUP, VERSION } from '@scs/protocol/resources';
import { depositProblems, holdsRealMoney, listed } from '../founding/real-money.ts';
import type { Invocation } from '../shell/command.ts';

const Epochs = z.object({ items: z.array(z.object({ status: z.object({ homes: Homes.optional() }) })) });
const OPEN_EPOCH = { group: GROUP, version: VERSION, plural: 'epochs', fieldSelector: 'status.state=Open' };

/** The open epoch's status, on one master's word. It is undefined if no cluster shows it. */
const openEpoch = async (invocation: Invocation) => {
  if (isOffline(invocation)) return undefined;
  try {
    const { items } = await requestClusterObject(invocation, 'the open epoch', Epochs, (api) =>
      api.listClusterCustomObject(OPEN_EPOCH),
    );
    return items[0]?.status;
  } catch (cause) {
    if (cause instanceof ScsError && !invocation.signal.aborted) return undefined;
    throw cause;
  }
};

/** Throws ScsError. Without a cluster, it goes by the genesis and the chain. */
export const requireFitForDeposit = async (
  invocation: Invocation,
  genesis: Genesis,
  { rotations = 0 }: Pick<ContractsStanding, 'rotations'>,
): Promise<void> => {
  if (!holdsRealMoney(genesis)) return;
  const epoch = await openEpoch(invocation);
  const policy = epoch ? await policyInForce(invocation, genesis) : genesis.policy;
  const problems = depositProblems(genesis, { policy, homes: epoch?.homes ?? genesis.homes, rotations });
  if (problems.length === 0) return;
  const unseen = epoch
    ? ''
    : "\nThis goes by the genesis. If votes have changed it, name the masters' cluster with --kubeconfig.";
  throw new ScsError(
    'UnfitForMoney',
    `This group can't hold real money, so nothing was deposited:${listed(problems)}${unseen}\nTell the group's operators. Withdrawing always works.`,
  );
};
