/**
 * Reads the Vault's log, which has one line (a use) for each task that asked this Vault
 * (docs/design/governance.md, "A Vault's audit log"). If a task has a reservation but no line yet, a line is made from
 * the reservation.
 */
import { VaultUse, type UseFilter, type UseQuery, type VaultSummary } from '@scs/protocol/rules';
import { chargeOf, reservationOf, type Reservation } from '../budget/reservations.ts';
import type { Row, Sql, Values } from '../database/database.ts';
import { domainsOfReadSet } from '../snapshots/read-set.ts';
import { lastInheritedSql } from '../succession.ts';
import { eventOf, type TaskEvent } from '../tasks/task-events.ts';

/**
 * Selects all lines, and one more row for each reservation `r` without a line. A line that is still
 * `running` after its reservation has ended shows as `unknown`. The regular expression removes the
 * columns from the reservation's read set, so `a+b:income` gives the tables `a+b`.
 */
const ALL_USES = `(
  SELECT task, time, submitter, name, tables, columns, earnings, is_final,
      CASE WHEN outcome = 'running' AND task IN (SELECT task FROM reservations WHERE ended) THEN 'unknown' ELSE outcome END AS outcome
    FROM uses
  UNION ALL SELECT r.task, coalesce(q.time, 0), r.submitter, '', regexp_replace(r.domain, ':[^+]*', '', 'g'), '',
      0, false, CASE r.state WHEN 'reserved' THEN 'running' ELSE 'unknown' END
    FROM (FROM reservations ANTI JOIN uses USING (task) WHERE id > ${lastInheritedSql('reservations')}) r LEFT JOIN quota_uses q USING (task))`;

export type UseKey = Pick<VaultUse, 'time' | 'uid'>;
const keyOf = (row: Row): UseKey => ({ time: Number(row['time']), uid: String(row['task']) });

/** `read` narrows `column` to one table. It is an item of a line's `reads`, as JSON. */
export type StoredFilter = UseFilter & { readonly read?: string };

const CONDITIONS: Readonly<Record<keyof StoredFilter, string>> = {
  since: 'time >= $since::BIGINT',
  until: 'time < $until::BIGINT',
  // The value lists the addresses of one submitter's keys.
  submitter: "list_contains(string_split($submitter, ','), submitter)",
  table: "list_contains(string_split(tables, '+'), $table)",
  column: "list_contains(string_split(columns, '+'), $column)",
  read: 'task IN (SELECT task FROM uses WHERE contains(columns, $column) AND contains(line, $read))',
  outcome: 'outcome = $outcome',
  task: "$task IN (task, name, split_part(name, '/', 2))",
};
const DECLINED_AT_ONCE_OR_LATER =
  "(outcome = $outcome OR (outcome = 'needs-approval' AND list_contains(string_split($declined, ' '), name)))";

/** Turns a filter into SQL conditions and their parameters. `declined` is as in `readUses`. */
const filterSql = (filter: StoredFilter, declined: readonly string[]): { conditions: string[]; values: Values } => {
  const conditions: string[] = [];
  const values: Record<string, string | bigint> = {};
  for (const [name, value] of Object.entries(filter)) {
    if (value === undefined) continue;
    values[name] = typeof value === 'number' ? BigInt(value) : value;
    const asksForDeclined = name === 'outcome' && value === 'declined';
    conditions.push(asksForDeclined ? DECLINED_AT_ONCE_OR_LATER : CONDITIONS[name as keyof StoredFilter]);
  }
  if (filter.outcome === 'declined') values['declined'] = declined.join(' ');
  return { conditions, values };
};

/** Returns the keys of the newest lines that come after `after` and meet the conditions. */
const keysWhere = async (
  sql: Sql,
  conditions: readonly string[],
  values: Values,
  after: UseKey | undefined,
  limit: number,
): Promise<UseKey[]> => {
  const older = after ? '(time < $time::BIGINT OR (time = $time::BIGINT AND task < $uid))' : 'true';
  const rows = await sql.rows(
    `SELECT time, task FROM ${ALL_USES} WHERE ${[older, ...conditions].join(' AND ')} ORDER BY time DESC, task DESC LIMIT ${limit}`,
    { ...values, ...(after && { time: BigInt(after.time), uid: after.uid }) },
  );
  return rows.map(keyOf);
};

/**
 * Returns the keys of the lines that may have changed at the masters. An answered task changes
 * again only when it ends, which ends its reservation too.
 */
export const openUses = (sql: Sql, after: UseKey | undefined, limit: number): Promise<UseKey[]> =>
  keysWhere(
    sql,
    ['NOT is_final', "(outcome <> 'answered' OR task NOT IN (SELECT task FROM reservations WHERE NOT ended))"],
    {},
    after,
    limit,
  );

