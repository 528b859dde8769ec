/**
 * Release 4 hashed some addresses and phone numbers wrongly. A row that comes again must still be a repeat of its
 * record, or it would refuse its file or count twice.
 */
import { attributesOf, formerColumn } from '@scs/ingest/staging';
import { quoteIdentifier } from '@scs/protocol/core';
import { recordsTable } from '../../store/database/schema.ts';
import { equalSql, isKeyed, type RecordStep } from '../delivery/incoming.ts';

/** Gives release 4's digests to those rows of `incoming` that equal a record with them. */
export const keepFormerDigests = async ({ sql, domain, staged }: RecordStep): Promise<void> => {
  if (staged.reread.length === 0) return;
  const digests = staged.reread.map((name) => ({ column: quoteIdentifier(name), former: formerColumn(name) }));
  const asBefore = `SELECT i.* REPLACE (${digests.map(({ column, former }) => `s.${former} AS ${column}`).join(', ')})
    FROM incoming i JOIN staged s USING (number)
    WHERE ${digests.map(({ column, former }) => `s.${former} IS DISTINCT FROM s.${column}`).join(' OR ')}`;
  const hasSameKey = isKeyed(staged) ? 'coalesce(i."import/key" = r."import/key", true)' : 'true';
  await sql.run(
    `UPDATE incoming SET ${digests.map(({ column }) => `${column} = repeated.${column}`).join(', ')} FROM (
       FROM (${asBefore}) i SEMI JOIN ${recordsTable(domain)} r
         ON i.subject = r.subject AND ${equalSql('i', 'r', attributesOf(staged))} AND ${hasSameKey}) repeated
     WHERE incoming.number = repeated.number`,
  );
};
