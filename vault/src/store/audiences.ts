/**
 * A kept audience (rule T1) is the set of subjects that a released task selected in this Vault.
 * Only the Vault's operator can activate it, and only until it expires. Each subject is activated
 * at most once, and never after an erasure or without consent to marketing.
 *
 * Activating sends the members out in batches. Two columns of `audience_members` track that:
 *
 *   batch   sent
 *   NULL    0        not selected
 *   NULL    NULL     due
 *   a key   NULL     in a batch whose delivery is unconfirmed
 *   any     a time   activated
 */
import type { Sql } from './database/database.ts';
import { CONSENTING } from './subjects/consents.ts';

export interface AudienceToKeep {
  /**
   * Bit i, counted from the lowest bit of byte 0, stands for the i-th charged subject in order of
   * ID.
   */
  readonly bitmap: Uint8Array;
  readonly expiresSeconds: number;
  /** The task's `namespace/name`. */
  readonly name?: string;
}
export interface AudienceSummary {
  readonly task: string;
  /** The task's `namespace/name`. Audiences stored by earlier releases lack it. */
  readonly name?: string;
  readonly submitter: string;
  /** Unix time in milliseconds. */
  readonly expires: bigint;
}
/** Members that are sent together, under a key that never changes. */
export interface MemberBatch {
  readonly key: string;
  /** The members who currently consent to marketing. */
  readonly subjects: readonly string[];
}

/** Checks that the bitmap has the right size for this many subjects. */
export const isBitmapOfSize = (bitmap: Uint8Array, subjects: number): boolean => {
  if (bitmap.length !== Math.ceil(subjects / 8)) return false;
  // The bits after the last subject must be zero.
  const lastByte = bitmap.at(-1) ?? 0;
  const usedBits = subjects % 8;
  return usedBits === 0 || lastByte >> usedBits === 0;
};
export const isSelected = (bitmap: Uint8Array, i: number): boolean => ((bitmap[i >> 3]! >> (i & 7)) & 1) === 1;

/**
 * The value of `sent` for a subject who was charged but not selected, and so is never activated.
 */
const NOT_SELECTED = 0n;
export const IS_SELECTED_SQL = `sent IS DISTINCT FROM ${NOT_SELECTED}`;
/** `expires` is Unix time in milliseconds. */
export const recordAudience = (
  sql: Sql,
  { task, name, expires }: { readonly task: string; readonly name?: string | undefined; readonly expires: bigint },
): Promise<void> => sql.append('audiences', [[task, expires, name ?? null]]);
/**
 * Stores the selected subjects among `charged`, which is sorted. Every charged subject gets a row,
 * so the time taken does not reveal who was selected (B4).
 */
export const addMembers = (sql: Sql, task: string, charged: Uint32Array, bitmap: Uint8Array): Promise<void> =>
  sql.append(
    'audience_members',
    Array.from(charged, (id, i) => [task, BigInt(id), isSelected(bitmap, i) ? null : NOT_SELECTED, null] as const),
  );

/**
 * Drops the audience of a task whose output was never released or is invalid. `retention.ts`
 * deletes the members.
 */
export const dropAudience = (sql: Sql, task: string): Promise<void> =>
  sql.run('DELETE FROM audiences WHERE task = $task', { task });

/**
 * Selects the audiences that can be activated: unexpired, and with their task's budget committed.
 */
export const READY_AUDIENCES = `SELECT a.task, a.name, r.submitter, a.expires FROM audiences a JOIN reservations r USING (task) WHERE r.state = 'committed' AND a.expires > $now::BIGINT`;
export const readyAudiences = async (sql: Sql, now: number): Promise<readonly AudienceSummary[]> =>
  (await sql.rows(`${READY_AUDIENCES} ORDER BY a.expires, a.task`, { now: BigInt(now) })).map((row) => ({
    task: String(row['task']),
    ...(typeof row['name'] === 'string' && { name: row['name'] }),
    submitter: String(row['submitter']),
    expires: row['expires'] as bigint,
  }));

const CONSENTING_MEMBERS = `audience_members m JOIN subjects s USING (id) SEMI JOIN ${CONSENTING} c USING (id)`;
/**
 * Returns the IDs of up to `limit` members who consent to marketing and are not in a batch yet.
 * `among` narrows the search to the span of these ascending IDs.
 */
export const dueMembers = async (sql: Sql, task: string, limit: number, among?: Uint32Array): Promise<Uint32Array> => {
  const span = among ? `AND m.id BETWEEN ${among[0]} AND ${among.at(-1)}` : '';
  const rows = await sql.rows(
    `SELECT m.id FROM ${CONSENTING_MEMBERS} WHERE m.task = $task AND m.batch IS NULL AND m.sent IS NULL ${span} ORDER BY m.id LIMIT ${Math.trunc(limit)}`,
    { task, usage: 'marketing' },
  );
  return Uint32Array.from(rows, (row) => Number(row['id']));
};
/**
 * Returns a batch whose delivery is unconfirmed, or undefined if no such batch has a consenting
 * member.
 */
export const unconfirmedBatch = async (sql: Sql, task: string): Promise<MemberBatch | undefined> => {
  const rows = await sql.rows(
    `SELECT m.batch, s.subject FROM ${CONSENTING_MEMBERS} WHERE m.task = $task AND m.batch IS NOT NULL AND m.sent IS NULL ORDER BY m.batch, m.id`,
    { task, usage: 'marketing' },
  );
  const [first] = rows;
  if (!first) return undefined;
  const ofFirst = rows.filter((row) => row['batch'] === first['batch']);
  return { key: String(first['batch']), subjects: ofFirst.map((row) => String(row['subject'])) };
};
/** Returns the IDs of all members of a batch, including those who have since revoked. */
export const numbersOfBatch = (sql: Sql, task: string, key: string): Promise<Uint32Array> =>
  sql.numbers('SELECT id::UINTEGER FROM audience_members WHERE task = $task AND batch = $key ORDER BY 1', {
    task,
    key,
  });

const LISTED_MEMBERS = "task = $task AND id IN (SELECT unnest(string_split($numbers, ','))::BIGINT)";
export const markBatch = (sql: Sql, task: string, key: string, numbers: Uint32Array): Promise<void> =>
  sql.run(`UPDATE audience_members SET batch = $key WHERE ${LISTED_MEMBERS}`, {
    task,
    key,
    numbers: numbers.join(','),
  });
/** `time` is Unix time in milliseconds. */
export const markActivated = (sql: Sql, task: string, time: bigint, numbers: Uint32Array): Promise<void> =>
  sql.run(`UPDATE audience_members SET sent = $time::BIGINT WHERE ${LISTED_MEMBERS}`, {
    task,
    time,
    numbers: numbers.join(','),
  });

/**
 * Deletes audiences that expired or were never released, and their offers.
 *
 * A reservation in the state `released` has returned its budget, so its task released no output.
 */
export const pruneAudiences = async (sql: Sql, now: number): Promise<void> => {
  await sql.run(
    `DELETE FROM audiences a WHERE expires <= $now::BIGINT
       OR EXISTS (SELECT 1 FROM reservations r WHERE r.task = a.task AND r.state = 'released')`,
    { now: BigInt(now) },
  );
  await sql.run('DELETE FROM offers WHERE task NOT IN (SELECT task FROM audiences)');
};
