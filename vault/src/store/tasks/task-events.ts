/**
 * The Vault's own record of what it did for each task (rules B4, C5). Every event is part of a
 * journal entry, so a restore brings it back. No event depends on a subject.
 */
import * as z from 'zod';
import { openingKinds, type OpeningKind } from '@scs/protocol/rules';
import type { Reservation } from '../budget/reservations.ts';
import type { AppendBuffer } from '../database/append-buffer.ts';
import type { Row, Sql } from '../database/database.ts';
import { accessRow } from '../subjects/access-log.ts';

export const TaskEvent = z.object({
  what: z.enum(['reserved', ...openingKinds, 'output']),
  /** By the Vault's clock, in milliseconds since 1970. */
  time: z.int(),
  /** The task's `computationDigest`. */
  computation: z.string().exactOptional(),
  envelope: z.string().exactOptional(),
  /** The seal key of the certified enclave. A slice that starts again has a new one. */
  run: z.string().exactOptional(),
});
export type TaskEvent = z.infer<typeof TaskEvent>;
export type Opening = Required<TaskEvent> & { readonly what: OpeningKind };

export const isOpening = (event: TaskEvent): event is Opening => event.run !== undefined;

/** Buffers an event's row. Subjects see each opening in their access log (C4). */
export const addEvent = (
  buffer: AppendBuffer,
  { id, task, submitter }: Pick<Reservation, 'id' | 'task' | 'submitter'>,
  event: TaskEvent,
): void => {
  const { what, time, computation = null, envelope = null, run = null } = event;
  buffer.add('task_events', [id, task, what, BigInt(time), computation, envelope, run]);
  if (isOpening(event)) buffer.add('access', accessRow({ time, what: 'opened', task, by: submitter }));
};

export const eventOf = (row: Row): TaskEvent => {
  const present = Object.entries(row).filter(([, value]) => value !== null);
  return TaskEvent.parse({ ...Object.fromEntries(present), time: Number(row['time']) });
};

/** Returns a reservation's events, oldest first. */
export const eventsOf = async (sql: Sql, { id }: Pick<Reservation, 'id'>): Promise<TaskEvent[]> =>
  (await sql.rows(`FROM task_events WHERE reservation = ${id} ORDER BY rowid`)).map(eventOf);

/**
 * Whether a slice has opened the task. It asks the access log, which also has the openings of
 * release 6 and earlier. Those wrote no events.
 */
export const wasOpened = (sql: Sql, task: string): Promise<boolean> =>
  sql.hasRows("access WHERE task = $task AND what = 'opened'", { task });

export type Binding = Pick<TaskEvent, 'computation' | 'envelope'>;

/**
 * Checks that no event names another computation or envelope. A reservation of release 6 or earlier
 * has no event, so its first opening binds it.
 */
export const keepsBinding = (events: readonly TaskEvent[], asked: Binding): boolean =>
  (['computation', 'envelope'] as const).every(
    (field) => asked[field] === undefined || events.every((event) => (event[field] ?? asked[field]) === asked[field]),
  );
