/**
 * Stores the staged rows of a file of consents (rule C4). They pass through temporary tables:
 *
 * - `people` pairs each name, as it is `written` in the file, with its account's `id`, if any.
 * - `spoken` has the file's decisions (grants and revocations), by written name.
 * - `entries` has the same decisions by account. Those that are no repeats are stored.
 */
import { importNote, type ImportNote } from '@scs/ingest';
import { columnOf, stagedRowsSql, type UnmatchedCount } from '@scs/ingest/staging';
import type { Sql } from '../../store/database/database.ts';
import type { AccountRange } from '../../store/subjects/accounts.ts';
import { addConsents, addedConsents, LATEST_CONSENT_SQL } from '../../store/subjects/consents.ts';
import { unnamedMatchesSql } from '../../store/subjects/aliases.ts';
import { isAnyErased, LAST_ERASURES, STILL_ERASED } from '../../store/subjects/erasures.ts';
import { enrol, IS_TWIN_OF_ERASED } from '../../store/subjects/people.ts';
import { namingOf } from '../../store/subjects/spellings.ts';
import { findCarriedRevocations } from '../../store/subjects/twins.ts';
import { idleConsentNotes, lostRevocationNotes } from './consent-notes.ts';
import type { ImportStep, Loaded } from './import-request.ts';
import { countLeftOut } from './staged-people.ts';
import { dropUndatedRepeats, dropUndatedRepeatsOfRefused, type UndatedDelivery } from './undated-revocations.ts';
import { dueDeliveries } from '../../store/imports/refused-deliveries.ts';

/**
 * A name that only revokes, and differs from a known subject's in letter case alone, means that
 * subject. It gets no account of its own, unless it may mean several subjects, or one whom a
 * restore has left without a name. `carryRevocations` then revokes all of them.
 */
const applyToOtherCase = async (sql: Sql, subjectKey: string): Promise<readonly ImportNote[]> => {
  if (!(await sql.hasRows('people WHERE id IS NULL'))) return [];
  const revokers = '(FROM people WHERE id IS NULL AND written NOT IN (SELECT written FROM spoken WHERE granted))';
  if ((await namingOf(sql)).kind !== 'code' || !(await sql.hasRows(revokers))) return [];
  // `p` has the unknown names that only revoke, except those that may mean a nameless account. `s`
  // has the known names and their other spellings. A name gets an ID if it matches exactly one.
  const count = await sql.bigint(
    `UPDATE people SET id = t.id FROM (
       SELECT written, min(s.id) AS id FROM (FROM ${revokers} ANTI JOIN ${unnamedMatchesSql(revokers, 'code')} USING (name)) p
       JOIN (SELECT id, subject FROM subjects UNION ALL SELECT id, name FROM spellings) s ON lower(s.subject) = lower(p.name)
       GROUP BY written HAVING count(DISTINCT s.subject) = 1) t
     WHERE people.written = t.written`,
    { subjectKey },
  );
  if (count === 0n) return [];
  const note = importNote('other-case-revoked');
  return [
    note`${count} subjects differ from known ones in letter case alone, and their revocations are applied to those`,
  ];
};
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
 * decision revokes already, and no grant is still due.
 */
const dropRepeats = async (sql: Sql, now: number, grantsDue: boolean): Promise<bigint> => {
  const exactRepeats = await sql.deleteRows(
    'entries e WHERE EXISTS (FROM consents c WHERE c.id = e.id AND c.usage = e.usage AND c.time = e.time AND c.granted = e.granted)',
  );
  if (grantsDue || !(await sql.hasRows(`entries WHERE time = ${now} AND NOT granted`))) return exactRepeats;
  const revoked = `SELECT id, usage FROM (FROM consents UNION ALL BY NAME FROM entries WHERE time < ${now})
    GROUP BY id, usage HAVING NOT ${LATEST_CONSENT_SQL}`;
  const undatedRepeats = await sql.deleteRows(
    `entries e WHERE time = ${now} AND NOT granted AND EXISTS (FROM (${revoked}) r WHERE r.id = e.id AND r.usage = e.usage)`,
  );
  return exactRepeats + undatedRepeats;
};
/** Applies revocations to the accounts that have another spelling of the revoker's name. */
export const carryRevocations = async (sql: Sql, subjectKey: string): Promise<readonly ImportNote[]> => {
  if (!(await sql.hasRows('consents WHERE NOT granted'))) return [];
  await findCarriedRevocations(sql, subjectKey, 'entries');
  const count = await sql.countRows('(SELECT DISTINCT id FROM carried)');
  await addConsents(sql, 'carried');
  await sql.run('INSERT INTO entries BY NAME SELECT id, usage, granted, time FROM carried');
  await sql.dropTables('carried');
  if (count === 0n) return [];
  const note = importNote('revocations-carried');
  return [note`${count} subjects are revoked, because they revoked under another spelling of their name`];
};

