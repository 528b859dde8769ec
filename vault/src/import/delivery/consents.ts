/**
 * Stores the staged rows of a file of consents (rule C4). They pass through temporary tables:
 *
 * - `people` pairs each name, as it is `written` in the file, with its account's `id`, if any.
 * - `spoken` has the file's decisions (grants and revocations), by written name.
 * - `entries` has the same decisions by account. Those that are no repeats are stored.
 */
import { importNote } from '@scs/ingest';
import { columnOf, stagedRowsSql, type StagedFile, type UnmatchedCount } from '@scs/ingest/staging';
import type { Sql } from '../../store/database/database.ts';
import type { AccountRange } from '../../store/subjects/accounts.ts';
import { addConsents, addedConsents, LATEST_CONSENT_SQL } from '../../store/subjects/consents.ts';
import { changedEnds, storeEnds } from '../../store/subjects/consent-ends.ts';
import { isAnyErased, LAST_ERASURES, STILL_ERASED } from '../../store/subjects/erasures.ts';
import { enrol, IS_TWIN_OF_ERASED } from '../../store/subjects/people.ts';
import { twinPairsSql } from '../../store/subjects/twins.ts';
import { idleConsentNotes, lostRevocationNotes } from './consent-notes.ts';
import type { ImportStep, Loaded } from './import-request.ts';
import { countLeftOut } from './staged-people.ts';
import { dropUndatedRepeats, dropUndatedRepeatsOfRefused, type UndatedDelivery } from './undated-revocations.ts';
import { dueDeliveries } from '../../store/imports/refused-deliveries.ts';

/**
 * Deletes decisions from `spoken`, and counts them. `condition` is a table with the alias `e` and a
 * WHERE clause, in which `s` is the decision.
 */
const dropDecisions = async (
  sql: Sql,
  condition: string,
  column: string,
  reason: UnmatchedCount['reason'],
): Promise<readonly UnmatchedCount[]> => {
  const rows = `spoken s WHERE EXISTS (FROM people p, ${condition} AND p.written = s.written AND e.id = p.id)`;
  const counts = await countLeftOut(sql, rows, column, reason);
  if (counts.length > 0) await sql.run(`DELETE FROM ${rows}`);
  return counts;
};

/** A refused delivery's grants come late, and must not win over a newer revocation. */
const areGrantsDue = async (sql: Sql): Promise<boolean> => (await dueDeliveries(sql)).length > 0;

/**
 * Deletes the repeated decisions from `entries`, and returns their number. A nightly export repeats
 * all decisions. A revocation without a time is dated `now`, and is a repeat if the subject's last
 * decision revokes already, no twin has granted since, and no grant is still due.
 */
const dropRepeats = async (sql: Sql, now: number, grantsDue: boolean): Promise<bigint> => {
  const exactRepeats = await sql.deleteRows(
    'entries e WHERE EXISTS (FROM consents c WHERE c.id = e.id AND c.usage = e.usage AND c.time = e.time AND c.granted = e.granted)',
  );
  if (grantsDue || !(await sql.hasRows(`entries WHERE time = ${now} AND NOT granted`))) return exactRepeats;
  const ofTwins = `SELECT twin AS id, usage, granted, time FROM ${twinPairsSql('true')} JOIN consents USING (id) WHERE granted`;
  const revoked = `SELECT id, usage FROM (FROM consents UNION ALL ${ofTwins} UNION ALL BY NAME FROM entries WHERE time < ${now})
    GROUP BY id, usage HAVING NOT ${LATEST_CONSENT_SQL}`;
  const undatedRepeats = await sql.deleteRows(
    `entries e WHERE time = ${now} AND NOT granted AND EXISTS (FROM (${revoked}) r WHERE r.id = e.id AND r.usage = e.usage)`,
  );
  return exactRepeats + undatedRepeats;
};

/** Builds a condition that holds unless the mapping declares the time of the grant `s` to be that of the person's act. */
const lacksOwnTimeSql = ({ datedByFile, hasTimesOfActs }: StagedFile): string => {
  if (!hasTimesOfActs) return 'true';
  return datedByFile ? `(s.number, s.usage) IN (SELECT (number, usage) FROM ${datedByFile})` : 'false';
};

