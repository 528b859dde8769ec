/** Finds the rows of one file that share a key. */
import type { Mapping } from '@scs/protocol/resources';
import type { DryRunResult } from '../../check.ts';
import { deletedSql } from '../cells/inputs.ts';
import { attributesOf, wholeKeySql } from './staged-rows.ts';
import type { StagedFile } from '../stage.ts';
import type { Sql } from '../database/sql.ts';

/** Says what an import does with a row that repeats a key with other values. */
export type ChangeRule = NonNullable<Mapping['changed']>;
/**
 * Creates the table `repeats`, which lists the rows that another row of the file makes needless. A
 * row is needless if it repeats the key of the row that stays, or if a later row deletes its key.
 * The table has the row's `number`, and `differs`: whether its values differ from those that stay.
 *
 * `rows` is SQL for a table with `number`, `deleted` and the columns that `key` and `values` list.
 * Returns the number of the first row that differs.
 */
export const findRepeats = async (
  sql: Sql,
  rows: string,
  { key, values, rule }: { readonly key: string; readonly values: string; readonly rule: ChangeRule },
): Promise<number | undefined> => {
  const repeatedKeysSql = `SELECT ${key} FROM ${rows} GROUP BY ALL HAVING count(*) > 1`;
  const lastDeletion = `max(number) FILTER (deleted) OVER (PARTITION BY ${key})`;
  // The first row of each window `same` stays. Under `add`, rows with other values have a window of
  // their own. Under `replace`, the file's last row comes first.
  const byContent = rule === 'add' ? ', content' : '';
  const direction = rule === 'replace' ? 'DESC' : '';
  await sql.run(
    `CREATE OR REPLACE TEMP TABLE repeats AS
       SELECT number, NOT deleted AND NOT deleted_later AND content <> first_value(content) OVER same AS differs FROM (
         SELECT *, coalesce(number < ${lastDeletion}, false) AS deleted_later, hash(${values}) AS content
         FROM ${rows} SEMI JOIN (${repeatedKeysSql}) USING (${key}))
       WINDOW same AS (PARTITION BY ${key}, deleted, deleted_later ${byContent} ORDER BY number ${direction})
       QUALIFY row_number() OVER same > 1 OR deleted_later`,
  );
  const [row] = await sql.rows('SELECT min(number) AS first FROM repeats WHERE differs');
  return row!['first'] === null ? undefined : Number(row!['first']);
};

/**
 * Counts the staged rows that an import would drop as repeats within the file, for a dry run.
 * `shared` is the number of the first such row whose values differ from those of the row that
 * stays.
 */
export const repeatedKeys = async (
  sql: Sql,
  staged: StagedFile,
  source: string,
  mapping: Mapping,
): Promise<Pick<DryRunResult, 'duplicates' | 'shared'>> => {
  const values = attributesOf(staged).join(', ');
  const rows = `(SELECT number, subject, ${wholeKeySql(staged)} AS whole, ${deletedSql(mapping)} AS deleted, ${values} FROM ${source})`;
  const shared = await findRepeats(sql, rows, { key: 'subject, whole', values, rule: mapping.changed ?? 'refuse' });
  return { duplicates: Number(await sql.countRows('repeats')), shared };
};
