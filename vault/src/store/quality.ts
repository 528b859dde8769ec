/**
 * Computes where records came from and how good they are (rule K4). A subject sees the figures of
 * each record (`originColumns`), and an import's report shows them by producer (`qualityByImport`).
 * Two measures of quality are computed here:
 * - Completeness: how many of a record's attributes have a value.
 * - Freshness: the days from a record's latest date to its import.
 *
 * All figures are computed on demand, so nothing is stored twice and nothing outlives an erasure.
 * In every SQL fragment, `r` is a record and `i` is its origin from `ORIGINS_JOIN`.
 */
import type { RecordColumn } from '@scs/ingest/staging';
import { quoteIdentifier } from '@scs/protocol/core';
import { type Row, type Sql } from './database/database.ts';
import { IMPORT_ID_COLUMN, recordsTable } from './database/schema.ts';
import type { VaultStore } from './vault-store.ts';

const IMPORT_ID = quoteIdentifier(IMPORT_ID_COLUMN);

/**
 * Joins each record `r` with its origin `i`: an import or a receipt's picture. Records that predate
 * import IDs have none. A receipt's records hold its negated document ID as their import ID.
 */
export const ORIGINS_JOIN = `LEFT JOIN (SELECT id AS ${IMPORT_ID}, time AS "import/time", file AS "import/file" FROM import_reports
  UNION ALL SELECT -id, time, name FROM documents) i
  ON i.${IMPORT_ID} = r.${IMPORT_ID}`;

/** A record is no worse for lacking an identifier, which only joins need. */
const ratedColumns = (columns: readonly RecordColumn[]): readonly RecordColumn[] =>
  columns.filter(({ type }) => type !== 'identifier');
/** Builds the SQL that counts a record's attributes with a value. */
const filledCountSql = (columns: readonly RecordColumn[]): string => {
  const terms = ratedColumns(columns).map(({ name }) => `(r.${quoteIdentifier(name)} IS NOT NULL)::BIGINT`);
  return `(${['0', ...terms].join(' + ')})`;
};
/** Builds the SQL for the days from a record's latest date to its import. */
const daysOldSql = (columns: readonly RecordColumn[]): string => {
  const dates = columns.flatMap(({ name, type }) => {
    if (type === 'timestamp') return `make_timestamp(r.${quoteIdentifier(name)})::DATE`;
    return type === 'date' ? `r.${quoteIdentifier(name)}` : [];
  });
  return dates.length === 0
    ? 'NULL::BIGINT'
    : `date_diff('day', greatest(${dates.join(', ')}), epoch_ms(i."import/time")::DATE)`;
};

/**
 * Returns SQL expressions (text or BIGINT) by the column name that a subject sees. The names cannot
 * collide with attributes, which have no capital letters.
 */
export const originColumns = (columns: readonly RecordColumn[]): Readonly<Record<string, string>> => ({
  importedAt: `strftime(epoch_ms(i."import/time"), '%Y-%m-%dT%H:%M:%S.%gZ') AS "importedAt"`,
  importedFrom: `nullif(i."import/file", '') AS "importedFrom"`,
  attributesFilled: `${filledCountSql(columns)} || '/${ratedColumns(columns).length}' AS "attributesFilled"`,
  daysOld: `${daysOldSql(columns)} AS "daysOld"`,
});

export interface ProducerQuality {
  /** The producer's address. */
  readonly producer: string;
  readonly records: string;
  /** The share of attributes that have a value, from 0 to 10,000. */
  readonly completeness: number;
  /** The average age, or null if no record has a date. */
  readonly daysOld: number | null;
}
/** Each import lists only the producers with the most records. */
const MAX_LISTED = 100;

/**
 * Builds the query of a domain's quality, with one row for each import and producer:
 * 1. It joins each record `r` with its producer `p` and its origin `i`. Only positive import IDs
 *    count, which leaves out receipts.
 * 2. For each group, `days` is the average age, and `completeness` is the filled share of all
 *    values in ten-thousandths. Two records with 3 and 4 of 5 attributes give 7,000.
 * 3. QUALIFY keeps the `MAX_LISTED` producers with the most records in each import.
 */
const producerQualitySql = (domain: string, columns: readonly RecordColumn[]): string =>
  `SELECT r.${IMPORT_ID} AS import, p.address, count(*) AS records, avg(${daysOldSql(columns)})::DOUBLE AS days,
          (sum(${filledCountSql(columns)}) * 10000 // greatest(1, count(*) * ${ratedColumns(columns).length}))::INTEGER AS completeness
         FROM ${recordsTable(domain)} r JOIN producers p ON p.id = r.producer ${ORIGINS_JOIN} WHERE r.${IMPORT_ID} > 0 GROUP BY 1, 2
         QUALIFY row_number() OVER (PARTITION BY import ORDER BY records DESC, address) <= ${MAX_LISTED} ORDER BY records DESC, address`;

const qualityOfRow = ({ address, records, completeness, days }: Row): ProducerQuality => ({
  producer: String(address),
  records: String(records),
  completeness: Number(completeness),
  daysOld: days === null ? null : Math.round(days as number),
});

/**
 * Returns the quality of the imported records, by import ID. No key is null. The type allows null
 * so that a caller can look up an old report, which has no ID.
 */
export const qualityByImport = async (
  sql: Sql,
  store: VaultStore,
): Promise<ReadonlyMap<bigint | null, readonly ProducerQuality[]>> => {
  const byImport = new Map<bigint | null, ProducerQuality[]>();
  for (const [domain, columns] of store.storedColumns) {
    const rows = await sql.rows(producerQualitySql(domain, columns));
    for (const row of rows) {
      const importId = row['import'] as bigint;
      const producers = byImport.get(importId) ?? [];
      producers.push(qualityOfRow(row));
      byImport.set(importId, producers);
    }
  }
  return byImport;
};
