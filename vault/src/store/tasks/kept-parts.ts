/**
 * A task may keep an audience or features in the Vault (rule T1). Both need a row for every charged
 * subject, which is too much for one step of the writer. The output's step therefore stores them in
 * compact parts. The commit then lists each part, which expands it into one row per subject, before
 * it makes them usable.
 */
import type { SubjectSet } from '@scs/protocol/task';
import { addMembers } from '../audiences.ts';
import { membersAt } from '../budget/cohorts.ts';
import type { Reservation } from '../budget/reservations.ts';
import type { Sql } from '../database/database.ts';
import { addFeatureValues } from '../snapshots/features.ts';
import { ERASED_SINCE } from '../subjects/erasures.ts';

/** A multiple of 8, so that each part begins at a byte of the bitmap. */
const SUBJECTS_PER_PART = 8_192;

/**
 * Stores an audience or features in parts. `values` has equally many bytes for each charged
 * subject. An audience has none.
 */
export const storeKeptParts = (
  sql: Sql,
  task: string,
  charged: SubjectSet,
  bitmap: Uint8Array,
  values?: Buffer,
): Promise<void> => {
  const ids = charged.ids();
  const bytesPerSubject = (values?.length ?? 0) / ids.length;
  const parts = Array.from({ length: Math.ceil(ids.length / SUBJECTS_PER_PART) }, (_, part) => {
    const first = part * SUBJECTS_PER_PART;
    const end = Math.min((part + 1) * SUBJECTS_PER_PART, ids.length);
    const from = BigInt(ids[first]!);
    const below = BigInt(ids[end - 1]! + 1);
    const partBitmap = bitmap.subarray(first / 8, Math.ceil(end / 8));
    const partValues = values?.subarray(bytesPerSubject * first, bytesPerSubject * end) ?? null;
    return [task, from, below, partBitmap, partValues];
  });
  return sql.append('kept_parts', parts);
};

/**
 * Lists the task's next part, without the subjects erased meanwhile. Returns true if more follow.
 */
export const listKeptPart = async (
  sql: Sql,
  { id, task }: Reservation,
  charged: () => SubjectSet,
): Promise<boolean> => {
  const [part, next] = await sql.rows('FROM kept_parts WHERE task = $task ORDER BY "from" LIMIT 2', { task });
  if (!part) return false;
  const from = Number(part['from']);
  const below = Number(part['below']);
  const ids = charged().ids(from, below);
  const bitmap = part['bitmap'] as Uint8Array;
  const values = part['numbers'] instanceof Uint8Array ? Buffer.from(part['numbers']) : undefined;
  if (values) await addFeatureValues(sql, task, ids, { bitmap, values });
  else await addMembers(sql, task, ids, bitmap);
  const table = values ? 'feature_values' : 'audience_members';
  await sql.run(
    `DELETE FROM ${table}
       WHERE task = $task AND id >= ${from} AND id < ${below} AND id IN ${ERASED_SINCE}`,
    { task, id },
  );
  await sql.run(`DELETE FROM kept_parts WHERE task = $task AND "from" = ${from}`, { task });
  return next !== undefined;
};
/** Lists all parts at once, to replay a commit in a database that has only the output. */
export const listAllKeptParts = async (sql: Sql, reservation: Reservation): Promise<void> => {
  if (!(await sql.hasRows('kept_parts WHERE task = $task', { task: reservation.task }))) return;
  const charged = await membersAt(sql, reservation.id, reservation.attempt);
  let hasMore = true;
  while (hasMore) hasMore = await listKeptPart(sql, reservation, () => charged);
};
