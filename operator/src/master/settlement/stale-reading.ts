/**
 * No paid task is admitted without a fresh reading of the escrows (K2). Tasks show why they wait.
 */
import type { Genesis } from '@scs/protocol/governance';
import type { State } from '@scs/protocol/log';
import { policyInForce } from '@scs/protocol/rules';
import type { ConditionReason } from '../projection/conditions.ts';
import { IDLE_MS } from './chain-reader.ts';

export const isChainReadingFresh = (state: State, nowMs: number, maxEscrowAgeMs: number): boolean => {
  const { chain } = state.must('meta');
  return chain !== null && nowMs - chain.time <= maxEscrowAgeMs;
};
export const staleReadingReason = (
  state: State,
  nowMs: number,
  maxEscrowAgeMs: number,
): ConditionReason | undefined => {
  if (isChainReadingFresh(state, nowMs, maxEscrowAgeMs)) return undefined;
  const { chain } = state.must('meta');
  const since = chain ? `since ${new Date(chain.time).toISOString()}` : 'yet';
  return {
    reason: 'ChainAway',
    message: `The masters have not read the settlement chain ${since}. Tasks are admitted again once they have; nothing needs to be sent again.`,
  };
};

/**
 * After an outage, a submitter may have withdrawn unseen. A batch then waits for a reading, so that
 * the debtor settles apart (P3). Even an idle group renews a reading of this age.
 */
export const batchesAwaitReading = (state: State, nowMs: number, genesis: Genesis): boolean => {
  if (!genesis.chain) return false;
  const withdrawalMs = Number(genesis.chain.escrowDelaySeconds) * 1000;
  const { maxEscrowAgeMs } = policyInForce({ genesis, state }).settlement;
  return !isChainReadingFresh(state, nowMs, Math.max(withdrawalMs / 2, maxEscrowAgeMs, IDLE_MS.decided));
};