/** If a file gives this many people's grants one and the same time, that is the time of the export. */
const PEOPLE_OF_AN_EXPORT = 10;
/** Builds a condition that holds if the grant `s` is dated by its file, and not by the person's act. */
const lacksOwnTimeSql = async ({ sql, staged: { datedByFile } }: ImportStep): Promise<string> => {
  const hasOneTime = await sql.hasRows(
    `(SELECT 1 FROM spoken WHERE granted HAVING min(time) = max(time) AND count(DISTINCT written) >= ${PEOPLE_OF_AN_EXPORT})`,
  );
  if (hasOneTime) return 'true';
  return datedByFile ? `(s.number, s.usage) IN (SELECT (number, usage) FROM ${datedByFile})` : 'false';
};

/**
 * Leaves out the decisions that could never count, so that the Vault keeps no trace of them:
 * - any decision from before the person's last erasure;
 * - an erased person's grant that only its file or folder dates, because an export that has not heard
 *   of the erasure gets a new date every night;
 * - a grant under another letter case of an erased code, which may be another person's;
 * - a grant that the person has revoked herself, which includes her own erasure.
 */
const dropOverruled = async (step: ImportStep): Promise<readonly UnmatchedCount[]> => {
  const { sql, staged } = step;
  const mayOverrule = (await isAnyErased(sql)) || (await sql.hasRows('own_revocations'));
  if (!mayOverrule) return [];
  const isRevoked = 'EXISTS (FROM own_revocations r WHERE r.id = e.id AND r.usage = s.usage)';
  const isOfTwin = `s.written IN (SELECT written FROM people WHERE ${IS_TWIN_OF_ERASED})`;
  const staysErased = `${await lacksOwnTimeSql(step)} OR ${isOfTwin} OR (${isRevoked} AND e.id IN ${STILL_ERASED})`;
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
  const { sql, staged, subjectKey } = step;
  const isAnyUnfit = staged.losses.length > 0 || staged.impossible !== undefined;
  await sql.run(
    `CREATE OR REPLACE TEMP TABLE spoken AS SELECT number, written, usage, state = 'granted' AS granted, epoch_ms(time) AS time
       FROM ${stagedRowsSql(staged)} ${isAnyUnfit ? 'SEMI JOIN people USING (written)' : ''}`,
  );
  const notes = [...(await lostRevocationNotes(sql, staged)), ...(await applyToOtherCase(sql, subjectKey))];
  const unmatched = await dropOverruled(step);
  if (unmatched.length > 0) await sql.run('DELETE FROM people WHERE written NOT IN (SELECT written FROM spoken)');
  return { notes, unmatched };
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
  const { sql, subjectKey } = step;
  const { unmatched, notes: selectionNotes } = await selectDecisions(step);
  await keepErasedNameless(sql, 'granted');
  const accounts = await enterDecisions(step, undated);
  await sql.run(
    'CREATE OR REPLACE TEMP TABLE revocations AS SELECT number, id, usage, is_undated FROM entries WHERE NOT granted',
  );
  const undatedRepeats = undated ? await dropUndatedRepeats(sql, undated) : 0n;
  const duplicates = undatedRepeats + (await dropRepeats(sql, now, await areGrantsDue(sql)));
  const rows = await sql.countRows('entries');
  await addConsents(sql, 'entries');
  const notes = [...selectionNotes, ...(await carryRevocations(sql, subjectKey)), ...(await idleConsentNotes(sql))];
  await sql.dropTables('revocations');
  return {
    rows,
    duplicates,
    replaced: 0n,
    deleted: 0n,
    unmatched,
    notes,
    journaled: addedConsents(sql, 'entries', accounts),
  };
};

/** Stores the valid revocations of a refused file, and none of its grants. */
export const loadRevocations = async (step: ImportStep, now: number, undated?: UndatedDelivery): Promise<Loaded> => {
  const { sql, seen, subjectKey } = step;
  await selectDecisions(step);
  // Forget the people who only grant, if they have no account or a nameless one (`spelling` is
  // set). Their grants are not stored, so the Vault has no reason to learn their names.
  await sql.run(
    'DELETE FROM people WHERE (id IS NULL OR spelling IS NOT NULL) AND written NOT IN (SELECT written FROM spoken WHERE NOT granted)',
  );
  await keepErasedNameless(sql, 'false');
  const accounts = await enterDecisions(step, undated);
  const undatedRepeats = undated ? await dropUndatedRepeatsOfRefused(sql, undated, seen.digest) : 0n;
  await sql.deleteRows('entries WHERE granted');
  const duplicates = undatedRepeats + (await dropRepeats(sql, now, true));
  await addConsents(sql, 'entries');
  const valid = duplicates + (await sql.countRows('entries'));
  const notes = [
    importNote(
      'only-revocations-stored',
    )`the file is refused, but ${valid} revocations in its valid rows are stored; its other rows wait for a corrected file`,
    ...(await carryRevocations(sql, subjectKey)),
  ];
  return {
    rows: await sql.countRows('entries'),
    duplicates,
    replaced: 0n,
    deleted: 0n,
    unmatched: [],
    notes: valid > 0n ? notes : [],
    journaled: addedConsents(sql, 'entries', accounts),
  };
};
