import type { Genesis } from '../governance/genesis.ts';
import type { State } from '../log/state.ts';
import { NEXT_BLOCK_QUEUE } from '../rules/admission/admission.ts';
import { policyOf } from '../rules/common/context.ts';
import { queueLength } from '../rules/common/queue.ts';
import { nextPendingBatch } from '../rules/settlement/settlement-queue.ts';
import { nextTick } from '../rules/tick.ts';

/**
 * Returns the earliest log time at which `nextCommands` has work. There always is one, because
 * every epoch ends.
 */
export const nextDue = (state: State, genesis: Genesis): number | undefined => {
  const { time, policyVersion } = state.must('meta');
  if (queueLength(state, NEXT_BLOCK_QUEUE) > 0) return time;
  const waiting = nextPendingBatch(state, policyOf({ genesis, state }, policyVersion));
  const due = Math.min(nextTick(state, { genesis }, time), waiting?.due ?? Infinity);
  return Number.isFinite(due) ? due : undefined;
};
