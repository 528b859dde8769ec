/**
 * Without a kind, each spelling of an address gets an account and a budget of its own, and accounts are never merged
 * (rules B5, C4). So such names need their kind before the first of them is stored.
 */
import { guessSubjectKind, ImportError } from '@scs/ingest';
import { columnOf, namesPeople, type StagedFile } from '@scs/ingest/staging';
import type { Sql } from '../../store/database/database.ts';
import { isAnyUnnamed, withRecordsSql } from '../../store/subjects/aliases.ts';
import { IS_NO_CODE } from '../../store/subjects/name-forms.ts';

const SAMPLED_NAMES = 1000;
const PLURALS = { email: 'e-mail addresses', phone: 'phone numbers', digest: 'hashes' } as const;

/** Whether an earlier import has stored such names. A person who has only signed in, or only revoked, does not count. */
const holdsSuchNames = async (sql: Sql): Promise<boolean> => {
  if (!(await sql.hasRows('(SELECT digest FROM imports UNION ALL SELECT digest FROM seen_files)'))) return false;
  if (await isAnyUnnamed(sql)) return true;
  const accounts = `SELECT id FROM (SELECT id, subject AS name FROM subjects) WHERE ${IS_NO_CODE}`;
  if (await sql.hasRows(`consents WHERE granted AND id IN (${accounts})`)) return true;
  return sql.hasRows(`(${await withRecordsSql(sql, accounts)})`);
};

/** For a Vault whose manifest states no kind: returns the refusal, if most names in `people` are of one kind. */
export const refusalForKind = async (sql: Sql, staged: StagedFile): Promise<ImportError | undefined> => {
  if (!namesPeople(staged.fields)) return undefined;
  const names = await sql.texts(`SELECT written FROM people ORDER BY hash(written) LIMIT ${SAMPLED_NAMES}`);
  const [kind] = [...Map.groupBy(names, guessSubjectKind)].find(([, alike]) => 2 * alike.length > names.length) ?? [];
  if (kind === undefined || kind === 'code' || (await holdsSuchNames(sql))) return undefined;
  return new ImportError(
    'SubjectKindMissing',
    `column ${columnOf(staged, 'subject')} has ${PLURALS[kind]}, and each spelling of one would be another person; add "subjects: { kind: ${kind} }" to the Vault's spec, or "subjects: { kind: code }" if each spelling is meant to be another person`,
  );
};
