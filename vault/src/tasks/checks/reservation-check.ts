/**
 * One charge buys one computation (rules B4, C5). Masters can show another record under the same
 * uid at any time, so the Vault compares each record with its journal before records or an output
 * leave.
 *
 * A task's binding is its computation and envelope as the Vault first saw them. An opening is one
 * occasion on which an enclave gets the records.
 */
import { isPilot } from '@scs/protocol/governance';
import type { TaskRecord } from '@scs/protocol/task';
import { incidentRefusal } from '../../permissions/incident-reports.ts';
import { MAX_OPENINGS_A_YEAR } from '../../store/budget/own-year.ts';
import type { Reservation } from '../../store/budget/reservations.ts';
import { MAX_RUNS, type OpenRefusalCode, type OpenRequest } from '../../store/tasks/openings.ts';
import { eventsOf, keepsBinding, type Binding } from '../../store/tasks/task-events.ts';
import { computationDigest } from '../../uses/lines.ts';
import { expiredTasks } from '../expiry.ts';
import { ownersLimit } from '../../permissions/limits.ts';
import { refusal, type Refusal } from '../../refusal.ts';
import { cachedRollbackRefusal, type RollbackCheckContext } from '../../masters/rollback-check.ts';
import type { TaskCheckContext } from '../../permissions/task-checks.ts';

type CheckContext = RollbackCheckContext & Pick<TaskCheckContext, 'genesis' | 'manifest'>;

export const NOT_RESERVED = refusal('NotReserved', 'this Vault holds no reservation for the task');
const TASK_CHANGED = refusal('TaskChanged', 'this Vault knows another task under that uid: submit a new one');
const TASK_EXPIRED = refusal('TaskExpired', 'this Vault accepted the task more than a day ago: submit a new one');
const LIMIT_LOWERED = refusal('BudgetExhausted', "this Vault's owner has lowered its budget below the task's cost");

const OPEN_REFUSALS: Readonly<Record<OpenRefusalCode, Refusal>> = {
  NotReserved: NOT_RESERVED,
  TaskChanged: TASK_CHANGED,
  TooManyRuns: refusal('TooManyRuns', `the slice has read this Vault's records ${MAX_RUNS} times: submit a new task`),
  YearExhausted: refusal('YearExhausted', `slices have read this Vault ${MAX_OPENINGS_A_YEAR} times this year`),
};

const bindingOf = (record: TaskRecord): Required<Binding> => ({
  computation: computationDigest(record),
  envelope: record.envelope ?? '',
});

/** Refuses a record that contradicts the journal, and tells the owners' log. */
export const refuseChanged = async (task: string, shown: Binding, context: CheckContext): Promise<Refusal> => {
  // An older copy of the volume must not add to its journal.
  if (!(await cachedRollbackRefusal(context))) await context.store.noteDifference(task, shown);
  return TASK_CHANGED;
};

/** Checks a dispatched task against its reservation. Throws MastersUnavailable and StoreError. */
export const bindingRefusal = async (
  record: TaskRecord,
  reservation: Reservation,
  context: CheckContext,
): Promise<Refusal | undefined> => {
  const events = await context.store.database.readOne((sql) => eventsOf(sql, reservation));
  const { computation, envelope } = bindingOf(record);
  const changed = [{ computation }, { envelope }].find((shown) => !keepsBinding(events, shown));
  if (changed) return refuseChanged(record.uid, changed, context);
  return (await expiredTasks(context, record.uid)).length > 0 ? TASK_EXPIRED : undefined;
};

/** Checks that a task without an output may still compute one. */
export const runRefusal = (reservation: Reservation, { store, manifest }: CheckContext): Refusal | undefined => {
  const { state, usage, ask } = reservation;
  if (state !== 'reserved') return NOT_RESERVED;
  return ask > (ownersLimit(manifest, usage) ?? ask) ? LIMIT_LOWERED : incidentRefusal(store, reservation);
};

/** Returns undefined once the journal has the opening. Throws as `bindingRefusal` does. */
export const journalOpening = async (
  record: TaskRecord,
  opening: Pick<OpenRequest, 'what' | 'run' | 'isRecount'>,
  context: CheckContext,
): Promise<Refusal | undefined> => {
  const rolledBack = await cachedRollbackRefusal(context);
  if (rolledBack) return rolledBack;
  const limitsYear = isPilot(context.genesis);
  const code = await context.store.recordOpening({ task: record.uid, ...opening, ...bindingOf(record), limitsYear });
  return code && OPEN_REFUSALS[code];
};
