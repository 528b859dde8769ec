/**
 * The table `incoming` holds a file's rows as records, while corrections are worked out. Its
 * columns are `number`, `deleted`, `hash` (of the whole key) and those of `storedColumns`. Records
 * are compared only within one subject (S8, B7). Otherwise one person could change who else is
 * counted, and the noise covers only one person.
 */
import { quoteIdentifier } from '@scs/protocol/core';
import type { Mapping } from '@scs/protocol/resources';
import type { ImportNote } from '@scs/ingest';
import { attributesOf, deletedSql, keyPartsOf, stagedRowsSql, wholeKeySql, type StagedFile } from '@scs/ingest/staging';
import { keyHashSql, keyRangeSql, shortHashSql } from '../../store/imports/record-keys.ts';
import type { ImportStep } from './import-request.ts';

export interface RecordStep extends ImportStep {
  readonly domain: string;
  readonly mapping: Partial<Mapping>;
  /** The table has one row for each subject. */
  readonly hasOneRow: boolean;
  readonly isUnordered: boolean | undefined;
  readonly isAppended: boolean | undefined;
}
/** The effect of one stage of an import. */
export interface Changes {
  readonly duplicates?: bigint;
  readonly replaced?: bigint;
  readonly deleted?: bigint;
  readonly notes?: readonly ImportNote[];
}

export const isKeyed = ({ fields }: StagedFile): boolean => fields.some(({ name }) => name === 'key');
/** Compares the quoted columns of two tables, where NULL equals NULL. */
export const equalSql = (a: string, b: string, columns: readonly string[]): string =>
  columns.map((name) => `${a}.${name} IS NOT DISTINCT FROM ${b}.${name}`).join(' AND ');

/** Fits records to lists and ranges as the file's rows were, so that one stored as written still equals its row. */
export const fittedSql = ({ fitted }: StagedFile, records: string): string => {
  const values = Array.from(fitted, ([name, value]) => `${value} AS ${quoteIdentifier(name)}`);
  return values.length === 0 ? records : `(SELECT * REPLACE (${values.join(', ')}) FROM ${records})`;
};

export const KEY_COLUMNS = ['"import/key"', '"import/line"', '"import/range"'];
export const storedColumns = (staged: StagedFile): readonly string[] => [
  'subject',
  'producer',
  '"import/id"',
  ...(isKeyed(staged) ? KEY_COLUMNS : []),
  ...attributesOf(staged),
];

/**
 * Builds `hash` and the `KEY_COLUMNS`. With `mapping.keyWith`, rows share a key as the lines of a
 * receipt do. "import/key" then identifies the receipt, and "import/line" the line.
 */
const keyColumnsSql = (staged: StagedFile): readonly string[] => {
  const hasLines = keyPartsOf(staged).length > 0;
  const key = shortHashSql(hasLines ? keyHashSql('key') : 'hash');
  const line = hasLines ? shortHashSql('hash') : 'NULL::UBIGINT';
  return ['hash', `${key} AS "import/key"`, `${line} AS "import/line"`, `${keyRangeSql('key')} AS "import/range"`];
};

/**
 * Selects the rows of `incoming` for the names that meet the condition `part`. It needs the
 * parameters `$domain` and `$subjectKey`.
 */
export const incomingSql = ({ id, staged, mapping }: RecordStep, part: string): string => {
  const keyed = isKeyed(staged);
  const columns = [
    'number',
    `${deletedSql(mapping)} AS deleted`,
    'p.id AS subject',
    'm.id AS producer',
    `${id}::BIGINT AS "import/id"`,
    ...(keyed ? keyColumnsSql(staged) : []),
    ...attributesOf(staged),
  ];
  const hashColumn = keyed ? `, ${keyHashSql(wholeKeySql(staged))} AS hash` : '';
  const rows = `SELECT * ${hashColumn} FROM ${stagedRowsSql(staged)} WHERE ${part}`;
  return `SELECT ${columns.join(', ')} FROM (${rows}) s
    JOIN (SELECT written, id FROM people WHERE ${part}) p USING (written) JOIN producers m ON m.address = s.producer`;
};
