/**
 * The legal bases that the manifest's sources state, and the people whom each source covers (rule C4).
 * Neither is a consent. `consents.ts` joins the two whenever it gathers facts, so a basis ends for
 * everybody when its row in `bases` goes.
 */
import * as z from 'zod';
import { quoteLiteral } from '@scs/protocol/core';
import { consentKinds } from '@scs/protocol/resources';
import { packSubjectIds, unpackSubjectIds } from '../../journal/subject-ids.ts';
import type { Sql } from '../database/database.ts';
import { GROUND_TIME, objectionsSql } from './consents.ts';
import { uncoveredSql } from './uncovered.ts';

const StatedBasis = z.object({
  /** The table and the name under which a source's imports are stored, with a space between them. */
  source: z.string(),
  usage: z.enum(consentKinds),
  basis: z.string(),
  /** The time from which it covers people. It is null until the sources of consents have been read. */
  since: z.bigint().nullable(),
  /** For the imports under a source's path: that source's name, if it has one. */
  named: z.string().nullable().default(null),
});
export type StatedBasis = z.infer<typeof StatedBasis>;
export const BasesEntry = z.object({ bases: z.array(StatedBasis) });

export const storedBases = async (sql: Sql): Promise<StatedBasis[]> =>
  StatedBasis.array().parse(await sql.rows('FROM bases ORDER BY rowid'));

/** Release 9 copied a source's basis into grants. This ends those in these words, where `which` holds for `id`. */
const endCopiedGrants = async (sql: Sql, { usage, basis }: StatedBasis, which: string): Promise<void> => {
  const copied = `grounds WHERE usage = $usage AND basis = $basis AND stated IN (SELECT stated FROM copied_bases) AND ${which}`;
  await sql.run(
    `DELETE FROM consents WHERE usage = $usage AND granted AND time = ${GROUND_TIME} AND id IN (SELECT id FROM ${copied})`,
    { usage, basis },
  );
  await sql.run(`DELETE FROM ${copied}`, { usage, basis });
};

/** Replaces all stored bases. */
export const recordBases = async (sql: Sql, { bases }: z.infer<typeof BasesEntry>): Promise<void> => {
  for (const former of await storedBases(sql)) {
    const inSameWords = bases.filter(({ usage, basis }) => usage === former.usage && basis === former.basis);
    if (inSameWords.some(({ source }) => source === former.source)) continue;
    // Another source with the same words must not keep this source's people counting.
    const isOfSource = `id IN (SELECT id FROM covered WHERE source = ${quoteLiteral(former.source)})`;
    await endCopiedGrants(sql, former, inSameWords.length > 0 ? isOfSource : 'true');
  }
  await sql.run('DELETE FROM bases');
  await sql.append(
    'bases',
    bases.map(({ source, usage, basis, since, named }) => [source, usage, basis, since, named]),
  );
};

/** Takes the accounts for which `which` holds out of the source's people. */
export const uncover = async (sql: Sql, source: string, which: string): Promise<void> => {
  for (const basis of await storedBases(sql)) if (basis.source === source) await endCopiedGrants(sql, basis, which);
  await sql.run(`DELETE FROM covered WHERE source = $source AND ${which}`, { source });
};

/** The people in `ids` join the source's, at `time`. Without a time they leave. */
export const CoveredEntry = z.object({ source: z.string(), ids: z.string(), time: z.bigint().exactOptional() });
type CoveredEntry = z.infer<typeof CoveredEntry>;

export const replayCovered = async (sql: Sql, { source, ids, time }: CoveredEntry): Promise<void> => {
  const accounts = unpackSubjectIds(ids);
  if (time === undefined) return uncover(sql, source, `id IN (${accounts.join()})`);
  return sql.append(
    'covered',
    Array.from(accounts, (id) => [BigInt(id), source, time]),
  );
};

/** An entry then has less than 64 KB. */
const ACCOUNTS_PER_ENTRY = 8_000;
/** Yields the journal's entries for the accounts in the table `people`. */
export const coveredEntries = async function* (
  sql: Sql,
  people: string,
  change: Omit<CoveredEntry, 'ids'>,
): AsyncGenerator<CoveredEntry, void> {
  const ids = await sql.numbers(`SELECT id::UINTEGER FROM ${people} ORDER BY id`);
  for (let from = 0; from < ids.length; from += ACCOUNTS_PER_ENTRY)
    yield { ...change, ids: packSubjectIds(ids.subarray(from, from + ACCOUNTS_PER_ENTRY)) };
};

/**
 * Selects (id, usage, basis, stated) for a history: when a source's basis began to cover a person. It
 * never began for somebody who had decided on that usage by then, or objected to another. It is left
 * out while she has records without a basis.
 */
export const coverBegunSql = (which: string): string =>
  `(FROM (SELECT id, usage, min(greatest(c.time, since)) AS stated, arg_min(basis, greatest(c.time, since)) AS basis
       FROM (FROM covered WHERE ${which}) c JOIN bases USING (source) WHERE since IS NOT NULL GROUP BY id, usage) b
     ANTI JOIN ${uncoveredSql(which)} USING (id, usage)
     ANTI JOIN (FROM consents WHERE ${which}) d ON d.id = b.id AND d.usage = b.usage AND d.time <= stated
     ANTI JOIN ${objectionsSql(which)} o ON o.id = b.id AND o.time <= stated)`;
