/**
 * Computes the commands that the masters themselves must propose, and when (rules T5, M4, P1). The
 * functions are pure, so every master gets the same list.
 */
import type { Command } from '../log/commands.ts';
import type { Genesis } from '../governance/genesis.ts';
import type { State } from '../log/state.ts';
import { NEXT_BLOCK_QUEUE } from './admission/admission.ts';
import { policyOf } from './common/context.ts';
import { firstItems } from './common/queue.ts';
import { nextPendingBatch } from './settlement/settlement-queue.ts';
import { nextTick } from './tick.ts';

const MAX_NEXT = 200;

const commandOf = ([kind, uid]: readonly string[]): Command =>
  kind === 'resolve' ? { type: 'task.resolve', uid: uid! } : { type: 'task.dispatch', uid: uid! };
/** False for queued work that a cancel or a deadline has made obsolete. `trimNext` removes it. */
export const isOpen = (state: Pick<State, 'get'>, [kind, uid]: readonly string[]): boolean => {
  const task = state.get('task', uid!);
  return task?.state === (kind === 'resolve' ? 'accepted' : 'resolving') && !task.hold;
};

/**
 * Returns the commands that are due at `now` (log time in milliseconds), in the order to propose
 * them.
 */
export const dueCommands = (state: State, now: number, genesis: Genesis): Command[] => {
  const { nextBatch, policyVersion } = state.must('meta');
  // One home could fill the first places, and the homes' rate limits keep the queue short (N12).
  const commands = firstItems(state, NEXT_BLOCK_QUEUE, state.get('homes') ? Infinity : MAX_NEXT)
    .filter(([, uid]) => !state.map.isEvicted(`task/${uid}`)) // It has ended, so spare the disk.
    .filter((item) => isOpen(state, item))
    .map(commandOf);
  if (nextTick(state, { genesis }, now) <= now) commands.push({ type: 'tick' });
  const waiting = nextPendingBatch(state, policyOf({ genesis, state }, policyVersion));
  if (waiting && waiting.due <= now) commands.push({ type: 'settlement.batch', number: nextBatch });
  return commands;
};
