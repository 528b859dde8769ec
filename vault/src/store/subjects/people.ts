/**
 * Finds and creates the accounts of many names at once (rule C4). The temporary table `people` has
 * a row for each name as it was written, with its normal form `name` and its account's `id`. If
 * that account has no name, `spelling` is the form whose hash led to it.
 *
 * `identify` builds `people` from three more temporary tables, and `enrol` adds missing accounts:
 * - `mentioned` has the distinct names as they were written;
 * - `respelled` has the other forms of those that are not in their normal form (`spellings.ts`);
 * - `known` has each name's candidate accounts, with the rank of the form that matched.
 */
import type { SubjectNaming } from '@scs/protocol/resources';
import { CODES } from '@scs/ingest';
import type { Sql } from '../database/database.ts';
import { lastAccount, subjectHashSql, type AccountRange } from './accounts.ts';
import { isAnyErased } from './erasures.ts';
import { IS_NO_CODE, sameFormSql } from './name-forms.ts';
import { ANY_CASE, declaresCodes, nameCodeSql, respell, savedNaming } from './spellings.ts';

/** Subjects are processed in partitions of about this size, to bound memory. */
const SUBJECTS_PER_PARTITION = 2_000_000;
/** Returns conditions on a column of names that split about `estimate` subjects into partitions. */
export const subjectPartitions = (estimate: number, column: string): readonly string[] => {
  const parts = Math.ceil(estimate / SUBJECTS_PER_PARTITION);
  return parts <= 1 ? ['true'] : Array.from({ length: parts }, (_, part) => `hash(${column}) % ${parts} = ${part}`);
};

/**
 * The forms by which a name may match an account. The lowest rank wins.
 * - `written`: exactly as it was given.
 * - `tidy`: without padding and in Unicode NFC.
 * - `former`: as release 4 of the software normalized it.
 * - `normal`: the normal form for the Vault's kind of names, such as e-mail addresses.
 * - `other`: another spelling with the same normal form.
 */
const RANK = { written: 0, tidy: 1, former: 2, normal: 3, other: 4 } as const;
/** Selects each form of each mentioned name, with its rank. */
const SPELLED = `(SELECT written, written AS spelling, ${RANK.written} AS rank FROM mentioned
  UNION ALL SELECT written, tidy, ${RANK.tidy} FROM respelled WHERE tidy <> written
  UNION ALL SELECT written, former, ${RANK.former} FROM respelled WHERE former <> tidy AND name IS NOT NULL
  UNION ALL SELECT written, coalesce(name, former) AS normal, ${RANK.normal} FROM respelled WHERE normal <> tidy)`;
/** Selects the normal form of each mentioned name. */
const NORMALIZED = `(SELECT written, coalesce(name, former, tidy, written) AS name, former, tidy IS NOT NULL AND name IS NULL AS unfit
  FROM mentioned LEFT JOIN respelled USING (written))`;
/** Selects the names that none of their own forms has led to an account. */
const UNMATCHED = `(FROM ${NORMALIZED} ANTI JOIN (FROM known WHERE rank < ${RANK.other}) USING (written))`;
/** Orders matches by rank, and then by ID. */
const BEST = '(rank::BIGINT << 48) + id';

interface Matching {
  readonly subjectKey: string;
  readonly estimate: number;
  /** The last account ID that may have the name that release 4 gave it. */
  readonly formerAccounts: number;
  /** True if any mentioned name is not in its normal form. */
  readonly isRespelled: boolean;
  readonly kind: SubjectNaming['kind'];
}

/**
 * Adds to `known` the accounts that are stored under a form of the name, or under its hash. It
 * skips `idle` accounts, which are empty duplicates of an account with records.
 */
const matchOwnForms = async (
  sql: Sql,
  { subjectKey, estimate, formerAccounts, isRespelled }: Matching,
): Promise<void> => {
  for (const part of subjectPartitions(estimate, 'spelling'))
    await sql.run(
      `INSERT INTO known SELECT written, NULL, rank, id FROM (SELECT id, subject AS spelling FROM subjects WHERE ${part})
         JOIN (FROM ${SPELLED} WHERE ${part}) USING (spelling) ANTI JOIN (FROM spellings WHERE idle) USING (id)`,
    );
  if (await sql.hasRows('nameless'))
    await sql.run(
      `INSERT INTO known SELECT written, spelling, rank, id FROM (
         SELECT *, ${subjectHashSql('spelling')} AS hash FROM ${SPELLED} ANTI JOIN known USING (written, rank)) JOIN nameless USING (hash)
         ANTI JOIN (FROM aliases WHERE idle) USING (id)`,
      { subjectKey },
    );
  // Release 4's form of this name may be the true name of somebody who came later.
  if (isRespelled) await sql.run(`DELETE FROM known WHERE rank = ${RANK.former} AND id > ${formerAccounts}`);
};

/** Adds to `known` the accounts of other spellings that have an unmatched name's normal form. */
const matchOtherSpellings = (sql: Sql): Promise<void> =>
  sql.run(
    `INSERT INTO known SELECT written, spelling, ${RANK.other}, id FROM ${UNMATCHED} JOIN (
         SELECT name, NULL AS spelling, id FROM spellings WHERE NOT idle
         UNION ALL SELECT name, spelling, id FROM known JOIN respelled USING (written)) USING (name)`,
  );

