/**
 * Hashes a file's identifiers, such as e-mail addresses, into the digests by which joins match people
 * (docs/design/joins.md, "Identifiers and consent"). SQL hashes the cells that are plainly in their normal form. All
 * other cells, called doubtful, go through JavaScript, because only `../identifiers.ts` has the rules.
 */
import { quoteIdentifier, quoteLiteral } from '@scs/protocol/core';
import {
  formerIdentifiers,
  MAX_SHARING_SUBJECTS,
  placeholderDigests,
  readIdentifier,
  sharedIdentifierFault,
  type IdentifierReading,
} from '../identifiers.ts';
import { normalizeName } from '../spelling.ts';
import { RowError } from '../import-error.ts';
import type { ImportField } from '../fields.ts';
import type { Sql } from './database/sql.ts';
import { isPlainPhoneSql, needsNormalizingSql } from './name-sql.ts';
import { asText, cellOf, readField, regexMatchSql, type FieldReader } from './columns.ts';

/**
 * The temporary table of each identifier's distinct cells. `written` is the cell, and `says` tells what was expected if
 * the cell is invalid. `former` has the digests of `formerIdentifiers`, with a comma between them.
 */
const DIGESTS = 'digests';
const CELLS_PER_PAGE = 50_000;

/** SQL over the column `written`. */
interface FastPath {
  /** Holds only for cells in their normal form. */
  readonly isNormal: string;
  /** The SHA-256 of such a cell. */
  readonly hex: string;
}

const fastPathOf = ({ identifier, hashed }: IdentifierReading): FastPath => {
  if (identifier.kind === 'hash' && !hashed) {
    const isUuid = `${regexMatchSql('written', '[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}')} AND written[:8] <> '00000000'`;
    return {
      isNormal: `${regexMatchSql('written', '[0-9a-fA-F]{64}')} OR (${isUuid})`,
      hex: 'if(strlen(written) = 64, written, sha256(lower(written)))',
    };
  }
  if (hashed)
    return { isNormal: `strlen(written) = 64 AND ${regexMatchSql('written', '[0-9a-fA-F]+')}`, hex: 'written' };
  if (identifier.kind === 'code')
    return { isNormal: `NOT contains(written, '+') AND NOT ${needsNormalizingSql('written')}`, hex: 'sha256(written)' };
  if (identifier.kind === 'email') {
    const isPlainAddress = regexMatchSql('written', '[A-Za-z0-9._+-]+@[A-Za-z0-9.-]+');
    const isGmailWithDotOrPlus = "regexp_matches(written, '(?i)[.+].*@g(oogle)?mail[.]com$')";
    return { isNormal: `${isPlainAddress} AND NOT ${isGmailWithDotOrPlus}`, hex: 'sha256(lower(written))' };
  }
  const digits = identifier.normalization === 'meta' ? 'written[2:]' : 'written';
  return { isNormal: isPlainPhoneSql('written'), hex: `sha256(${digits})` };
};

/** A row of `digests`, as it is sent in JSON. */
type DigestRow = [written: string, digest: string | null, says: string | null, former?: string | null];

/** Adds the cells that SQL passed over, and returns what the invalid ones were expected to be. */
const readDoubtful = async (sql: Sql, name: string, reading: IdentifierReading): Promise<readonly string[]> => {
  const expectations = new Set<string>();
  for (let from = 1; ; from += CELLS_PER_PAGE) {
    const page = await sql.texts(
      `SELECT written FROM doubtful WHERE number >= ${from} AND number < ${from + CELLS_PER_PAGE}`,
    );
    const cells = page.map((written): DigestRow => {
      const tidy = normalizeName(written);
      const outcome = readIdentifier(tidy, reading);
      if (outcome === null || typeof outcome === 'string') {
        return [written, outcome, null, formerIdentifiers(tidy, reading, outcome)?.join() ?? null];
      }
      expectations.add(outcome.says);
      return [written, null, outcome.says];
    });
    await sql.run(
      `INSERT INTO ${DIGESTS} SELECT $name, c[1], c[2], c[3], c[4] FROM unnest(from_json($cells, '[["VARCHAR"]]')) t(c)`,
      { name, cells: JSON.stringify(cells) },
    );
    if (page.length < CELLS_PER_PAGE) return [...expectations];
  }
};

export interface IdentifierInput {
  readonly field: ImportField;
  /** The SQL expression of the tidy cell, and its type. */
  readonly cell: string;
  readonly type: string;
}
export interface DigestReader extends FieldReader {
  /** Brings the digests beside the cells. */
  readonly join: string;
  /** The SQL expression of the list of `formerIdentifiers`. Undefined if they differ for no cell. */
  readonly former: string | undefined;
}

