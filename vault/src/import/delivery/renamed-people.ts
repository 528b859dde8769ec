/**
 * An export or a query can rename people without any computed column, as from 17 to 2/17. Their
 * revocations, erasures and budgets would stay with the old names (rules B5, C4).
 */
import { ImportError, importNote, type ImportNote } from '@scs/ingest';
import { columnOf, nameFormNotes, namesPeople } from '@scs/ingest/staging';
import { dependsOnNames } from '../../store/imports/name-expressions.ts';
import type { AccountRange } from '../../store/subjects/accounts.ts';
import { allRecordsSql } from '../../store/band-room.ts';
import type { RecordStep } from './incoming.ts';
import { heldBack, LEAST_GUARDED, type LossGuard } from './losses.ts';

/** All names of a file are new. If `extended`, most are a known name with one more part. */
type NewNames = 'extended' | 'unrelated';

const SAMPLED_NAMES = 1000;
const SEPARATORS = '-/:_|.#, ';
/** Regular expressions for a name's first and last part: `2/` and `/17` in `2/17`. */
const FIRST_PART = `^[^${SEPARATORS}]*[${SEPARATORS}]`;
const LAST_PART = `[${SEPARATORS}][^${SEPARATORS}]*$`;
const STAY_BEHIND = 'revocations, erasures and budgets would not follow people to new names';

/**
 * Tells whether all names of the file are new, and in what way. Runs before the file's people are
 * enrolled. Undefined if no renaming could do harm.
 */
export const newNamesIn = async ({ sql, staged }: RecordStep): Promise<NewNames | undefined> => {
  if (!namesPeople(staged.fields) || staged.rows < LEAST_GUARDED) return undefined;
  const isAnyKnown = await sql.hasRows('people WHERE id IS NOT NULL');
  if (isAnyKnown || !(await dependsOnNames(sql))) return undefined;
  const isKnownWithout = (part: string): string =>
    `regexp_replace(written, '${part}', '') IN (SELECT subject FROM subjects)`;
  const [row = {}] = await sql.rows(
    `SELECT count(*) AS names, count(*) FILTER (${isKnownWithout(FIRST_PART)}
         OR ${isKnownWithout(LAST_PART)}) AS extended
       FROM (FROM people LIMIT ${SAMPLED_NAMES})`,
  );
  const sampled = Number(row['names']);
  if (sampled < LEAST_GUARDED) return undefined;
  const areMostExtended = 2 * Number(row['extended']) > sampled;
  return areMostExtended ? 'extended' : 'unrelated';
};

/**
 * Notes people who seem renamed. New names beside the old records may be a new shop's customers,
 * so the mapping can accept them, unless the delivery `removed` records. Throws ImportError.
 */
export const checkNewNames = (
  { staged }: RecordStep,
  names: NewNames | undefined,
  removed: bigint,
  guard: LossGuard | undefined,
): ImportNote[] => {
  const column = columnOf(staged, 'subject');
  const replaces = removed >= LEAST_GUARDED;
  if (names === 'unrelated' && replaces && guard)
    throw heldBack(guard.source, `the read would replace all its people by others, and ${STAY_BEHIND}`);
  if (names !== 'extended') return [];
  const finding = `column ${column} seems to name known people by a longer key, and ${STAY_BEHIND}`;
  if (replaces) throw new ImportError('SubjectExpressionChanged', `${finding}; keep the old key, or use a new Vault`);
  return [importNote('people-renamed', { column })`${finding}; if they are the same people, keep the old key`];
};

/**
 * Notes new people who seem to be others of this Vault, under a second form of name. Only an earlier name with records
 * splits a person. That takes a pass over the records, so all names are searched first.
 */
export const secondFormNotes = async ({ sql }: RecordStep, added: AccountRange | undefined): Promise<ImportNote[]> => {
  if (!added || added.last < added.first) return [];
  const namesWith = (ids: string): string => `(SELECT subject AS name FROM subjects WHERE id ${ids} ${added.first})`;
  const [found] = await nameFormNotes(sql, namesWith('>='), namesWith('<'));
  if (!found) return [];
  const withRecords = `IN (SELECT subject FROM ${await allRecordsSql(sql)}) AND id <`;
  const splitting = await nameFormNotes(sql, namesWith('>='), namesWith(withRecords));
  return splitting.length > 0 ? splitting : [importNote('names-alike')`${found}`];
};