/** Adds to `known` the nameless accounts whose alias is the hash of an unmatched name. */
const matchAliases = async (sql: Sql, { subjectKey, kind }: Matching): Promise<void> => {
  const aliasColumn = kind === 'code' ? 'normal' : 'folded';
  const aliased = `(SELECT id, ${aliasColumn} AS alias FROM aliases SEMI JOIN nameless USING (id) WHERE NOT idle AND alias IS NOT NULL)`;
  if (!(await sql.hasRows(aliased))) return;
  // An account that this file names in its own spelling gets that one back.
  await sql.run(
    `INSERT INTO known SELECT written, name, ${RANK.other}, id FROM ${UNMATCHED}
         JOIN (FROM ${aliased} ANTI JOIN known USING (id)) ON alias = ${subjectHashSql('name')}`,
    { subjectKey },
  );
};

/** Selects the accounts that were erased, and have a name again. */
const RENAMED_ERASED = '(FROM subjects SEMI JOIN erasures USING (id))';
/** Holds for a code in `people` that leads to an erased account whose name has another letter case. */
export const IS_TWIN_OF_ERASED = `NOT ${IS_NO_CODE} AND (EXISTS (FROM ${RENAMED_ERASED} e
  WHERE e.id = people.id AND lower(e.subject) = lower(people.name) AND e.subject <> people.name)
  OR (people.spelling IS NULL AND EXISTS (FROM nameless n SEMI JOIN erasures USING (id) WHERE n.id = people.id)))`;

/**
 * Adds to `known` the erased accounts whose names come back in another spelling. That goes on after
 * a return, or the other spelling would get a new account that knows nothing of the erasure.
 * A code gets no `spelling`, so it never names the account: each would then get the other's grants.
 */
const matchErasedCase = async (sql: Sql, { subjectKey }: Matching): Promise<void> => {
  if (!(await isAnyErased(sql))) return;
  const same = (await declaresCodes(sql)) ? 'name' : sameFormSql('name');
  const forms = `if(${IS_NO_CODE}, list_distinct([lower(name), ${same}]), ['${ANY_CASE}' || lower(name)])`;
  const unknown = `(FROM ${NORMALIZED} ANTI JOIN known USING (written))`;
  await sql.run(
    `INSERT INTO known SELECT written, if(${IS_NO_CODE}, name, NULL), ${RANK.other}, id FROM (SELECT *, unnest(${forms}) AS form FROM ${unknown})
       JOIN (FROM nameless SEMI JOIN erasures USING (id)) ON hash = ${subjectHashSql('form')}`,
    { subjectKey },
  );
  if (!(await sql.hasRows(RENAMED_ERASED))) return;
  // A code leads there only as it was erased.
  await sql.run(
    `INSERT INTO known SELECT written, NULL, ${RANK.other}, id FROM ${unknown}
       JOIN (FROM ${RENAMED_ERASED} JOIN accounts USING (id)) ON lower(subject) = lower(name)
       WHERE ${IS_NO_CODE} OR hash = ${subjectHashSql('name')}`,
    { subjectKey },
  );
};

/**
 * After a restore, only an alias says under which code an erased account came back. Another letter case must
 * not name that account, or it would get the account's grants. It leads there only as it was erased.
 */
const spareReturnedCodes = async (sql: Sql, { subjectKey }: Matching): Promise<void> => {
  const returned = '(FROM aliases SEMI JOIN nameless USING (id) SEMI JOIN erasures USING (id))';
  if (!(await sql.hasRows(returned))) return;
  await sql.run(
    `UPDATE people SET spelling = NULL, id = if(r.hash = ${subjectHashSql('name')}, r.id, NULL)
       FROM (FROM ${returned} JOIN accounts USING (id)) r WHERE r.id = people.id AND NOT ${IS_NO_CODE}
         AND r.folded = ${subjectHashSql('lower(name)')} AND r.normal <> ${subjectHashSql('name')}`,
    { subjectKey },
  );
};

/** Collects each name's candidate accounts in `known`, and creates `people` from the best. */
const matchSpellings = async (sql: Sql, matching: Matching): Promise<void> => {
  await sql.run('CREATE OR REPLACE TEMP TABLE known (written VARCHAR, spelling VARCHAR, rank INTEGER, id BIGINT)');
  await matchOwnForms(sql, matching);
  if (matching.isRespelled || (await sql.hasRows('spellings'))) await matchOtherSpellings(sql);
  await matchAliases(sql, matching);
  if (matching.kind === 'code') await matchErasedCase(sql, matching);
  await sql.run(
    `CREATE OR REPLACE TEMP TABLE people AS SELECT written, name, former, id, spelling, unfit AND id IS NULL AS unfit FROM ${NORMALIZED} LEFT JOIN (
       SELECT written, arg_min(id, ${BEST}) AS id, arg_min(spelling, ${BEST}) AS spelling FROM known GROUP BY written) USING (written)`,
  );
  if (matching.kind === 'code') await spareReturnedCodes(sql, matching);
};

