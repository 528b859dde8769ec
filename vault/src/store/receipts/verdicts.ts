/**
 * The masters' verdicts on parse tasks (rule K4). The masters keep only the last batch's, so the
 * journal has them all. A restored Vault would otherwise submit its receipts a second time.
 */
import * as z from 'zod';
import { quoteLiteral } from '@scs/protocol/core';
import type { Sql } from '../database/database.ts';
import { markEpochScored } from '../dividends/tables.ts';
import { appendJournal } from '../journaling/table.ts';

export const VerdictsEntry = z.object({
  epoch: z.int(),
  height: z.bigint(),
  verdicts: z.array(z.object({ task: z.string(), verdict: z.string(), score: z.int() })),
});
export type VerdictsEntry = z.infer<typeof VerdictsEntry>;

const LAST_BATCH = "'receipts/verdicts'";
const batchOf = ({ height, verdicts }: VerdictsEntry): string => `${height} ${verdicts[0]?.task}`;
export const hasVerdicts = (sql: Sql, entry: VerdictsEntry): Promise<boolean> =>
  sql.hasRows(`meta WHERE key = ${LAST_BATCH} AND value = encode($batch)`, { batch: batchOf(entry) });

/**
 * A person sees `Duplicate` only for a receipt that they claimed before. Otherwise a shop could
 * sign in as a person and test which of its customers use this Vault.
 *
 * The first statement takes the score from each duplicate `t` that the enterprise handed in, or
 * whose person has a scored task `own` with the same fingerprint (`mark`). Among a person's equal
 * duplicates, the lowest task ID wins. The second statement relabels the remaining ones `Scored`.
 */
const hideOthersDuplicates = async (sql: Sql, height: bigint): Promise<void> => {
  const undecided = "t.height = $height::BIGINT AND t.verdict = 'Duplicate' AND t.score > 0";
  await sql.run(
    `UPDATE parse_tasks t SET score = 0 WHERE ${undecided} AND (NOT t.by_person OR EXISTS (
       SELECT 1 FROM parse_tasks own WHERE own.subject = t.subject AND own.score > 0
         AND (own.claimed ->> '$.claim.mark') = (t.claimed ->> '$.claim.mark') AND (own.verdict = 'Scored' OR own.task < t.task)))`,
    { height },
  );
  await sql.run(`UPDATE parse_tasks t SET verdict = 'Scored' WHERE ${undecided}`, { height });
};

/** Stores the verdicts as they are given, without a journal entry. A replay calls it directly. */
export const recordVerdicts = async (sql: Sql, entry: VerdictsEntry): Promise<void> => {
  const { epoch, height, verdicts } = entry;
  const rows = verdicts.map(
    ({ task, verdict, score }) => `(${quoteLiteral(task)}, ${quoteLiteral(verdict)}, ${score})`,
  );
  if (verdicts.some(({ score }) => score > 0)) await markEpochScored(sql, epoch);
  await sql.run(
    `UPDATE parse_tasks t SET verdict = v.verdict, score = v.score, epoch = $epoch::BIGINT, height = $height::BIGINT, enclave = NULL
       FROM (VALUES ${rows.join(', ')}) v(task, verdict, score) WHERE t.task = v.task AND t.verdict IS NULL`,
    { epoch, height },
  );
  await sql.run(`INSERT OR REPLACE INTO meta VALUES (${LAST_BATCH}, encode($batch))`, { batch: batchOf(entry) });
};

/**
 * Stores new verdicts from the masters, hides other people's duplicates, and journals the outcome.
 * A replay could not repeat the hiding, because it may lack the earlier receipt.
 */
export const takeVerdicts = async (sql: Sql, entry: VerdictsEntry): Promise<void> => {
  const { height, verdicts } = entry;
  await recordVerdicts(sql, entry);
  if (verdicts.some(({ verdict }) => verdict === 'Duplicate')) await hideOthersDuplicates(sql, height);
  const rows = await sql.rows(
    `SELECT task, verdict, score::INTEGER AS score FROM parse_tasks WHERE height = ${height}`,
  );
  const stored = new Map(rows.map((row) => [row['task'], row]));
  await appendJournal(sql, 'verdicts', {
    ...entry,
    verdicts: verdicts.map((one) => ({ ...one, ...stored.get(one.task) })),
  });
};
