/**
 * Holds the tasks of an approved study within its total (rule C5). The total is public (B4), and
 * no replenishment brings it back.
 */
import { percentText, utf8 } from '@scs/protocol/core';
import type { Sql } from '../database/database.ts';

/** In the table `meta`, the key `study-task/<task>` holds the number of the task's request. */
const PREFIX = 'study-task/';
/**
 * The key `study-charge/<request>/<task>` holds a task's charge once its reservation is deleted.
 */
const PRUNED = 'study-charge';

export interface StudyTotal {
  /** The number of the request that approves the study. */
  readonly request: number;
  readonly microRho: bigint;
  /** The study's other requests, whose tasks count too. */
  readonly others?: readonly number[];
}

export const recordStudyTask = (sql: Sql, task: string, request: number): Promise<void> =>
  sql.run('INSERT OR REPLACE INTO meta VALUES ($key, $value)', {
    key: `${PREFIX}${task}`,
    value: utf8(String(request)),
  });

/**
 * Saves the charges of a study's tasks, because an approval outlasts its reservations. `tasks` is a
 * query of the tasks that are about to be deleted.
 */
export const keepStudyCharges = (sql: Sql, tasks: string): Promise<void> =>
  sql.run(
    `INSERT OR REPLACE INTO meta
      SELECT concat_ws('/', $pruned::VARCHAR, decode(value), task), encode(ask::VARCHAR)
      FROM reservations JOIN meta ON key = $prefix::VARCHAR || task WHERE state <> 'released' AND task IN (${tasks})`,
    { prefix: PREFIX, pruned: PRUNED },
  );

/**
 * Sums a request's reservations that were not given back, and the saved charges of deleted ones.
 */
const takenByRequest = (sql: Sql, request: number): Promise<bigint> =>
  sql.bigint(
    `SELECT coalesce(sum(ask), 0)::BIGINT FROM (
      SELECT ask FROM reservations
        WHERE state <> 'released' AND $prefix::VARCHAR || task IN (SELECT key FROM meta WHERE value = $request)
      UNION ALL SELECT decode(value)::BIGINT FROM meta WHERE starts_with(key, $pruned))`,
    { prefix: PREFIX, request: utf8(String(request)), pruned: `${PRUNED}/${request}/` },
  );

/** The micro-rho that the tasks of a study's requests have spent or still hold. */
export const takenByStudy = async (sql: Sql, ...requests: readonly number[]): Promise<bigint> => {
  let taken = 0n;
  for (const request of requests) taken += await takenByRequest(sql, request);
  return taken;
};

/** Says why the task does not fit into the total, if it does not. */
export const studyProblem = async (
  sql: Sql,
  { request, microRho, others = [] }: StudyTotal,
  ask: bigint,
): Promise<string | undefined> => {
  const left = microRho - (await takenByStudy(sql, request, ...others));
  if (ask <= left) return undefined;
  const remainder = left > 0n ? `${percentText(left, microRho)} of it is left` : 'nothing is left';
  return `the task exceeds the total that the owners approved for its study, and ${remainder}: ask them to approve a larger budget`;
};