/** One join is enough where every name has one spelling, and every account a name. */
const matchExactly = async (sql: Sql, estimate: number): Promise<void> => {
  for (const [i, part] of subjectPartitions(estimate, 'written').entries())
    await sql.run(
      `${i === 0 ? 'CREATE OR REPLACE TEMP TABLE people AS' : 'INSERT INTO people'}
         SELECT written, written AS name, NULL::VARCHAR AS former, id, NULL::VARCHAR AS spelling, false AS unfit
         FROM (FROM mentioned WHERE ${part}) LEFT JOIN (SELECT id, subject AS written FROM subjects WHERE ${part}) USING (written)`,
    );
};

/**
 * Creates `people` for the column `written` of `source`. A name leads to the account of its exact
 * spelling, else to the one that release 4 made of it, else to that of its normal form, else of
 * another spelling. An account without a name, after an erasure or a restore, is found by its hash
 * or its alias.
 * `id` is NULL for a newcomer, who is `unfit` if the name is not of the Vault's kind. An unfit name
 * with a `former` form is an impossible phone number. `estimate` is about the number of names.
 */
export const identify = async (sql: Sql, source: string, subjectKey: string, estimate = 1): Promise<SubjectNaming> => {
  const { formerAccounts = 0, ...naming } = (await savedNaming(sql)) ?? { ...CODES, formerAccounts: 0 };
  await sql.run('CREATE OR REPLACE TEMP TABLE mentioned (written VARCHAR)');
  for (const part of subjectPartitions(estimate, 'written'))
    await sql.run(`INSERT INTO mentioned SELECT DISTINCT written FROM ${source} WHERE ${part}`);
  const isRespelled = await respell(sql, 'mentioned', naming);
  const withOtherNames =
    '(SELECT id FROM nameless UNION ALL SELECT id FROM spellings UNION ALL SELECT id FROM erasures)';
  if (isRespelled || (await sql.hasRows(withOtherNames)))
    await matchSpellings(sql, { subjectKey, estimate, formerAccounts, isRespelled, kind: naming.kind });
  else await matchExactly(sql, estimate);
  await sql.dropTables('mentioned', 'respelled', 'known');
  return naming;
};

/** Gives the nameless accounts in `people` their names back. */
const restoreNames = async (sql: Sql): Promise<void> => {
  await sql.run(
    `CREATE OR REPLACE TEMP TABLE renamed AS SELECT id, arg_max(spelling, (spelling = name)::INTEGER) AS subject, min(name) AS name
       FROM (FROM people WHERE spelling IS NOT NULL) SEMI JOIN nameless USING (id) GROUP BY id`,
  );
  await sql.run(`INSERT INTO subjects SELECT id, subject, ${nameCodeSql('subject')} FROM renamed`);
  await sql.run('INSERT INTO spellings SELECT id, subject, name, false FROM renamed WHERE subject <> name');
  await sql.run('DELETE FROM nameless WHERE id IN (SELECT id FROM renamed)');
  await sql.dropTables('renamed');
};
/**
 * Release 4 stored `4155550132.0` as +141555501320. Only a file shows whom such a name meant. From
 * then on the true number leads to that account too, and so does its revocation.
 */
const learnSpellings = (sql: Sql): Promise<void> =>
  sql.run(
    `INSERT INTO spellings SELECT id, subject, min(name), false FROM (FROM people WHERE former <> name) JOIN subjects USING (id)
       WHERE subject = former AND id NOT IN (SELECT id FROM spellings) GROUP BY id, subject`,
  );
/**
 * Gives everybody in `people` an account and a name. An erased subject gets their old account back,
 * with its spent budget (C4). The caller must journal the new accounts.
 */
export const enrol = async (sql: Sql, subjectKey: string, estimate = 1): Promise<AccountRange> => {
  const first = (await lastAccount(sql)) + 1n;
  let last = first - 1n;
  if (await sql.hasRows('people WHERE spelling IS NOT NULL')) await restoreNames(sql);
  if (await sql.hasRows('people WHERE former <> name')) await learnSpellings(sql);
  if (!(await sql.hasRows('people WHERE id IS NULL'))) return { first, last };
  for (const part of subjectPartitions(estimate, 'name')) {
    // IDs are assigned in hash order, so they reveal nothing about the file.
    await sql.run(
      `CREATE OR REPLACE TEMP TABLE numbered AS SELECT ${last} + row_number() OVER (ORDER BY hash) AS id, name, hash
         FROM (SELECT name, ${subjectHashSql('name')} AS hash FROM (SELECT DISTINCT name FROM people WHERE id IS NULL AND ${part}))`,
      { subjectKey },
    );
    await sql.run('INSERT INTO accounts SELECT id, hash FROM numbered');
    await sql.run(`INSERT INTO subjects SELECT id, name, ${nameCodeSql('name')} FROM numbered`);
    await sql.run('UPDATE people SET id = n.id FROM numbered n WHERE people.id IS NULL AND people.name = n.name');
    last = await lastAccount(sql);
  }
  await sql.dropTables('numbered');
  return { first, last };
};
