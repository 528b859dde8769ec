/**
 * The lifecycle of a challenge (rule H1). Only the transitions in the table are allowed.
 *
 *   opened -> reviewing -> confirmed -> approved -> penalty_recorded
 *                      `-> not_confirmed -> closed_without_penalty
 */
import { challengeId, type ChallengeRecord, type ChallengeStep, type NamedChallenge } from '../../task/challenge.ts';
import type { ChallengeState } from '../../resources/challenge.ts';
import type { RuleContext } from '../common/context.ts';
import type { Draft } from '../common/draft.ts';
import { economyIn } from '../settlement/chain-leaves.ts';
import { dequeue, enqueue, firstItems } from '../common/queue.ts';

const transitions: Readonly<Record<ChallengeState, readonly ChallengeState[]>> = {
  refused: [],
  opened: ['reviewing'],
  reviewing: ['confirmed', 'not_confirmed'],
  confirmed: ['approved'],
  not_confirmed: ['closed_without_penalty'],
  approved: ['penalty_recorded'],
  penalty_recorded: [],
  closed_without_penalty: [],
};
export const hasClosed = (state: ChallengeState): boolean => transitions[state].length === 0;

/** Stores a new challenge with its first step, and returns its id. */
export const beginChallenge = (
  draft: Draft,
  challenge: NamedChallenge & Pick<ChallengeRecord, 'bond'>,
  step: ChallengeStep,
  { time }: RuleContext,
): string => {
  const id = challengeId(challenge);
  draft.put('challenge', id, { ...challenge, id, state: step.state, history: [{ ...step, time }] });
  return id;
};

/** Throws on a transition that the table does not list. */
export const moveChallenge = (draft: Draft, id: string, step: ChallengeStep, { time }: RuleContext): void => {
  const record = draft.must('challenge', id);
  if (!transitions[record.state].includes(step.state))
    throw new Error(`illegal move of challenge ${id}: ${record.state} -> ${step.state}`);
  draft.put('challenge', id, { ...record, state: step.state, history: [...record.history, { ...step, time }] });
};

/**
 * The queue of approved challenges, each with the number of its last penalty. Penalty n goes to the
 * chain as the leaf `slash/<n>`, and all those up to `landed.slash` have arrived.
 */
const PENALTIES = 'penalties';

export const approvePenalty = (draft: Draft, id: string, leaf: bigint, message: string, ctx: RuleContext): void => {
  moveChallenge(draft, id, { state: 'approved', reason: 'PenaltyDecided', message }, ctx);
  enqueue(draft, PENALTIES, [id, String(leaf)]);
  recordPenalties(draft, ctx);
};

/** Closes the challenges whose penalties have landed on the chain. */
export const recordPenalties = (draft: Draft, ctx: RuleContext): void => {
  for (;;) {
    const [id, leaf] = firstItems(draft, PENALTIES, 1)[0] ?? [];
    if (id === undefined || BigInt(leaf!) > economyIn(draft).landed.slash) return;
    dequeue(draft, PENALTIES, 1);
    moveChallenge(
      draft,
      id,
      { state: 'penalty_recorded', reason: 'PenaltyOnChain', message: `The chain has taken penalty ${leaf}.` },
      ctx,
    );
  }
};
