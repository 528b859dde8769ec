/**
 * Older stored records have another digest, or none, for some addresses and phone numbers. A row that comes again must
 * still be a repeat of its record, or it would refuse its file or count twice.
 */
import { attributesOf, formerColumn } from '@scs/ingest/staging';
import { quoteIdentifier } from '@scs/protocol/core';
import { recordsTable } from '../../store/database/schema.ts';
import { equalSql, isKeyed, type RecordStep } from '../delivery/incoming.ts';

/** `place` is the digests' place in the lists of `formerColumn`, from 1. */
const keepDigestsAt = async ({ sql, domain, staged }: RecordStep, place: number): Promise<void> => {
  const digests = staged.reread.map((name) => ({
    column: quoteIdentifier(name),
    former: `${formerColumn(name)}[${place}]`,
  }));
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

/** Gives the older digests to those rows of `incoming` that equal a record with them. */
export const keepFormerDigests = async (step: RecordStep): Promise<void> => {
  if (step.staged.reread.length === 0) return;
  await keepDigestsAt(step, 1);
  await keepDigestsAt(step, 2);
};
