/**
 * The auditor's view of the budget that tasks reserved and used, by domain and usage (rule B4). It
 * uses only public state, so it reveals nothing about a subject.
 */
import type { Usage } from '@scs/protocol/governance';
import type { Row, Sql } from '../database/database.ts';
import { readsDomainSql } from '../snapshots/read-set.ts';
import { USE_COLUMNS, useOf, type SubjectUse } from '../subjects/subject-view.ts';
import type { VaultStore } from '../vault-store.ts';

export interface BudgetScope {
  readonly domain: string;
  readonly usage: Usage;
  /** The limit in micro-rho. */
  readonly limit: bigint;
}
export interface MeteredScope extends BudgetScope {
  readonly reserved: bigint;
  readonly spent: bigint;
}
/** Omits the time of opening, because a reopened slice reveals that somebody revoked. */
export interface AuditedTask extends Omit<SubjectUse, 'state' | 'openedAt'> {
  /** Increases with each task. */
  readonly number: string;
  readonly state: 'reserved' | 'committed' | 'released';
}
const TASKS_PER_PAGE = 500;

/** Sums the budget since the last replenishment. `former_reservations` were spent before it. */
const metered = async (sql: Sql, scope: BudgetScope): Promise<MeteredScope> => {
  const { domain, usage } = scope;
  const [row] = await sql.rows(
    `SELECT coalesce(sum(ask) FILTER (state = 'reserved'), 0)::BIGINT AS reserved, coalesce(sum(used) FILTER (state = 'committed'), 0)::BIGINT AS spent
       FROM reservations r WHERE usage = $usage AND ${readsDomainSql('domain', '$domain')}
         AND NOT EXISTS (SELECT 1 FROM former_reservations f WHERE f.id = r.id)`,
    { usage, domain },
  );
  return { ...scope, reserved: row!['reserved'] as bigint, spent: row!['spent'] as bigint };
};
const stateOf = (state: unknown): AuditedTask['state'] =>
  state === 'committed' || state === 'released' ? state : 'reserved';
const taskOf = (row: Row): AuditedTask => {
  const { openedAt: _openedAt, ...use } = useOf(row);
  return { ...use, number: String(row['number']), state: stateOf(row['state']) };
};

/** Returns the scopes' totals and a page of tasks with numbers below `before`, newest first. */
export const readAuditView = (
  store: VaultStore,
  scopes: readonly BudgetScope[],
  before: bigint | undefined,
): Promise<{ readonly scopes: readonly MeteredScope[]; readonly tasks: readonly AuditedTask[] }> =>
  store.database.read(async (sql) => {
    const meters: MeteredScope[] = [];
    for (const scope of scopes) meters.push(await metered(sql, scope));
    const rows = await sql.rows(
      `SELECT ${USE_COLUMNS} FROM reservations r WHERE $before::BIGINT IS NULL OR r.id < $before::BIGINT ORDER BY r.id DESC LIMIT ${TASKS_PER_PAGE}`,
      { before: before ?? null },
    );
    return { scopes: meters, tasks: rows.map(taskOf) };
  }, 'audit');
