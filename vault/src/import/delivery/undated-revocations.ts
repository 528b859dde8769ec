/**
 * A revocation without a time counts from the import that first brings it (rule C4). The table
 * `undated_revocations` tells an export that repeats it from a person who has revoked again. In
 * doubt it counts again.
 *
 * A revocation is a repeat if the source's last delivery had it, or the last file of the same name.
 * In a read of a whole table, it is one if any read had it since the row last said otherwise.
 */
import type { Sql } from '../../store/database/database.ts';
import type { Delivery } from './delivery.ts';

export interface UndatedDelivery extends Pick<
  Delivery,
  'isAppended' | 'isComplete' | 'isRepeated' | 'isUnordered' | 'version'
> {
  /** The source's name, or for a command the digest of its mapping. */
  readonly source: string;
  readonly file: string;
}

/**
 * Deletes the repeats from `entries`, and returns their number. It remembers this delivery for the
 * next.
 */
export const dropUndatedRepeats = async (sql: Sql, delivery: UndatedDelivery): Promise<bigint> => {
  const { source, file, isAppended = false, isComplete = false, isRepeated = false, isUnordered = false } = delivery;
  const names = { source, file };
  await sql.run(
    'CREATE OR REPLACE TEMP TABLE brought AS SELECT id, usage, count(*) AS rows FROM entries WHERE is_undated GROUP BY ALL',
  );
  // A comparison may be the first read since release 4, which remembered nothing.
  const known = isRepeated
    ? 'true'
    : `EXISTS (FROM undated_revocations u WHERE source = $source AND u.id = b.id AND u.usage = b.usage
        AND u.rows >= b.rows AND (is_last OR file = $file OR ${isComplete}) AND NOT ${isAppended})`;
  const repeats = await sql.deleteRows(
    `entries e USING (FROM brought b SEMI JOIN (FROM consents WHERE NOT granted) USING (id, usage) WHERE ${known}) r
       WHERE e.is_undated AND r.id = e.id AND r.usage = e.usage`,
    isRepeated ? undefined : names,
  );

  // Replace what is remembered of this source by what the delivery brought.
  const among = (table: string): string => `EXISTS (FROM ${table} t WHERE t.id = u.id AND t.usage = u.usage)`;
  const isRowChanged = isUnordered && !isAppended ? among('(FROM entries WHERE granted)') : 'false';
  await sql.run(
    `DELETE FROM undated_revocations u WHERE source = $source
       AND if(${among('brought')}, ${!isRepeated}, file = $file OR ${isComplete} OR ${isRowChanged})`,
    names,
  );
  // A comparison leaves the last delivery as it is, because the next read overlaps with that one.
  if (!isRepeated)
    await sql.run('UPDATE undated_revocations SET is_last = false WHERE source = $source AND is_last', { source });
  await sql.run(
    `INSERT INTO undated_revocations SELECT $source, $file, id, usage, rows, ${!isRepeated} FROM brought
       ANTI JOIN (FROM undated_revocations WHERE source = $source) USING (id, usage)`,
    names,
  );
  await sql.dropTables('brought');
  return repeats;
};

/**
 * Like `dropUndatedRepeats`, for a refused file. A refused file is tried again and again, also
 * after later files. Only the first attempt is a delivery. Each read of a table has its own
 * version, and so is never such an attempt.
 */
export const dropUndatedRepeatsOfRefused = async (
  sql: Sql,
  delivery: UndatedDelivery,
  digest: string,
): Promise<bigint> => {
  const key = `refused/${digest}`;
  if (await sql.hasRows('meta WHERE key = $key', { key }))
    return sql.deleteRows(
      'entries e WHERE is_undated AND EXISTS (FROM consents c WHERE c.id = e.id AND c.usage = e.usage AND NOT c.granted)',
    );
  if (delivery.version === undefined) await sql.run("INSERT INTO meta VALUES ($key, ''::BLOB)", { key });
  return dropUndatedRepeats(sql, delivery);
};