/**
 * Leaves out the decisions that could never count, so that the Vault keeps no trace of them:
 * - any decision from before the person's last erasure;
 * - an erased person's grant that is not dated by her own act, because an export that has not heard
 *   of the erasure gets a new date every night;
 * - a grant under another letter case of an erased code, which may be another person's;
 * - a grant that the person has revoked herself, which includes her own erasure.
 */
const dropOverruled = async ({ sql, staged }: ImportStep): Promise<readonly UnmatchedCount[]> => {
  const mayOverrule = (await isAnyErased(sql)) || (await sql.hasRows('own_revocations'));
  if (!mayOverrule) return [];
  const isRevoked = 'EXISTS (FROM own_revocations r WHERE r.id = e.id AND r.usage = s.usage)';
  const isOfTwin = `s.written IN (SELECT written FROM people WHERE ${IS_TWIN_OF_ERASED})`;
  const staysErased = `${lacksOwnTimeSql(staged)} OR ${isOfTwin} OR (${isRevoked} AND e.id IN ${STILL_ERASED})`;
  const erased = `${LAST_ERASURES} e WHERE (s.time <= e.time OR (s.granted AND (${staysErased})))`;
  const erasedCounts = await dropDecisions(sql, erased, columnOf(staged, 'time'), 'Erased');
  const revoked = 'own_revocations e WHERE s.granted AND s.usage = e.usage';
  const revokedCounts = await dropDecisions(sql, revoked, columnOf(staged, 'state'), 'RevokedBySubject');
  return [...erasedCounts, ...revokedCounts];
};
/** An erased person's revocation is stored without her name. `returning` selects those who get theirs back. */
const keepErasedNameless = (sql: Sql, returning: string): Promise<void> =>
  sql.run(
    `UPDATE people SET spelling = NULL WHERE spelling IS NOT NULL AND id IN ${STILL_ERASED}
       AND written NOT IN (SELECT written FROM spoken WHERE ${returning})`,
  );

/** Creates `spoken`, with those of the file's decisions that nothing overrules. */
const selectDecisions = async (step: ImportStep): Promise<Pick<Loaded, 'notes' | 'unmatched'>> => {
  const { sql, staged } = step;
  const isAnyUnfit = staged.losses.length > 0 || staged.impossible !== undefined;
  await sql.run(
    `CREATE OR REPLACE TEMP TABLE spoken AS SELECT number, written, usage, state = 'granted' AS granted, epoch_ms(time) AS time
       FROM ${stagedRowsSql(staged)} ${isAnyUnfit ? 'SEMI JOIN people USING (written)' : ''}`,
  );
  const notes = await lostRevocationNotes(sql, staged);
  const unmatched = await dropOverruled(step);
  if (unmatched.length > 0) await sql.run('DELETE FROM people WHERE written NOT IN (SELECT written FROM spoken)');
  return { notes, unmatched };
};
/** Stores the ends that the file states, and counts the changes. Rows that state nothing else leave `entries`. */
const enterEnds = async ({ sql, staged: { ends } }: ImportStep, mayExtend: boolean): Promise<bigint> => {
  if (!ends) return 0n;
  const stated = `(SELECT id, usage, if(granted, time, ends) AS since, ends
    FROM entries JOIN ${ends} USING (number, usage) WHERE granted OR is_only_end)`;
  const count = await storeEnds(sql, stated, mayExtend);
  await sql.deleteRows(
    `entries e USING ${ends} d WHERE d.number = e.number AND d.usage = e.usage AND is_only_end AND NOT granted`,
  );
  return count;
};
/** Deletes and counts the rows that repeat a stored end after it has passed. As revocations they would undo its renewal. */
const dropRepeatedEnds = async ({ sql, staged: { ends } }: ImportStep): Promise<bigint> =>
  ends
    ? sql.deleteRows(
        `entries e USING ${ends} d, consent_ends c WHERE d.number = e.number AND d.usage = e.usage
           AND c.id = e.id AND c.usage = e.usage AND c.since = ended_since AND c.ends = e.time`,
      )
    : 0n;
