/** The ports and the state that all reconciles of one signer share. */
import type { Clock, Logger } from '@scs/runtime';
import type { EventRecorder } from '../kube/events.ts';
import type { AppliedTask } from './applied-task.ts';
import type { Masters } from './masters/masters.ts';
import type { Installation } from './policy.ts';
import type { Records, Spending } from './records.ts';
import type { Pools } from './schedule/pools.ts';
import type { Shortfall } from './schedule/refusals.ts';
import type { Quoted } from './schedule/shares.ts';
import type { Turns } from './spending/turns.ts';

/** The outcome of a schedule's last review. */
export interface Outlook {
  readonly atMs: number;
  readonly generation: number | undefined;
  /** The time of the next review. */
  readonly untilMs: number;
  readonly shortfall?: Shortfall | undefined;
}

export interface SignerContext extends Installation {
  readonly masters: Masters;
  /** The unsigned Tasks that are applied now. */
  readonly tasks: () => readonly AppliedTask[];
  /** Whether the run of this name is beside its applied Task, so that each of its changes starts a reconcile. */
  readonly isWatched: (run: string) => boolean;
  readonly records: Records;
  readonly pools: Pools;
  /** By the question's id. */
  readonly outlooks: Map<string, Outlook>;
  /** Questions are signed one at a time, so that two can't both take the rest of a day's limit. */
  readonly turns: Turns;
  /** The quotes of new schedules that wait for their turn, by uid and generation. One that can't run has none. */
  readonly newcomers: Map<string, Quoted | undefined>;
  /** The last plan of each question that waits for a day's limit, which saves planning it again. */
  readonly waiting: Map<string, Spending>;
  /** The names of old, finished Tasks, which `checkInTurns` rechecks one at a time. */
  readonly finished: Set<string>;
  readonly events: Pick<EventRecorder, 'record'>;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Aborts when the signer shuts down. */
  readonly signal: AbortSignal;
}
