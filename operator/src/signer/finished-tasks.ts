/**
 * Checks finished Tasks in turns, so that their number costs no requests. The signer may not watch
 * Secrets, so only a check finds an answer that was deleted.
 */
import type { TaskStatus } from '@scs/protocol/resources';
import type { Clock } from '@scs/runtime';

/** This adds a sixth to the requests with which an idle signer follows its policy. */
const TURN_MS = 15_000;

/** A completed Task whose answer could not be delivered is not finished. */
export const isFinished = ({ state, reason }: TaskStatus): boolean =>
  state === 'rejected' || state === 'timed_out' || (state === 'completed' && reason === 'Answered');

/** Takes one name after the other out of the set. A check that finds it finished puts it back. */
export const checkInTurns = async (
  finished: Set<string>,
  check: (name: string) => void,
  clock: Clock,
  signal: AbortSignal,
): Promise<void> => {
  while (!signal.aborted) {
    const [name] = finished;
    if (name !== undefined) {
      finished.delete(name);
      check(name);
    }
    await clock.sleep(TURN_MS, signal);
  }
};
