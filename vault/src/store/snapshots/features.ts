/**
 * Kept features (rules T1, C4) are numbers that a released task computed per subject, for later
 * tasks with the same submitter, domain and usage. Like records, they are stored in the database
 * and its backups but not in the journal, from which nothing can be erased.
 */
import { runsProgram, type Plan } from '@scs/protocol/plan';
import { isBitmapOfSize, isSelected } from '../audiences.ts';
import type { Sql } from '../database/database.ts';
import { KEPT_SEPARATOR, type KeptColumn } from './read-set.ts';

export interface FeaturesToKeep {
  readonly name: string;
  readonly names: readonly string[];
  readonly expiresSeconds: number;
  /** A bitmap of the charged subjects who took part, encoded like an audience. */
  readonly bitmap: Uint8Array;
  /** One row of little-endian int32 values per charged subject. */
  readonly values: Buffer;
}
interface FeatureSet {
  readonly task: string;
  readonly name: string;
  /** Unix time in milliseconds. */
  readonly expires: bigint;
}

export const coversAllSubjects = ({ bitmap, values, names }: FeaturesToKeep, subjects: number): boolean =>
  isBitmapOfSize(bitmap, subjects) && values.length === 4 * names.length * subjects;

/**
 * Records a feature set. A set without names lost its values in a restore, but still replaces
 * earlier sets.
 */
export const recordFeatureSet = (
  sql: Sql,
  { task, name, expires }: FeatureSet,
  names: readonly string[] = [],
): Promise<void> => sql.append('feature_sets', [[task, name, names.join(','), expires]]);

/** Writes a row for every charged subject, so the time taken does not reveal who took part (B4). */
export const addFeatureValues = (
  sql: Sql,
  task: string,
  charged: Uint32Array,
  { bitmap, values }: Pick<FeaturesToKeep, 'bitmap' | 'values'>,
): Promise<void> => {
  const bigEndian = Buffer.from(values).swap32();
  const width = values.length / charged.length;
  return sql.append(
    'feature_values',
    Array.from(charged, (id, i) => [
      task,
      BigInt(id),
      isSelected(bitmap, i),
      bigEndian.subarray(width * i, width * (i + 1)),
    ]),
  );
};

/**
 * Drops the set of a task that is charged but never released its output. `retention.ts` deletes
 * the values.
 */
export const dropFeatures = (sql: Sql, task: string): Promise<void> =>
  sql.run('DELETE FROM feature_sets WHERE task = $task', { task });

/**
 * Selects the sets whose task released its output, and so has a `committed` reservation. A
 * reservation in the state `released` is the opposite case: its budget was given back. `home` is
 * the task's own table. The latest set of each submitter, usage, table and name has `age` 1.
 */
const RELEASED = `(SELECT *, row_number() OVER (PARTITION BY submitter, usage, home, name ORDER BY id DESC) AS age FROM (
  SELECT f.*, r.id, r.submitter, r.usage, split_part(r.domain, '+', 1) AS home
    FROM feature_sets f JOIN reservations r USING (task) WHERE r.state = 'committed'))`;

/**
 * Locates the features that a plan reads, or returns a sentence that explains why it cannot. The
 * sentence reveals nothing about any subject (B4).
 */
export const keptColumns = async (sql: Sql, plan: Plan, now: number): Promise<readonly KeptColumn[] | string> => {
  if (!runsProgram(plan)) return [];
  const { domain, usage, compute } = plan;
  if (!compute.kept) return [];
  const { submitter, name, names } = compute.kept;
  const [set] = await sql.rows(
    `SELECT task, names FROM ${RELEASED} WHERE submitter = $submitter AND usage = $usage AND home = $domain AND name = $name
       AND age = 1 AND names <> '' AND expires > $now::BIGINT`,
    { submitter, usage, domain, name, now: BigInt(now) },
  );
  if (!set)
    return `this Vault keeps no features ${name} of this submitter for ${usage} on ${domain}: run the task that computes them`;
  const held = String(set['names']).split(',');
  const missing = names.find((feature) => !held.includes(feature));
  if (missing !== undefined) return `the features ${name} have none named ${missing}`;
  return names.map((feature) => ({ task: String(set['task']), place: held.indexOf(feature), name: feature }));
};

/**
 * Deletes sets that expired, were replaced or were never released, unless a running task reads
 * them.
 */
export const pruneFeatures = async (sql: Sql, now: number): Promise<void> => {
  if (!(await sql.hasRows('feature_sets'))) return;
  await sql.run(`UPDATE feature_sets SET expires = 0 WHERE task IN (SELECT task FROM ${RELEASED} WHERE age > 1)`);
  await sql.run(
    `DELETE FROM feature_sets f
       WHERE (expires <= $now::BIGINT OR EXISTS (SELECT 1 FROM reservations r WHERE r.task = f.task AND r.state = 'released'))
         AND NOT EXISTS (SELECT 1 FROM reservations r WHERE r.state = 'reserved' AND contains(r.domain, '${KEPT_SEPARATOR}' || f.task))`,
    { now: BigInt(now) },
  );
};

export interface SubjectFeatures {
  readonly name: string;
  readonly task: string;
  readonly submitter: string;
  readonly usage: string;
  /** An RFC 3339 timestamp. */
  readonly expires: string;
  readonly values: Readonly<Record<string, number>>;
}
/** Returns the kept features that a subject may view (C4). */
export const featuresOf = async (sql: Sql, id: bigint): Promise<readonly SubjectFeatures[]> => {
  const rows = await sql.rows(
    `SELECT f.*, r.submitter, r.usage, v.numbers FROM feature_values v JOIN feature_sets f USING (task) JOIN reservations r USING (task)
       WHERE v.id = $id::BIGINT AND v.took_part ORDER BY r.id`,
    { id },
  );
  return rows.map((row) => {
    const numbers = Buffer.from(row['numbers'] as Uint8Array);
    return {
      name: String(row['name']),
      task: String(row['task']),
      submitter: String(row['submitter']),
      usage: String(row['usage']),
      expires: new Date(Number(row['expires'])).toISOString(),
      values: Object.fromEntries(
        String(row['names'])
          .split(',')
          .map((name, i) => [name, numbers.readInt32BE(4 * i)]),
      ),
    };
  });
};
