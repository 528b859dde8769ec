/**
 * Exports all data about a subject, whatever its size (rule C4). One consistent read is copied to
 * temporary tables, then paged out at the consumer's pace.
 */
import type { TemporaryCopy, Row, Sql } from '../database/database.ts';
import { SELF } from '../dividends/payout-accounts.ts';
import { documentsOf, type StoredDocument } from './documents.ts';
import { featuresOf, type SubjectFeatures } from '../snapshots/features.ts';
import { keysOf, type SubjectKey } from './subject-keys.ts';
import {
  accessOf,
  subjectViewColumns,
  grantedOf,
  HISTORY,
  recordOf,
  subjectRecordsSql,
  consentHistoryEntryOf,
  spendingsOf,
  useOf,
  OWN_LOG,
  type DomainRecords,
  type SubjectConsents,
  type SubjectRecord,
  type SubjectUses,
} from './subject-view.ts';
import { subjectId } from './subjects.ts';
import type { VaultStore } from '../vault-store.ts';
import { CopiedRows } from '../attachments/copied-rows.ts';
import type { ExportPart } from '../personal-data/declaration.ts';
import { declaredTables } from '../personal-data/tables.ts';
import { FIELDS_JSON } from '../receipts/purchases.ts';

export type Pages<T> = AsyncIterable<readonly T[]>;
/** The caller adds the name and the earnings. */
type StoredParts = Readonly<Record<Exclude<ExportPart, 'subject' | 'earnings'>, unknown>>;
export interface SubjectExport extends StoredParts, Pick<SubjectConsents, 'consents'> {
  readonly spendings: SubjectUses['spendings'];
  readonly history: Pages<SubjectConsents['history'][number]>;
  readonly uses: Pages<SubjectUses['uses'][number]>;
  readonly accesses: Pages<SubjectUses['accesses'][number]>;
  readonly keys: readonly SubjectKey[];
  /** Lists the documents without their content, which is downloaded separately. */
  readonly documents: readonly StoredDocument[];
  readonly features: readonly SubjectFeatures[];
  readonly receipts: Pages<unknown>;
  readonly domains: readonly (Omit<DomainRecords, 'records'> & { readonly records: Pages<SubjectRecord> })[];
  /** The rows that no part above shows, by their table. */
  readonly other: Readonly<Record<string, CopiedRows>>;
  /** Discards the temporary tables. */
  close(): Promise<void>;
}
const PAGE_ROWS = 2_000;
/** An ID that matches no account. */
const NO_ACCOUNT = -1n;

const RECEIPTS = `SELECT d.time, json_object('document', d.document, 'state', r.state, 'fields', ${FIELDS_JSON}, 'reading', r.reading::JSON,
    'account', if(t.by_person, nullif(t.account, '${SELF}'), NULL), 'earned', if(t.by_person, t.earned::VARCHAR, NULL))::VARCHAR AS receipt
  FROM receipts r JOIN documents d USING (id, subject) JOIN parse_tasks t USING (id, subject) WHERE r.subject = $id::BIGINT`;

const pagesOf = async function* <T>(
  rows: TemporaryCopy<unknown>['rows'],
  table: string,
  read: (row: Row) => T,
): AsyncGenerator<readonly T[], void> {
  for (let from = 0; ; from += PAGE_ROWS) {
    const page = await rows(`FROM ${table} LIMIT ${PAGE_ROWS} OFFSET ${from}`);
    if (page.length > 0) yield page.map(read);
    if (page.length < PAGE_ROWS) return;
  }
};

const otherRowsOf = async (sql: Sql, id: bigint, domains: readonly string[]): Promise<SubjectExport['other']> => {
  const other: Record<string, CopiedRows> = {};
  for (const [table, { export: listed }] of declaredTables(domains)) {
    if (typeof listed === 'string' || 'omitted' in listed) continue;
    const own = `SELECT ${listed.select} FROM ${table} WHERE ${listed.where}`;
    const rows = await sql.rows(`SELECT COLUMNS(*)::VARCHAR FROM (${own}) ORDER BY ALL`, { id });
    if (rows.length > 0) other[table] = CopiedRows.parse(rows);
  }
  return other;
};

/** Exports the given domains. The caller must close the result. Throws StoreError. */
export const openSubjectExport = async (
  store: VaultStore,
  subject: string,
  domains: readonly string[],
): Promise<SubjectExport> => {
  const { rows, taken, close } = await store.database.copyToTemporaryTables(async (sql) => {
    const id = (await subjectId(sql, subject)) ?? NO_ACCOUNT;
    const keep = (table: string, select: string, order: string): Promise<void> =>
      sql.run(`CREATE TEMP TABLE ${table} AS ${select} ORDER BY ${order}`, { id });
    await keep('history', HISTORY, 'time');
    await keep('uses', OWN_LOG.uses, 'number');
    await keep('accesses', OWN_LOG.accesses, 'time');
    await keep('readings', RECEIPTS, 'ALL');
    const totals: bigint[] = [];
    for (const [i, domain] of domains.entries()) {
      await keep(`held_${i}`, subjectRecordsSql(store, domain), 'ALL');
      totals.push(await sql.countRows(`held_${i}`));
    }
    return {
      totals,
      consents: await grantedOf(sql, id),
      spendings: await spendingsOf(sql, id),
      keys: await keysOf(sql, id),
      features: await featuresOf(sql, id),
      documents: await documentsOf(sql, id),
      other: await otherRowsOf(sql, id, domains),
    };
  }, 'export');
  const { totals, ...unpaged } = taken;
  return {
    ...unpaged,
    history: pagesOf(rows, 'history', consentHistoryEntryOf),
    uses: pagesOf(rows, 'uses', useOf),
    accesses: pagesOf(rows, 'accesses', accessOf),
    receipts: pagesOf(rows, 'readings', (row): unknown => JSON.parse(String(row['receipt']))),
    domains: domains.map((domain, i) => ({
      domain,
      total: totals[i]!,
      columns: subjectViewColumns(store, domain),
      records: pagesOf(rows, `held_${i}`, recordOf),
    })),
    close,
  };
};