export interface StoredUse {
  readonly use: VaultUse;
  /** The line as it is stored, and its entry in the journal. */
  readonly stored?: { readonly line: string; readonly sequence: bigint | null };
  readonly reservation: Reservation | undefined;
  readonly events: readonly TaskEvent[];
}
type Line = Pick<StoredUse, 'use' | 'stored'>;

/** The masters may never show a task's end, so an open line follows the ledger by itself. */
const lineFromRow = (row: Row, reservation: Reservation | undefined): Line => {
  const stored = { line: String(row['line']), sequence: row['sequence'] as bigint | null };
  const use = JSON.parse(stored.line) as VaultUse;
  if (use.isFinal || !reservation) return { use, stored };
  const outcome = use.outcome === 'running' && reservation.ended ? 'unknown' : use.outcome;
  return { use: { ...use, outcome, microRho: String(chargeOf(reservation)) }, stored };
};
const lineFromReservation = (reservation: Reservation, key: UseKey): Line => ({
  use: {
    ...key,
    submitter: reservation.submitter,
    usage: reservation.usage,
    tables: [...domainsOfReadSet(reservation.domain)],
    microRho: String(chargeOf(reservation)),
    outcome: reservation.state === 'reserved' ? 'running' : 'unknown',
    isFinal: false,
  },
});

const LISTED_TASKS = "task IN (SELECT unnest(string_split($tasks, ' ')))";

/**
 * Reads a page of the log. `declined` names the tasks whose requests were declined later. They
 * count as declined too.
 */
export const readUses = async (
  sql: Sql,
  query: UseQuery & StoredFilter & { readonly limit: number },
  declined: readonly string[],
): Promise<StoredUse[]> => {
  const { after, limit, verify: _verify, ...filter } = query;
  const { conditions, values } = filterSql(filter, declined);
  return usesWithKeys(sql, await keysWhere(sql, conditions, values, after, limit));
};

/** Reads the line, the reservation and the events of each key. The keys come newest first. */
const usesWithKeys = async (sql: Sql, keys: readonly UseKey[]): Promise<StoredUse[]> => {
  const tasks = keys.map(({ uid }) => uid).join(' ');
  // The filter on time lets the scan skip the long texts of other lines.
  const times = `time BETWEEN ${keys.at(-1)?.time ?? 0} AND ${keys[0]?.time ?? 0}`;
  const byTask = async (select: string): Promise<Map<unknown, Row[]>> =>
    Map.groupBy(await sql.rows(select, { tasks }), (row) => row['task']);
  const lines = await byTask(`SELECT task, line, sequence FROM uses WHERE ${times} AND ${LISTED_TASKS}`);
  const reservations = await byTask(`FROM reservations WHERE ${LISTED_TASKS}`);
  const events = await byTask(`FROM task_events WHERE ${LISTED_TASKS} ORDER BY rowid`);
  const uses: StoredUse[] = [];
  for (const key of keys) {
    const row = lines.get(key.uid)?.[0];
    const reservation = reservations.get(key.uid)?.map(reservationOf)[0];
    let line: Line;
    if (row) line = lineFromRow(row, reservation);
    else if (reservation) line = lineFromReservation(reservation, key);
    else continue;
    uses.push({ ...line, reservation, events: events.get(key.uid)?.map(eventOf) ?? [] });
  }
  return uses;
};

/** Lists each combination of tables and columns that a use has read. */
export const loggedNames = async (sql: Sql): Promise<{ tables: string[]; columns: string[] }[]> => {
  const names = (cell: unknown): string[] => String(cell).split('+').filter(Boolean);
  const rows = await sql.rows(`SELECT DISTINCT tables, columns FROM ${ALL_USES} ORDER BY ALL`);
  return rows.map((row) => ({ tables: names(row['tables']), columns: names(row['columns']) }));
};

export const usesByMonth = async (sql: Sql): Promise<VaultSummary['uses']> => {
  const rows = await sql.rows(
    `SELECT strftime(epoch_ms(time), '%Y-%m') AS month, submitter, outcome, count(*) AS count, sum(earnings)::VARCHAR AS earnings
       FROM ${ALL_USES} GROUP BY ALL ORDER BY ALL`,
  );
  return rows.map((row) => ({
    month: String(row['month']),
    submitter: String(row['submitter']),
    outcome: VaultUse.shape.outcome.parse(row['outcome']),
    count: Number(row['count']),
    earnings: String(row['earnings']),
  }));
};