/**
 * Hashes a field's cells: those in normal form in SQL, and the doubtful ones in JavaScript. Returns
 * what the invalid ones were expected to be.
 */
const insertDigests = async (
  sql: Sql,
  source: string,
  { field, cell, type }: IdentifierInput,
): Promise<readonly string[]> => {
  const { name } = field;
  const reading = { ...field, identifier: field.identifier! };
  const { isNormal, hex } = fastPathOf(reading);
  const text = asText(`(${cell})`, type);
  await sql.run(
    `CREATE OR REPLACE TEMP TABLE spelled AS SELECT written, ${isNormal} AS is_normal
         FROM (SELECT DISTINCT ${text} AS written FROM ${source}) WHERE written IS NOT NULL`,
  );
  await sql.run(
    `INSERT INTO ${DIGESTS} SELECT $name, written, digest, NULL, NULL FROM (SELECT written, left(${hex}, 32)::UUID AS digest FROM spelled WHERE is_normal)
         WHERE digest NOT IN (SELECT unnest(string_split($placeholders, ','))::UUID)`,
    { name, placeholders: [...placeholderDigests()].join() },
  );
  await sql.run(
    'CREATE OR REPLACE TEMP TABLE doubtful AS SELECT row_number() OVER () AS number, written FROM spelled WHERE NOT is_normal',
  );
  const expectations = await readDoubtful(sql, name, reading);
  await sql.run('DROP TABLE spelled; DROP TABLE doubtful');
  return expectations;
};

const digestReader = (
  { field, type }: IdentifierInput,
  expectations: readonly string[],
  hasFormer: boolean,
): DigestReader => {
  const { name } = field;
  const written = quoteIdentifier(`written/${name}`);
  const digest = quoteIdentifier(`digest/${name}`);
  const says = quoteIdentifier(`says/${name}`);
  const former = quoteIdentifier(`was/${name}`);
  return {
    value: digest,
    former: hasFormer
      ? `if(${former} IS NULL, [${digest}, ${digest}], try_cast(string_split(${former}, ',') AS UUID[]))`
      : undefined,
    checks: [
      ...readField({ ...field, kind: 'string' }, type).checks,
      ...expectations.map((text) => ({
        reason: 'TypeInvalid' as const,
        wrong: `${says} = ${quoteLiteral(text)}`,
        says: text,
      })),
    ],
    join: `LEFT JOIN (SELECT written AS ${written}, digest AS ${digest}, says AS ${says}, former AS ${former} FROM ${DIGESTS} WHERE field = ${quoteLiteral(name)})
        ON ${written} = ${asText(cellOf(name), type)}`,
  };
};

/** Fills `digests` from the rows of `source`, and returns a reader for each field, by its name. */
export const digestReaders = async (
  sql: Sql,
  source: string,
  inputs: readonly IdentifierInput[],
): Promise<ReadonlyMap<string, DigestReader>> => {
  const readers = new Map<string, DigestReader>();
  if (inputs.length === 0) return readers;
  await sql.run(
    `CREATE OR REPLACE TEMP TABLE ${DIGESTS} (field VARCHAR, written VARCHAR, digest UUID, says VARCHAR, former VARCHAR)`,
  );
  for (const input of inputs) {
    const { name } = input.field;
    const expectations = await insertDigests(sql, source, input);
    const hasFormer = await sql.hasRows(`${DIGESTS} WHERE field = $name AND former IS NOT NULL`, { name });
    readers.set(name, digestReader(input, expectations, hasFormer));
  }
  return readers;
};

/**
 * Throws ImportError if too many people in `staged`, the file's valid rows, share an identifier.
 * Silently dropping it would let one subject's records decide whether the others match (B7).
 */
export const assertNoSharedIdentifier = async (sql: Sql, fields: readonly ImportField[]): Promise<void> => {
  for (const { name, from } of fields.filter(({ identifier }) => identifier)) {
    const digest = quoteIdentifier(name);
    // The inner query has one row per digest and person, so the outer one counts people. `first` is
    // the number of the first row with the digest.
    const [crowd] = await sql.rows(
      `SELECT min(first) AS first FROM (SELECT ${digest} AS digest, min(number) AS first FROM staged WHERE ${digest} IS NOT NULL GROUP BY digest, subject)
         GROUP BY digest HAVING count(*) > ${MAX_SHARING_SUBJECTS} ORDER BY 1 LIMIT 1`,
    );
    if (crowd) throw new RowError('IdentifierShared', sharedIdentifierFault(from, crowd['first'] as bigint));
  }
};
