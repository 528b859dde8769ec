/**
 * Import reports: the rows stored, the rows that did not map and why, and the quality of the
 * remaining records. They count people's records, so only the operator sees them, through the admin
 * socket.
 */
import * as z from 'zod';
import { findingKinds, importAttributesOf, type Finding } from '@scs/ingest';
import { findingOf, type UnmatchedCount } from '@scs/ingest/staging';
import type { Row, Sql } from '../store/database/database.ts';
import { recordsTable } from '../store/database/schema.ts';
import { qualityByImport, type ProducerQuality } from '../store/quality.ts';
import type { VaultStore } from '../store/vault-store.ts';
import type { ImportResult } from './delivery/delivery.ts';
import type { Supersedes } from '../store/imports/lost-imports.ts';
import type { ImportShape } from '../store/imports/shapes.ts';
import { cutTextsIn } from './long-texts.ts';

export interface ImportReport {
  /** The number by which the import is taken back. The oldest imports have none. */
  readonly id: string | null;
  /** An RFC 3339 timestamp. */
  readonly time: string;
  readonly kind: string;
  readonly domain: string;
  readonly file: string;
  /** The name of the manifest's source. It is empty for a command. */
  readonly source: string;
  /** The number of rows in the file. */
  readonly rows: string;
  readonly stored: string;
  /** The number of rows skipped as duplicates. */
  readonly duplicates: string;
  /** The numbers of earlier records that the import replaced and deleted. */
  readonly replaced: string;
  readonly deleted: string;
  /** The time at which the import was taken back, in RFC 3339. */
  readonly takenBack: string | null;
  readonly unmatched: readonly UnmatchedCount[];
  /** Sentences about values that were changed or skipped. */
  readonly notes: readonly string[];
  /** The counts are those of the import. The commonest values are of the records still held. */
  readonly findings: readonly Finding[];
  /** The quality of the records that are still stored (K4), largest producer first. */
  readonly producers: readonly ProducerQuality[];
}
const Unmatched = z.array(
  z.object({
    column: z.string(),
    reason: z.enum(['Missing', 'TypeInvalid', 'OutOfRange', 'TooLong', 'ValueUnknown', 'Erased', 'RevokedBySubject']),
    rows: z.string(),
    firstRow: z.string(),
  }),
);
/** A report keeps no value of a record, because it outlives an erasure (C4). */
const SavedFindings = z.array(
  z.object({ column: z.string(), kind: z.enum(findingKinds), rows: z.number(), says: z.string() }),
);
const MAX_LISTED_REPORTS = 1000;
/** Values are looked up in the records for this many of the latest reports. */
const MAX_QUOTING_REPORTS = 20;
const LATEST_REPORTS = 5;

/** Returns the ID of the current import, which its report gets at the end of the transaction. */
export const nextImportId = (sql: Sql): Promise<bigint> =>
  sql.bigint('SELECT coalesce(max(id), 0) + 1 FROM import_reports');
/** Counts the rows of erased people that a source's imports have left out so far. */
export const erasedRowsOf = async (sql: Sql, domain: string, names: readonly string[]): Promise<number> => {
  const reports = await sql.texts(
    `SELECT unmatched FROM import_reports WHERE domain = $domain AND taken_back IS NULL AND contains(unmatched, '"Erased"')
       AND source IN (SELECT unnest(from_json($names, '["VARCHAR"]')))`,
    { domain, names: JSON.stringify(names) },
  );
  const counts = reports.flatMap((json) => Unmatched.parse(JSON.parse(json)));
  return counts.reduce((sum, { reason, rows }) => (reason === 'Erased' ? sum + Number(rows) : sum), 0);
};
/** The first and the last day that an import replaced, as YYYY-MM-DD. */
export interface Days {
  readonly first: string;
  readonly last: string;
}
interface Imported extends Pick<ImportReport, 'kind' | 'domain' | 'file' | 'source'> {
  readonly id: bigint;
  /** Unix time in milliseconds. */
  readonly time: number;
  /** The number of rows in the file. */
  readonly read: bigint;
  /** The digests of the file and of its mapping. */
  readonly digest: string;
  readonly reading: string | undefined;
  readonly days: Days | undefined;
  readonly shape: ImportShape | undefined;
  readonly supersedes?: Supersedes | undefined;
}
export const recordReport = (sql: Sql, imported: Imported, result: ImportResult): Promise<void> => {
  const { days = { first: null, last: null }, reading = null, supersedes = null, ...rest } = imported;
  const { rows, duplicates, replaced, deleted } = result;
  const unmatched = JSON.stringify(result.unmatched);
  const notes = JSON.stringify(result.notes);
  const findings = JSON.stringify(SavedFindings.parse(result.findings ?? []));
  const shape = JSON.stringify(imported.shape) ?? null;
  return sql.run(
    `INSERT INTO import_reports (id, time, kind, domain, file, source, digest, reading, first_day, last_day, rows, stored, duplicates, replaced, deleted, unmatched, notes, findings, shape, supersedes)
       VALUES ($id::BIGINT, $time::BIGINT, $kind, $domain, $file, $source, $digest, $reading, $first::DATE, $last::DATE,
         $read::BIGINT, $rows::BIGINT, $duplicates::BIGINT, $replaced::BIGINT, $deleted::BIGINT, $unmatched, $notes, $findings, $shape, $supersedes)`,
    { ...rest, ...days, reading, rows, duplicates, replaced, deleted, unmatched, notes, findings, shape, supersedes },
  );
};

