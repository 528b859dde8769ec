/** Reads the Vault's log (ADR 0120). A reservation that has no line yet stands in for it. */
import { VaultUse, type UseFilter, type UseQuery, type VaultSummary } from '@scs/protocol/rules';
import type { Row, Sql, Values } from '../database/database.ts';
import { domainsOfReadSet } from '../snapshots/read-set.ts';

/** A read set also names columns and kept features. `tables` has only the names of its tables. */
const ALL_USES = `(
  SELECT task, time, submitter, name, tables, columns, outcome, earnings, is_final FROM uses
  UNION ALL SELECT r.task, coalesce(q.time, 0), r.submitter, '', regexp_replace(r.domain, ':[^+]*', '', 'g'), '',
      CASE r.state WHEN 'reserved' THEN 'running' ELSE 'unknown' END, 0, false
    FROM (FROM reservations ANTI JOIN uses USING (task)) r LEFT JOIN quota_uses q USING (task))`;

export type UseKey = Pick<VaultUse, 'time' | 'uid'>;
const keyOf = (row: Row): UseKey => ({ time: Number(row['time']), uid: String(row['task']) });

const CONDITIONS: Readonly<Record<keyof UseFilter, string>> = {
  since: 'time >= $since::BIGINT',
  until: 'time < $until::BIGINT',
  submitter: 'submitter = $submitter',
  table: "list_contains(string_split(tables, '+'), $table)",
  column: "list_contains(string_split(columns, '+'), $column)",
  outcome: 'outcome = $outcome',
  task: "$task IN (task, name, split_part(name, '/', 2))",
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

/** An answered task changes again only when it ends, which ends its reservation too. */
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
}

const ofLine = (row: Row): StoredUse => {
  const line = String(row['line']);
  return { use: JSON.parse(line) as VaultUse, stored: { line, sequence: row['sequence'] as bigint | null } };
};
const ofReservation = (row: Row, key: UseKey): StoredUse => ({
  use: {
    ...key,
    submitter: String(row['submitter']),
    usage: String(row['usage']),
    tables: [...domainsOfReadSet(String(row['domain']))],
    microRho: String(row['state'] === 'reserved' ? row['ask'] : row['used']),
    outcome: row['state'] === 'reserved' ? 'running' : 'unknown',
    isFinal: false,
  },
});

const LISTED_TASKS = "task IN (SELECT unnest(string_split($tasks, ' ')))";

/** `declined` names the tasks whose requests were declined later. They count as declined too. */
export const readUses = async (
  sql: Sql,
  query: UseQuery & { readonly limit: number },
  declined: readonly string[],
): Promise<StoredUse[]> => {
  const { after, limit, verify: _verify, ...filter } = query;
  const given = Object.entries(filter).flatMap(([name, value]) =>
    value === undefined ? [] : [[name as keyof UseFilter, typeof value === 'number' ? BigInt(value) : value] as const],
  );
  const isDeclined = filter.outcome === 'declined';
  const conditions = given.map(([name]) =>
    name === 'outcome' && isDeclined
      ? "(outcome = $outcome OR (outcome = 'needs-approval' AND list_contains(string_split($declined, ' '), name)))"
      : CONDITIONS[name],
  );
  const values = { ...Object.fromEntries(given), ...(isDeclined && { declined: declined.join(' ') }) };
  const keys = await keysWhere(sql, conditions, values, after, limit);
  const tasks = keys.map(({ uid }) => uid).join(' ');
  // The times spare the scan the long texts of other lines.
  const times = `time BETWEEN ${keys.at(-1)?.time ?? 0} AND ${keys[0]?.time ?? 0}`;
  const lines = await sql.rows(`SELECT task, line, sequence FROM uses WHERE ${times} AND ${LISTED_TASKS}`, { tasks });
  const reservations =
    lines.length === keys.length
      ? []
      : await sql.rows(
          `SELECT task, submitter, usage, domain, state, ask, used FROM reservations WHERE ${LISTED_TASKS}`,
          {
            tasks,
          },
        );
  const byTask = new Map([...reservations, ...lines].map((row) => [row['task'], row]));
  return keys.flatMap((key) => {
    const row = byTask.get(key.uid);
    return row ? [('line' in row ? ofLine : ofReservation)(row, key)] : [];
  });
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
