/**
 * Releases kept the keys of records in a table of their own, without a link to the record. Such a
 * key still shows that a row came before, but it can't say which record a correction means.
 */
import type { Mapping } from '@scs/protocol/resources';
import { changedKeyFault, RowError } from '@scs/ingest';
import { attributesOf, columnOf, keyPartsOf, originalColumn, wholeKeySql } from '@scs/ingest/staging';
import { keysTable, recordsTable } from '../../store/database/schema.ts';
import { FORMER_KEY, keyHashSql } from '../../store/imports/record-keys.ts';
import { equalSql, type Changes, type RecordStep } from '../delivery/incoming.ts';

const UNLINKED =
  'the record with this key came in with an earlier release, which kept no link between the two; deliver its period again (mapping.replaces, or vault import --replace 2026-03), and later corrections find it';

/**
 * Drops the rows without a match that repeat such a record. Throws ImportError KeyChanged for a row
 * that would change or delete one.
 */
export const dropFormerRepeats = async (
  { sql, domain, staged, subjectKey }: RecordStep,
  rule: NonNullable<Mapping['changed']>,
): Promise<Changes> => {
  const keys = `${keysTable(domain)} WHERE import <= ${FORMER_KEY}`;
  if (!(await sql.hasRows(keys))) return {};
  // A stored key may predate normalization, or the mapping's `keyWith`.
  const spellings = [
    `${wholeKeySql(staged)} AS spelling, true AS exact`,
    ...(keyPartsOf(staged).length > 0 ? ['key, false'] : []),
    ...(staged.tidied ? [`nullif(${originalColumn('key')}, key), ${keyPartsOf(staged).length === 0}`] : []),
  ].map((columns) => `SELECT number, ${columns} FROM staged`);
  await sql.run(
    `CREATE OR REPLACE TEMP TABLE former AS SELECT number, subject, bool_and(exact) AS exact, bool_or(import = ${FORMER_KEY}) AS sure FROM (
       SELECT number, subject, exact, ${keyHashSql('spelling')} AS key FROM (${spellings.join(' UNION ALL ')}) JOIN incoming USING (number) ANTI JOIN matches USING (number)
     ) JOIN (FROM ${keys}) USING (subject, key) GROUP BY ALL`,
    { domain, subjectKey },
  );
  const repeats = `SELECT number FROM former WHERE sure AND NOT exact AND ${rule !== 'replace'} UNION ALL
       SELECT number FROM (FROM incoming SEMI JOIN former USING (number)) i SEMI JOIN (FROM ${recordsTable(domain)} WHERE "import/key" IS NULL) r
         ON i.subject = r.subject AND ${equalSql('i', 'r', attributesOf(staged))}`;
  const duplicates = await sql.deleteRows(`incoming WHERE NOT deleted AND number IN (${repeats})`);
  const changed = 'incoming WHERE number IN (SELECT number FROM former WHERE sure)';
  const [row] = await sql.rows(
    `SELECT number, deleted FROM ${changed} AND (deleted OR ${rule === 'refuse' || rule === 'replace'}) ORDER BY number LIMIT 1`,
  );
  if (row) {
    const key = columnOf(staged, 'key');
    const number = row['number'] as bigint;
    const isCorrection = rule === 'replace' || row['deleted'] === true;
    throw new RowError(
      'KeyChanged',
      isCorrection ? { column: key, row: Number(number), problem: UNLINKED } : changedKeyFault(key, number),
    );
  }
  const ignored = rule === 'ignore' ? await sql.deleteRows(changed) : 0n;
  await sql.dropTables('former');
  return { duplicates: duplicates + ignored };
};
