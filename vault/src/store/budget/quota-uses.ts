/**
 * The writer's cache for quota checks (rule C5): each actor's open reservations and those of the
 * last two days. Times come from the masters' log. A check at an earlier time queries the database.
 */
import type { SqlCell } from '@scs/ingest/staging';
import { DAY_MS } from '@scs/protocol/core';
import type { Row, Sql } from '../database/database.ts';
import type { QuotaRequest, QuotaUse } from './quotas.ts';

const HOUR_MS = 3_600_000;

export const quotaUseRow = ({ task, submitter, usage, ask, time }: QuotaRequest): readonly SqlCell[] => [
  task,
  submitter,
  usage,
  ask,
  BigInt(time),
];
const useOf = (row: Row): QuotaUse => ({
  task: String(row['task']),
  submitter: String(row['submitter']),
  usage: String(row['usage']),
  ask: row['ask'] as bigint,
  time: Number(row['time']),
  state: row['state'] as QuotaUse['state'],
});
/** Returns the open uses and those after `time`, of one submitter or of all. */
const usesAfter = async (sql: Sql, time: number, submitter?: string): Promise<QuotaUse[]> => {
  const rows = await sql.rows(
    `SELECT q.*, r.state FROM quota_uses q JOIN reservations r USING (task)
     WHERE q.submitter = coalesce($submitter, q.submitter) AND (q.time > $time::BIGINT OR r.state = 'reserved') ORDER BY r.id`,
    { time: BigInt(time), submitter: submitter ?? null },
  );
  return rows.map(useOf);
};

export class QuotaUses {
  /** The uses by submitter, then by task. */
  readonly #bySubmitter = new Map<string, Map<string, QuotaUse>>();
  #latest = 0;
  /** Closed reservations up to this time are only in the database. */
  #until = 0;

  static async read(sql: Sql): Promise<QuotaUses> {
    const uses = new QuotaUses();
    uses.#latest = Number(await sql.bigint('SELECT coalesce(max(time), 0) FROM quota_uses'));
    uses.#until = uses.#latest - 2 * DAY_MS;
    for (const use of await usesAfter(sql, uses.#until)) uses.#put(use);
    return uses;
  }

  add(use: QuotaUse): void {
    this.#put(use);
    this.#latest = Math.max(this.#latest, use.time);
    // Evicting an hour at a time spares most additions a full scan.
    if (this.#latest - 2 * DAY_MS >= this.#until + HOUR_MS) this.#evict(this.#latest - 2 * DAY_MS);
  }
  settle(submitter: string, task: string, state: QuotaUse['state']): void {
    const byTask = this.#bySubmitter.get(submitter);
    const known = byTask?.get(task);
    if (known) byTask!.set(task, { ...known, state });
  }
  /** Returns the submitter's uses that count towards quotas at `time`. */
  async before(flushed: () => Promise<Sql>, submitter: string, time: number): Promise<readonly QuotaUse[]> {
    if (time - DAY_MS >= this.#until) return [...(this.#bySubmitter.get(submitter)?.values() ?? [])];
    return usesAfter(await flushed(), time - DAY_MS, submitter);
  }
  /** For tests: the number of cached uses. */
  get size(): number {
    return [...this.#bySubmitter.values()].reduce((sum, byTask) => sum + byTask.size, 0);
  }

  #put(use: QuotaUse): void {
    const byTask = this.#bySubmitter.get(use.submitter) ?? new Map<string, QuotaUse>();
    this.#bySubmitter.set(use.submitter, byTask.set(use.task, use));
  }
  #evict(until: number): void {
    this.#until = until;
    for (const [submitter, byTask] of this.#bySubmitter) {
      for (const [task, { time, state }] of byTask) if (time <= until && state !== 'reserved') byTask.delete(task);
      if (byTask.size === 0) this.#bySubmitter.delete(submitter);
    }
  }
}
