/**
 * Several spellings of one person's name identify one subject (rules B5, C4). New names are stored in their normal
 * form. A name that was stored in another form keeps its account, and the table `spellings` leads there from its normal
 * form (docs/design/imports.md, "Names of subjects").
 *
 * A naming says whether a Vault's names are e-mail addresses, phone numbers, digests or codes, such
 * as customer numbers. A name appears here in four forms: `written` as it was given, `tidy` without
 * padding, `name` in the naming's normal form, and `former` as release 4 normalized it.
 */
import * as z from 'zod';
import { SubjectNaming } from '@scs/protocol/resources';
import { CODES, formerSubject, NAMING_RULES, normalizeName, normalizeSubject } from '@scs/ingest';
import { isPlainPhoneSql, needsNormalizingSql } from '@scs/ingest/staging';
import type { Row, Sql } from '../database/database.ts';
import { nearFormSql } from './name-forms.ts';

/**
 * Builds the SQL for 32 bits of a hash that a name shares with its near spellings. A search for one
 * subject compares these numbers first, which is many times quicker than reading all names.
 */
export const nameCodeSql = (name: string): string => `(md5_number_lower(${nearFormSql(name)}) >> 32)::UINTEGER`;

/** The erasure of a code without records is also kept under this text, so that it reaches every letter case. */
export const ANY_CASE = 'in any case: ';

export const NAMING_KEY = 'subjects/naming';
const SavedNaming = SubjectNaming.extend({
  /** Release 4 saved neither of these. */
  rules: z.string().optional(),
  /**
   * The accounts up to this ID may have the name that release 4 gave them (docs/design/imports.md, "Phone numbers").
   */
  formerAccounts: z.int().optional(),
  /** The manifest says `kind: code`. A Vault without a kind also stores its names as codes. */
  declaresCodes: z.literal(true).optional(),
});
type SavedNaming = z.infer<typeof SavedNaming>;
export const saveNaming = (sql: Sql, naming: SavedNaming): Promise<void> =>
  sql.run('INSERT OR REPLACE INTO meta VALUES ($key, encode($naming))', {
    key: NAMING_KEY,
    naming: JSON.stringify({ ...naming, rules: NAMING_RULES }),
  });
/** Returns the naming that `spellings` was built for, or undefined if it was never built. */
export const savedNaming = async (sql: Sql): Promise<SavedNaming | undefined> => {
  const [row] = await sql.rows('SELECT decode(value) AS naming FROM meta WHERE key = $key', { key: NAMING_KEY });
  return row && SavedNaming.parse(JSON.parse(String(row['naming'])));
};
/** Holds if the owner has declared that names are codes. Two spellings of an address may then be two people. */
export const DECLARES_CODES = `EXISTS (FROM meta WHERE key = '${NAMING_KEY}' AND contains(decode(value), '"declaresCodes":true'))`;
export const declaresCodes = async (sql: Sql): Promise<boolean> => (await savedNaming(sql))?.declaresCodes === true;
/** Returns the naming as the manifest has it. */
export const namingOf = async (sql: Sql): Promise<SubjectNaming> =>
  SubjectNaming.parse((await savedNaming(sql)) ?? CODES);
/**
 * An impossible phone number has the form that release 4 gave it. Any other name that is not of the
 * Vault's kind, such as an account address, is treated as a code.
 */
export const normalFormOf = (name: string, naming: SubjectNaming): string =>
  normalizeSubject(name, naming) ?? formerSubject(name, naming) ?? normalizeName(name);

/** Conditions that hold only for names in their normal form. They may miss some of those. */
const SURELY_NORMAL: Readonly<Record<SubjectNaming['kind'], () => string>> = {
  email: () =>
    `regexp_full_match(written, '[a-z0-9._+-]+@[a-z0-9.-]+') AND NOT (suffix(written, '@gmail.com') AND regexp_matches(written, '[.+].*@'))`,
  phone: () => isPlainPhoneSql('written'),
  digest: () => `strlen(written) IN (32, 40, 64) AND regexp_full_match(written, '[0-9a-f]+')`,
  code: () => `NOT ${needsNormalizingSql('written')}`,
};

type RespelledRow = readonly [written: string, tidy: string, name: string | null, former: string | null];
const respelledRows = (
  names: readonly string[],
  naming: SubjectNaming,
  read: typeof normalizeSubject,
): RespelledRow[] => {
  const rows: RespelledRow[] = [];
  for (const written of names) {
    const name = read(written, naming) ?? null;
    const former = formerSubject(written, naming) ?? null;
    if (name !== written) rows.push([written, normalizeName(written), name, former === name ? null : former]);
  }
  return rows;
};

