/**
 * One person may have several accounts, under several spellings of her name. Such accounts are *twins*, and hear each
 * other's no (rule C4; docs/design/imports.md, "Twins"). `twin-search.ts` finds them, and `wishes.ts` reads the wishes.
 *
 * Twins share a key, which is a keyed hash of a form of their names (`name-forms.ts`):
 * - A *same* key, with `=`, means one person. Where the owner has declared codes, it counts as a near key.
 * - A *near* key, with `~`, may mean two. A no is heard by it only if its origin has no records.
 *
 * `name_keys` has the keys of the twins, and of everybody who has said no, because her twin may come after her name has
 * gone. `twins` says whether each twin has records. For an erased account, it says whether it had any.
 */
import * as z from 'zod';
import type { Sql } from '../database/database.ts';
import { parseListed } from '../journaling/listed-rows.ts';
import { subjectHashSql } from './accounts.ts';
import { STILL_ERASED } from './erasures.ts';
import { FORMS_OF_NAME, nearFormSql, sameFormSql } from './name-forms.ts';
import { DECLARES_CODES } from './spellings.ts';

const keySql = (sign: '=' | '~', form: string): string =>
  `'${sign}' || left(${subjectHashSql(`'${sign}' || ${form}`)}, 16)`;
/** Each of these needs the parameter `$subjectKey`. */
export const sameKeySql = (name: string): string => keySql('=', sameFormSql(name));
export const nearKeySql = (name: string): string => keySql('~', nearFormSql(name));
const IS_SAME = `(starts_with(key, '=') AND NOT ${DECLARES_CODES})`;
export const NameKey = z.string().regex(/^[=~][0-9a-f]{16}$/);

export const keysOfName = (sql: Sql, name: string, subjectKey: string): Promise<readonly string[]> =>
  sql.texts(`SELECT unnest([${keySql('=', 'same')}, ${keySql('~', 'near')}]) FROM ${FORMS_OF_NAME}`, {
    name,
    subjectKey,
  });

const TWIN_KEYS = '(FROM name_keys JOIN twins USING (id))';
/** Selects (id, twin, key, has_records) for the accounts for which `which` holds. `has_records` is the twin's. */
export const twinPairsSql = (which: string): string =>
  `(SELECT own.id, other.id AS twin, key, other.has_records FROM (FROM ${TWIN_KEYS} WHERE ${which}) own
     JOIN ${TWIN_KEYS} other USING (key) WHERE own.id <> other.id)`;
export const twinsOfAccount = async (sql: Sql, id: bigint): Promise<bigint[]> =>
  (await sql.texts(`SELECT DISTINCT twin FROM ${twinPairsSql(`id = ${id}`)}`)).map(BigInt);
/** Selects (id, origin): the account `id` hears each no of the account `origin`. */
export const hearersSql = (which: string): string =>
  `(SELECT DISTINCT id, twin AS origin FROM ${twinPairsSql(which)} WHERE ${IS_SAME} OR NOT has_records)`;

/** An entry has rows of one of the two tables. */
export const TwinsEntry = z.object({ table: z.enum(['name_keys', 'twins']), rows: z.string() });
export type TwinsEntry = z.infer<typeof TwinsEntry>;

export const replayTwins = async (sql: Sql, { table, rows }: TwinsEntry): Promise<void> => {
  const listed = parseListed(rows, /^(\d{1,18}) ([=~][0-9a-f]{16}|true|false)$/);
  if (table === 'twins') await sql.deleteRows(`twins WHERE id IN (${listed.map(([id]) => id).join()})`);
  await sql.append(
    table,
    listed.map(([id, cell]) => [BigInt(id!), table === 'twins' ? cell === 'true' : cell!]),
  );
};

/**
 * Selects (id, origin, is_same): the named accounts that hear an erasure which has not deleted them. A grant of her own
 * after the erasure says that she is back, or is another person.
 */
const SPARED = `(SELECT id, twin AS origin, ${IS_SAME} AS is_same FROM ${twinPairsSql('true')} p
    JOIN (SELECT id AS twin, max(time) AS erased FROM erasures SEMI JOIN ${STILL_ERASED} USING (id) GROUP BY id) USING (twin)
    WHERE (${IS_SAME} OR NOT has_records) AND id NOT IN (SELECT id FROM erasures)
    QUALIFY NOT bool_or(EXISTS (FROM own_grants g WHERE g.id = p.id AND g.time > erased)) OVER (PARTITION BY twin, if(is_same, 0, id)))`;

const ERASED_TWINS = 'twins SEMI JOIN erasures USING (id)';

/** Returns the names of erased people under which accounts remain, as after a new naming or a restore. */
export const namesOfErased = async (sql: Sql): Promise<readonly string[]> =>
  (await sql.hasRows(ERASED_TWINS))
    ? sql.texts(`SELECT subject FROM subjects SEMI JOIN (FROM ${SPARED} WHERE is_same) USING (id)`)
    : [];

/**
 * Returns the names with records that are near an erased one, or near `of.subject` alone. Only the owner can tell
 * whether those records are the erased person's.
 */
export const namesNearErased = async (
  sql: Sql,
  of?: { readonly subject: string; readonly subjectKey: string },
): Promise<readonly string[]> => {
  if (!(await sql.hasRows(ERASED_TWINS))) return [];
  const isOfName = of ? `origin IN (SELECT id FROM name_keys WHERE key = ${nearKeySql('$subject')})` : 'true';
  return sql.texts(
    `SELECT subject FROM subjects SEMI JOIN (FROM ${SPARED} WHERE ${isOfName}) USING (id)
       SEMI JOIN (FROM twins WHERE has_records) USING (id) ORDER BY subject`,
    of,
  );
};
