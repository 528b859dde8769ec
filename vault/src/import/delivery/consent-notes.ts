/**
 * Writes notes on the grants and revocations of an import that had no effect, so that no revocation
 * is lost in silence (C4). It reads these temporary tables of the import:
 * - `checked` has the file's rows by their `number`, including the invalid rows;
 * - `spoken` has the valid grants and revocations, and `revocations` has only the latter;
 * - `people` has each name in the file, with its account's `id`.
 */
import type { NoteCode } from '@scs/protocol/core';
import { guessSubjectKind, importNote, ownerOnly, type ImportNote, type Sentence } from '@scs/ingest';
import type { StagedFile } from '@scs/ingest/staging';
import type { Sql } from '../../store/database/database.ts';
import { recordsTable, storedDomains } from '../../store/database/schema.ts';
import { LATEST_CONSENT_SQL } from '../../store/subjects/consents.ts';
import { namingOf } from '../../store/subjects/spellings.ts';
import { twinPairsSql } from '../../store/subjects/twins.ts';

/** The words that follow a count of one, and those that follow any other count. */
type Wording = readonly [one: string, many: string];
/** The log always gets the plural, because the singular would give the count away. */
const worded = (count: bigint, [one, many]: Wording): Sentence => ({ text: count === 1n ? one : many, logged: many });

/** Counts the revocations in `from`, which has their rows' `number`. */
const revocationNote = async (
  sql: Sql,
  from: string,
  code: NoteCode,
  what: Wording,
): Promise<readonly ImportNote[]> => {
  const [row] = await sql.rows(`SELECT count(*) AS rows, min(number) AS first FROM ${from}`);
  const { rows, first } = row as { rows: bigint; first: bigint | null };
  if (rows === 0n) return [];
  const text = rows === 1n ? `1 revocation, in row ${first},` : `${rows} revocations, first row ${first},`;
  return [importNote(code)`${{ text, logged: 'revocations' }} ${worded(rows, what)}`];
};

/** Counts the revocations in rows that do not map. It needs the table `spoken` of those that do. */
export const lostRevocationNotes = async (
  sql: Sql,
  { losses, impossible }: StagedFile,
): Promise<readonly ImportNote[]> => {
  if (losses.length === 0 && !impossible) return [];
  return revocationNote(
    sql,
    "(FROM checked WHERE state = 'revoked') ANTI JOIN spoken USING (number, usage)",
    'revocations-unmapped',
    [
      'is left out, because its row does not map; that subject may still consent, so fix the row',
      'are left out, because their rows do not map; those subjects may still consent, so fix the rows',
    ],
  );
};

/** Counts the revocations whose subject's latest decision is still a grant. */
const overruledNotes = async (sql: Sql): Promise<readonly ImportNote[]> => {
  const overruled = `revocations SEMI JOIN (
    SELECT id, usage FROM consents SEMI JOIN revocations USING (id, usage) GROUP BY ALL HAVING ${LATEST_CONSENT_SQL}) USING (id, usage)`;
  const dated = await revocationNote(sql, `${overruled} WHERE NOT is_undated`, 'revocations-overruled', [
    'has no effect, because its subject has a grant with a later time; if it should count, check the times and their zone',
    'have no effect, because their subjects have a grant with a later time; if they should count, check the times and their zone',
  ]);
  const undated = await revocationNote(sql, `${overruled} WHERE is_undated`, 'revocations-repeated', [
    'has no effect, because it has no time and came before, and its subject has consented since; if it is new, give it a time',
    'have no effect, because they have no time and came before, and their subjects have consented since; if they are new, give them a time',
  ]);
  return [...dated, ...undated];
};

const WITH_TWIN = `(FROM ${twinPairsSql('true')} WHERE has_records)`;

/** Points out the `strangers` whose grants may be meant for subjects with records. */
const similarNameNotes = async (sql: Sql): Promise<readonly ImportNote[]> => {
  const [similar] = await sql.rows(
    `SELECT count(*) AS subjects, min(name) AS name FROM strangers SEMI JOIN ${WITH_TWIN} USING (id)
       WHERE id IN (SELECT id FROM consents WHERE granted)`,
  );
  if (!similar || similar['subjects'] === 0n) return [];
  const kind = guessSubjectKind(String(similar['name']));
  const remedy =
    kind === (await namingOf(sql)).kind
      ? 'export the names as the records have them'
      : `set the Vault's spec.subjects to { kind: ${kind} }`;
  const count = similar['subjects'] as bigint;
  const differ = worded(count, [
    'subject without records differs from a known one',
    'subjects without records differ from known ones',
  ]);
  const note = importNote('similar-names');
  return [
    note`${count} ${differ} only in letter case, punctuation or leading zeros, and a grant does not reach that far; if they are the same people, ${remedy}, and import the consents again`,
  ];
};

/** Creates `strangers`, the file's subjects without records. Notes their number, and the cause. */
const strangerNotes = async (sql: Sql): Promise<readonly ImportNote[]> => {
  const withoutRecords = Array.from(
    (await storedDomains(sql)).keys(),
    (domain) => `ANTI JOIN (SELECT subject AS id FROM ${recordsTable(domain)}) USING (id)`,
  );
  await sql.run(
    `CREATE OR REPLACE TEMP TABLE strangers AS SELECT DISTINCT id, name FROM people ${withoutRecords.join(' ')}`,
  );
  if (!(await sql.hasRows('strangers'))) return [];
  const strangers = await sql.countRows(`strangers ANTI JOIN ${WITH_TWIN} USING (id)`);
  const subjectCount = await sql.countRows('(SELECT DISTINCT id FROM people)');
  const strangersOf = ownerOnly(`${strangers} of `);
  const note = importNote('subjects-without-records');
  const subjects = worded(subjectCount, ['subject', 'subjects']);
  const have = worded(strangers, ['has', 'have']);
  const summary =
    strangers === 0n
      ? []
      : [note`${strangersOf}${subjectCount} ${subjects} ${have} no records here, so their consents match nobody yet`];
  const revocations = await revocationNote(
    sql,
    `revocations SEMI JOIN strangers USING (id) ANTI JOIN ${WITH_TWIN} USING (id)`,
    'revocations-of-strangers',
    [
      'names a subject without records here; it is kept, but stops nobody whose records have another name',
      'name subjects without records here; they are kept, but stop nobody whose records have another name',
    ],
  );
  const ofTwins = await revocationNote(
    sql,
    `revocations SEMI JOIN strangers USING (id) SEMI JOIN ${WITH_TWIN} USING (id)`,
    'revocations-of-twins',
    [
      'names a subject without records here, and applies to a subject with a near spelling of that name',
      'name subjects without records here, and apply to subjects with near spellings of those names',
    ],
  );
  return [...summary, ...revocations, ...ofTwins, ...(await similarNameNotes(sql))];
};

/**
 * Returns the notes on decisions that have no effect. Needs the stored entries, `people`, and
 * `revocations` (number, id, usage, is_undated).
 */
export const idleConsentNotes = async (sql: Sql): Promise<readonly ImportNote[]> => {
  const overruled = (await sql.hasRows('revocations')) ? await overruledNotes(sql) : [];
  const strangers = await strangerNotes(sql);
  await sql.dropTables('strangers', 'revocations');
  return [...overruled, ...strangers];
};