const NAMES_PER_PAGE = 50_000;
/**
 * Creates the temporary table `respelled` (written, tidy, name, former) of the names in `source`
 * (column `written`) that are not in their normal form, and returns whether it has any. `name` is
 * NULL for a name of another kind, and `former` is release 4's form if that is another. The rules
 * exist once, in JavaScript, and SQL only spares them the names that are plainly normal.
 */
export const respell = async (
  sql: Sql,
  source: string,
  naming: SubjectNaming,
  read = normalizeSubject,
): Promise<boolean> => {
  await sql.run('CREATE OR REPLACE TEMP TABLE respelled (written VARCHAR, tidy VARCHAR, name VARCHAR, former VARCHAR)');
  await sql.run(
    `CREATE OR REPLACE TEMP TABLE doubtful AS SELECT row_number() OVER () AS number, written FROM ${source} WHERE NOT (${SURELY_NORMAL[naming.kind]()})`,
  );
  let isAnyRespelled = false;
  for (let from = 1; ; from += NAMES_PER_PAGE) {
    const page = await sql.texts(
      `SELECT written FROM doubtful WHERE number >= ${from} AND number < ${from + NAMES_PER_PAGE}`,
    );
    const rows = respelledRows(page, naming, read);
    if (rows.length > 0) {
      await sql.run(
        `INSERT INTO respelled SELECT n[1], n[2], n[3], n[4] FROM unnest(from_json($names, '[["VARCHAR"]]')) t(n)`,
        { names: JSON.stringify(rows) },
      );
      isAnyRespelled = true;
    }
    if (page.length < NAMES_PER_PAGE) break;
  }
  await sql.run('DROP TABLE doubtful');
  return isAnyRespelled;
};

export interface NamedAccount {
  readonly id: bigint;
  readonly subject: string;
  /** An idle account has no records, and its name leads to one that has (see `naming.ts`). */
  readonly idle: boolean;
}
export interface Namesakes {
  /** The accounts under any spelling of the name, in the order that `identify` prefers. */
  readonly own: readonly NamedAccount[];
  /** In a Vault of codes: the other accounts whose name differs in letter case alone. */
  readonly caseTwins: readonly NamedAccount[];
}

/** Takes the first row of each account. The rows must be sorted by ID. */
const distinctAccounts = (matches: readonly Row[]): readonly NamedAccount[] =>
  matches
    .filter(({ id }, i) => id !== matches[i - 1]?.['id'])
    .map((row) => ({ id: row['id'] as bigint, subject: String(row['subject']), idle: row['idle'] === true }));

/** Ranks the `preferred` spellings in their order, then any other, and an idle account last. */
const rankOf = ({ subject, idle }: NamedAccount, preferred: readonly string[]): number => {
  if (idle) return preferred.length + 1;
  const index = preferred.indexOf(subject);
  return index < 0 ? preferred.length : index;
};

/** Finds all accounts that a name may mean, in one pass over the subjects. */
export const namesakesOf = async (sql: Sql, written: string): Promise<Namesakes> => {
  const naming = (await savedNaming(sql)) ?? { ...CODES, formerAccounts: 0 };
  const tidy = normalizeName(written);
  const name = normalFormOf(written, naming);
  const former = (naming.formerAccounts ? formerSubject(written, naming) : undefined) ?? name;
  // The query has three sources, numbered by `place`: accounts stored in another spelling (0), in
  // the normal form (1), and in release 4's form (2). An account's row of the lowest place counts.
  const underFormerName = `UNION ALL SELECT id, subject, $name, false, 2 FROM subjects
    WHERE name_code = ${nameCodeSql('$former')} AND subject = $former AND id <= ${naming.formerAccounts}`;
  const rows = await sql.rows(
    `SELECT id, subject, name, idle FROM (
       SELECT id, subject, name, idle, 0 AS place FROM spellings
       UNION ALL SELECT id, subject, subject, false, 1 FROM subjects WHERE name_code = ${nameCodeSql('$name')}
       ${former === name ? '' : underFormerName})
     WHERE lower(name) = lower($name) ORDER BY id, place`,
    { name, former },
  );
  const preferred = [written, tidy, former, name];
  const exactMatches = distinctAccounts(rows.filter((row) => row['name'] === name));
  const own = exactMatches.toSorted((a, b) => rankOf(a, preferred) - rankOf(b, preferred));
  const others = naming.kind === 'code' ? rows.filter((row) => !own.some(({ id }) => id === row['id'])) : [];
  return { own, caseTwins: distinctAccounts(others) };
};
