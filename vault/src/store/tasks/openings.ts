/**
 * Records an opening: the step before an enclave gets a task's records (rule B4). A run is one
 * start of a slice's enclave, named by its seal key. All openings of a task must be for the same
 * computation and envelope (`keepsBinding`).
 */
import { hasOpeningsLeft } from '../budget/own-year.ts';
import type { TaskStepContext } from './attempts.ts';
import { addEvent, eventsOf, isOpening, keepsBinding, type Opening } from './task-events.ts';

/**
 * The limit on a task's runs. Each run can be timed and can fail, and all of them have one charge.
 * Five allow for a slice that a rolling drain evicts from one node after another.
 */
export const MAX_RUNS = 5;

export interface OpenRequest extends Omit<Opening, 'time'> {
  readonly task: string;
  /** The enclave has counted the snapshot, and asks who has revoked since (C2). */
  readonly isRecount?: boolean;
  /** A pilot's Vault limits the openings of a year (A4). */
  readonly limitsYear?: boolean;
}
export type OpenRefusalCode = 'NotReserved' | 'TaskChanged' | 'TooManyRuns' | 'YearExhausted';

/** Journals an opening. Returns undefined if the enclave may have the records. */
export const openTask = async (step: TaskStepContext, request: OpenRequest): Promise<OpenRefusalCode | undefined> => {
  const { cache, buffer, journal } = step;
  const { task, what, computation, envelope, run } = request;
  const known = cache.reservation(task);
  if (!known || known.state === 'released') return 'NotReserved';
  const sql = await step.flushed();
  const events = await eventsOf(sql, known);
  if (!keepsBinding(events, request)) return 'TaskChanged';
  const runs = new Set(events.filter(isOpening).map((opening) => opening.run));
  if (request.isRecount && runs.has(run)) return undefined;
  // A Vault is penalized for withholding a review's inputs (H5).
  if (what !== 'review' && !runs.has(run) && runs.size >= MAX_RUNS) return 'TooManyRuns';
  const time = step.now();
  if (request.limitsYear && !(await hasOpeningsLeft(sql, time))) return 'YearExhausted';
  const event: Opening = { what, time, computation, envelope, run };
  addEvent(buffer, known, event);
  journal('open', { task, event });
  return undefined;
};