/** Returns the latest time at which a table had its first import, in Unix milliseconds, or 0. */
export const timeOfNewestTable = async (sql: Sql): Promise<number> => {
  const firstImports = "SELECT min(time) AS time FROM import_reports WHERE kind = 'records' GROUP BY domain";
  return Number(await sql.bigint(`SELECT coalesce(max(time), 0) FROM (${firstImports})`));
};

/** Returns a report's findings. With `withValues`, it looks up their commonest values. */
const findingsOf = async (
  sql: Sql,
  store: VaultStore,
  report: Row,
  withValues: boolean,
): Promise<readonly Finding[]> => {
  const domain = String(report['domain']);
  const saved = SavedFindings.parse(JSON.parse((report['findings'] as string | null) ?? '[]'));
  if (!withValues || saved.length === 0) return saved.map((finding) => ({ ...finding, commonest: [] }));
  const attributes = importAttributesOf(store.catalogue, domain);
  const limits = attributes.flatMap((attribute) => (attribute.limits ?? []).map((limit) => ({ attribute, limit })));
  const held = `(FROM ${recordsTable(domain)} WHERE "import/id" = ${String(report['id'])})`;
  const findings: Finding[] = [];
  for (const finding of saved) {
    // A finding counts the values that break one limit of one attribute.
    const broken = limits.find(({ limit }) => limit.column === finding.column && limit.kind === finding.kind);
    const isStored = broken && store.storedColumns.get(domain)?.some(({ name }) => name === broken.attribute.name);
    const commonest = isStored ? (await findingOf(sql, held, broken.attribute, broken.limit)).commonest : [];
    findings.push({ ...finding, commonest });
  }
  return findings;
};

/**
 * Converts a row of `import_reports`. A stored row of an earlier release has NULL in the columns that its format lacks.
 */
const reportOf = (row: Row, findings: readonly Finding[], producers: readonly ProducerQuality[]): ImportReport => ({
  id: (row['id'] as bigint | null)?.toString() ?? null,
  time: new Date(Number(row['time'])).toISOString(),
  kind: String(row['kind']),
  domain: String(row['domain']),
  file: String(row['file']),
  source: (row['source'] as string | null) ?? '',
  rows: String(row['rows']),
  stored: String(row['stored']),
  duplicates: String(row['duplicates']),
  replaced: String((row['replaced'] as bigint | null) ?? 0),
  deleted: String((row['deleted'] as bigint | null) ?? 0),
  takenBack: row['taken_back'] === null ? null : new Date(Number(row['taken_back'])).toISOString(),
  unmatched: Unmatched.parse(JSON.parse(String(row['unmatched']))),
  notes: typeof row['notes'] === 'string' ? z.array(z.string()).parse(JSON.parse(row['notes'])) : [],
  findings,
  producers,
});

/** Returns the last few reports and each source's last one with notes, newest first. It reads no record. */
export const latestReports = async (sql: Sql, store: VaultStore): Promise<ImportReport[]> => {
  const rows = await sql.rows(
    `FROM import_reports QUALIFY row_number() OVER (ORDER BY time DESC, id DESC) <= ${LATEST_REPORTS}
       OR id IN (SELECT max(id) FROM import_reports WHERE source <> '' AND notes <> '[]' GROUP BY source)
       ORDER BY time DESC, id DESC`,
  );
  const reports: ImportReport[] = [];
  for (const row of rows) reports.push(reportOf(row, await findingsOf(sql, store, row, false), []));
  return reports;
};

/** Returns the latest reports, oldest first. */
export const importReports = (store: VaultStore): Promise<readonly ImportReport[]> =>
  store.database.read(async (sql) => {
    const rows = await sql.rows(
      `FROM (FROM import_reports ORDER BY time DESC, id DESC LIMIT ${MAX_LISTED_REPORTS}) ORDER BY time, id`,
    );
    const quality = await qualityByImport(sql, store);
    const cutTexts = await cutTextsIn(sql, store);
    const reports: ImportReport[] = [];
    for (const [i, row] of rows.entries()) {
      const isRecent = i >= rows.length - MAX_QUOTING_REPORTS;
      const findings = await findingsOf(sql, store, row, isRecent);
      const producers = quality.get(row['id'] as bigint | null) ?? [];
      const report = reportOf(row, findings, producers);
      const notices = cutTexts.filter(({ imports }) => imports.includes(report.id ?? '0')).map(({ notice }) => notice);
      reports.push(report.kind === 'records' ? { ...report, notes: [...report.notes, ...notices] } : report);
    }
    return reports;
  });
