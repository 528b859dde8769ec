/**
 * Reads a file's identifiers as digests (ADR 0080). The rules exist once, in JavaScript
 * (`packages/ingest/src/identifiers.ts`). SQL hashes the cells that are plainly in their normal
 * form.
 */
import { quoteIdentifier, quoteLiteral } from '@scs/protocol/core';
import {
  formerIdentifier,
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
 * The temporary table of each identifier's distinct cells, with their digests or problems. `former`
 * is release 4's digest if that was another, and empty if that release stored none.
 */
const DIGESTS = 'digests';
const CELLS_PER_PAGE = 50_000;

/** Returns a condition that holds only for cells in their normal form, and their SHA-256 in hex. */
const plainlyNormal = ({ identifier, hashed }: IdentifierReading): readonly [holds: string, hex: string] => {
  if (hashed) return [`strlen(written) = 64 AND ${regexMatchSql('written', '[0-9a-fA-F]+')}`, 'written'];
  if (identifier.kind === 'code')
    return [`NOT contains(written, '+') AND NOT ${needsNormalizingSql('written')}`, 'sha256(written)'];
  if (identifier.kind === 'email') {
    const mayHaveDots = "regexp_matches(written, '(?i)[.+].*@g(oogle)?mail[.]com$')";
    return [
      `${regexMatchSql('written', '[A-Za-z0-9._+-]+@[A-Za-z0-9.-]+')} AND NOT ${mayHaveDots}`,
      'sha256(lower(written))',
    ];
  }
  const digits = identifier.normalization === 'meta' ? 'written[2:]' : 'written';
  return [isPlainPhoneSql('written'), `sha256(${digits})`];
};

/** Adds the cells that SQL passed over, and returns what the invalid ones were expected to be. */
const readDoubtful = async (sql: Sql, name: string, reading: IdentifierReading): Promise<readonly string[]> => {
  const expectations = new Set<string>();
  for (let from = 1, isFull = true; isFull; from += CELLS_PER_PAGE) {
    const page = await sql.texts(
      `SELECT written FROM doubtful WHERE number >= ${from} AND number < ${from + CELLS_PER_PAGE}`,
    );
    const cells = page.map((written) => {
      const tidy = normalizeName(written);
      const outcome = readIdentifier(tidy, reading);
      if (outcome === null || typeof outcome === 'string') {
        const former = reading.hashed ? outcome : formerIdentifier(tidy, reading);
        return [written, outcome, null, former === outcome ? null : (former ?? '')];
      }
      expectations.add(outcome.says);
      return [written, null, outcome.says];
    });
    await sql.run(
      `INSERT INTO ${DIGESTS} SELECT $name, c[1], c[2], c[3], c[4] FROM unnest(from_json($cells, '[["VARCHAR"]]')) t(c)`,
      { name, cells: JSON.stringify(cells) },
    );
    isFull = page.length === CELLS_PER_PAGE;
  }
  return [...expectations];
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
  /** The SQL expression of release 4's digest, if that is another for any cell. */
  readonly former: string | undefined;
}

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
  for (const { field, cell, type } of inputs) {
    const { name } = field;
    const reading = { ...field, identifier: field.identifier! };
    // Hash the cells in normal form in SQL, and the doubtful ones in JavaScript.
    const [isNormal, hex] = plainlyNormal(reading);
    await sql.run(
      `CREATE OR REPLACE TEMP TABLE spelled AS SELECT written, ${isNormal} AS is_normal
         FROM (SELECT DISTINCT ${asText(`(${cell})`, type)} AS written FROM ${source}) WHERE written IS NOT NULL`,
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
    const [written, digest, says, was] = ['written', 'digest', 'says', 'was'].map((part) =>
      quoteIdentifier(`${part}/${name}`),
    );
    const isReread = await sql.hasRows(`${DIGESTS} WHERE field = $name AND former IS NOT NULL`, { name });
    readers.set(name, {
      value: digest!,
      former: isReread ? `if(${was} IS NULL, ${digest}, try_cast(${was} AS UUID))` : undefined,
      checks: [
        ...readField({ ...field, kind: 'string' }, type).checks,
        ...expectations.map((text) => ({
          reason: 'TypeInvalid' as const,
          wrong: `${says} = ${quoteLiteral(text)}`,
          says: text,
        })),
      ],
      join: `LEFT JOIN (SELECT written AS ${written}, digest AS ${digest}, says AS ${says}, former AS ${was} FROM ${DIGESTS} WHERE field = ${quoteLiteral(name)})
        ON ${written} = ${asText(cellOf(name), type)}`,
    });
  }
  return readers;
};

/**
 * Throws ImportError if an identifier in `staged` stands for a crowd. Silently dropping it would
 * let one subject's records decide whether the others match (B7).
 */
export const assertNoSharedIdentifier = async (sql: Sql, fields: readonly ImportField[]): Promise<void> => {
  for (const { name, from } of fields.filter(({ identifier }) => identifier)) {
    const digest = quoteIdentifier(name);
    const [crowd] = await sql.rows(
      `SELECT min(first) AS first FROM (SELECT ${digest} AS digest, min(number) AS first FROM staged WHERE ${digest} IS NOT NULL GROUP BY digest, subject)
         GROUP BY digest HAVING count(*) > ${MAX_SHARING_SUBJECTS} ORDER BY 1 LIMIT 1`,
    );
    if (crowd) throw new RowError('IdentifierShared', sharedIdentifierFault(from, crowd['first'] as bigint));
  }
};