const journaledOf = async function* (sql: Sql, accounts: AccountRange, ends: bigint): AsyncGenerator<object, void> {
  yield* addedConsents(sql, 'entries', accounts);
  yield* changedEnds(sql, ends);
};

/** Turns `spoken` into `entries`, which name accounts. Returns the new accounts. */
const enterDecisions = async (
  { sql, staged, subjectKey }: ImportStep,
  undated?: UndatedDelivery,
): Promise<AccountRange> => {
  const accounts = await enrol(sql, subjectKey, staged.subjects);
  const undatedRows = undated
    ? 'SELECT number, usage, max(odd_time) AS odd_time FROM decisions WHERE is_undated GROUP BY ALL'
    : "SELECT 0 AS number, '' AS usage, '' AS odd_time WHERE false";
  await sql.run(
    `CREATE OR REPLACE TEMP TABLE entries AS SELECT number, id, usage, granted, time, u.number IS NOT NULL AS is_undated, odd_time
       FROM spoken JOIN people USING (written) LEFT JOIN (${undatedRows}) u USING (number, usage)`,
  );
  await sql.dropTables('spoken');
  return accounts;
};

export const loadConsents = async (step: ImportStep, now: number, undated?: UndatedDelivery): Promise<Loaded> => {
  const { sql } = step;
  const { unmatched, notes } = await selectDecisions(step);
  await keepErasedNameless(sql, 'granted');
  const accounts = await enterDecisions(step, undated);
  const ends = await enterEnds(step, true);
  const repeatedEnds = await dropRepeatedEnds(step);
  await sql.run(
    'CREATE OR REPLACE TEMP TABLE revocations AS SELECT number, id, usage, is_undated FROM entries WHERE NOT granted',
  );
  const undatedRepeats = undated ? await dropUndatedRepeats(sql, undated) : 0n;
  const duplicates = repeatedEnds + undatedRepeats + (await dropRepeats(sql, now, await areGrantsDue(sql)));
  const rows = await sql.countRows('entries');
  await addConsents(sql, 'entries');
  return {
    rows,
    duplicates,
    replaced: 0n,
    deleted: 0n,
    unmatched,
    notes,
    laterNotes: () => idleConsentNotes(sql),
    journaled: journaledOf(sql, accounts, ends),
  };
};

/** Stores the valid revocations and ends of a refused file, and none of its grants. */
export const loadRevocations = async (step: ImportStep, now: number, undated?: UndatedDelivery): Promise<Loaded> => {
  const { sql, seen } = step;
  await selectDecisions(step);
  // Forget the people who only grant, if they have no account or a nameless one (`spelling` is
  // set). Their grants are not stored, so the Vault has no reason to learn their names.
  await sql.run(
    'DELETE FROM people WHERE (id IS NULL OR spelling IS NOT NULL) AND written NOT IN (SELECT written FROM spoken WHERE NOT granted)',
  );
  await keepErasedNameless(sql, 'false');
  const accounts = await enterDecisions(step, undated);
  const ends = await enterEnds(step, false);
  const repeatedEnds = await dropRepeatedEnds(step);
  const undatedRepeats = undated ? await dropUndatedRepeatsOfRefused(sql, undated, seen.digest) : 0n;
  await sql.deleteRows('entries WHERE granted');
  const duplicates = repeatedEnds + undatedRepeats + (await dropRepeats(sql, now, true));
  await addConsents(sql, 'entries');
  const valid = duplicates + (await sql.countRows('entries'));
  const notes = [
    importNote(
      'only-revocations-stored',
    )`the file is refused, but ${valid} revocations in its valid rows are stored; its other rows wait for a corrected file`,
  ];
  return {
    rows: ends + (await sql.countRows('entries')),
    duplicates,
    replaced: 0n,
    deleted: 0n,
    unmatched: [],
    notes: valid > 0n ? notes : [],
    journaled: journaledOf(sql, accounts, ends),
  };
};
