/**
 * Says for each table what an erasure, a person's export and a restore do with it (rules C4, B8).
 * The names come from the migrations' SQL, so a new table does not compile until it is listed here.
 */
import { IS_SELECTED_SQL } from '../audiences.ts';
import type { TableName } from '../database/migrations.ts';
import { domainTable, type DomainTable } from '../database/schema.ts';
import { detachEarnings } from '../dividends/payout-accounts.ts';
import { discardFiles } from '../personal-files.ts';
import type { TableDeclaration } from './declaration.ts';
import { NEVER } from '../subjects/consent-ends.ts';

const impersonal = (restore: TableDeclaration['restore']): TableDeclaration => ({
  erasure: 'impersonal',
  export: 'impersonal',
  restore,
});
const BY_ID = { deletesBy: 'id' };
const BY_SUBJECT = { deletesBy: 'subject' };
const OWN = 'id = $id::BIGINT';
export const HASHES = { omitted: "hashes mean nothing without the Vault's key" };
export const BOOKKEEPING = { omitted: 'it only locates or orders data that the export has' };

export const TABLES: Readonly<Record<TableName, TableDeclaration>> = {
  // Names
  accounts: { erasure: { keeps: 'name hashes' }, export: HASHES, restore: 'journal' },
  nameless: { erasure: { keeps: 'name hashes' }, export: HASHES, restore: 'journal' },
  awaited_erasures: { erasure: { keeps: 'name hashes' }, export: HASHES, restore: 'journal' },
  aliases: { erasure: BY_ID, export: HASHES, restore: 'journal' },
  name_keys: { erasure: { keeps: 'name hashes' }, export: HASHES, restore: 'journal' },
  twins: { erasure: { keeps: 'name hashes' }, export: BOOKKEEPING, restore: 'journal' },
  subjects: { erasure: BY_ID, export: 'subject', restore: 'attachments' },
  spellings: { erasure: BY_ID, export: { select: 'subject AS written, name', where: OWN }, restore: 'attachments' },
  subject_keys: { erasure: BY_ID, export: 'keys', restore: 'attachments' },
  access: { erasure: { keeps: 'accesses' }, export: 'accesses', restore: 'backup' },
  erasures: {
    erasure: { keeps: 'erasure' },
    export: { select: "strftime(epoch_ms(time), '%Y-%m-%dT%H:%M:%S.%gZ') AS time", where: OWN },
    restore: 'journal',
  },
  returns: { erasure: BY_ID, export: BOOKKEEPING, restore: 'journal' },

  // Consents
  consents: { erasure: BY_ID, export: 'history', restore: 'journal' },
  grounds: { erasure: BY_ID, export: 'history', restore: 'journal' },
  notices: { erasure: BY_ID, export: 'history', restore: 'journal' },
  bases: impersonal('journal'),
  copied_bases: impersonal('journal'),
  covered: { erasure: BY_ID, export: 'history', restore: 'journal' },
  own_revocations: { erasure: { keeps: 'decisions' }, export: { select: 'usage', where: OWN }, restore: 'journal' },
  own_grants: { erasure: BY_ID, export: 'history', restore: 'journal' },
  consent_ends: {
    erasure: BY_ID,
    export: {
      select: "usage, strftime(epoch_ms(ends), '%Y-%m-%dT%H:%M:%S.%gZ') AS ends",
      where: `${OWN} AND ends < ${NEVER}`,
    },
    restore: 'journal',
  },
  undated_revocations: { erasure: BY_ID, export: BOOKKEEPING, restore: 'backup' },
  files_to_reread: impersonal('backup'),
  refused_deliveries: impersonal('journal'),
  refused_rows: { erasure: { keeps: 'refused rows' }, export: HASHES, restore: 'backup' },

  // Imports
  imports: impersonal('backup'),
  import_reports: impersonal('backup'),
  local_attributes: impersonal('backup'),
  lost_imports: impersonal('journal'),
  seen_files: impersonal('journal'),
  taken_back: impersonal('journal'),
  source_objects: impersonal('emptied'),
  versions: impersonal('backup'),
  record_removals: { erasure: { keeps: 'erasure' }, export: BOOKKEEPING, restore: 'backup' },
  key_owners: { erasure: { keeps: 'linked keys' }, export: HASHES, restore: 'backup' },

  // Documents and receipts
  documents: {
    erasure: { ...BY_SUBJECT, before: (sql, id) => discardFiles(sql, 'document', `documents WHERE subject = ${id}`) },
    export: 'documents',
    restore: 'attachments',
  },
  attachments: {
    erasure: {
      deletesBy: 'account',
      before: (sql, id) => discardFiles(sql, 'attachment', `attachments WHERE account = ${id}`),
    },
    export: BOOKKEEPING,
    restore: 'journal',
  },
  receipts: { erasure: BY_SUBJECT, export: 'receipts', restore: 'attachments' },
  parse_tasks: { erasure: BY_SUBJECT, export: 'receipts', restore: 'attachments' },
  erased_uploads: {
    erasure: { keeps: 'file traces' },
    export: {
      select: "strftime(epoch_ms(time), '%Y-%m-%dT%H:%M:%S.%gZ') AS time, rewarded",
      where: 'subject = $id::BIGINT',
    },
    restore: 'journal',
  },
  receipt_files: { erasure: { keeps: 'file traces' }, export: HASHES, restore: 'backup' },
  discarded_files: impersonal('backup'),

  // Budgets
  cohort_changes: { erasure: { keeps: 'spent budget' }, export: 'uses', restore: 'journal' },
  dropped_subjects: { erasure: { keeps: 'spent budget' }, export: 'uses', restore: 'journal' },
  folded: { erasure: { keeps: 'spent budget' }, export: 'spendings', restore: 'backup' },
  cohort_steps: impersonal('journal'),
  reservations: impersonal('journal'),
  folded_reservations: impersonal('backup'),
  former_reservations: impersonal('journal'),
  replenishments: impersonal('journal'),
  quota_uses: impersonal('journal'),

  // Tasks
  snapshots: impersonal('backup'),
  segments: impersonal('backup'),
  outputs: impersonal('journal'),
  task_events: impersonal('journal'),
  uses: impersonal('journal'),
  audiences: impersonal('journal'),
  offers: impersonal('journal'),
  feature_sets: impersonal('journal'),
  audience_members: {
    erasure: BY_ID,
    export: { select: 'task', where: `${OWN} AND ${IS_SELECTED_SQL}` },
    restore: 'journal',
  },
  feature_values: { erasure: BY_ID, export: 'features', restore: 'backup' },
  kept_parts: {
    erasure: { keeps: 'selections' },
    export: { omitted: 'the masters have not released it yet' },
    restore: 'backup',
  },

  // Money
  payout_accounts: { erasure: BY_SUBJECT, export: 'earnings', restore: 'attachments' },
  deferred_earnings: { erasure: BY_SUBJECT, export: 'earnings', restore: 'journal' },
  held_payouts: { erasure: { keeps: 'payouts' }, export: 'earnings', restore: 'journal' },
  accruals: { erasure: { ...BY_SUBJECT, before: detachEarnings }, export: 'earnings', restore: 'journal' },
  lapsed_earnings: { erasure: BY_SUBJECT, export: 'earnings', restore: 'journal' },
  producers: { erasure: { keeps: 'payouts' }, export: 'domains', restore: 'attachments' },
  dividend_leaves: { erasure: { keeps: 'payouts' }, export: 'earnings', restore: 'journal' },
  dividend_pages: { erasure: { keeps: 'payouts' }, export: BOOKKEEPING, restore: 'backup' },
  dividend_roots: impersonal('journal'),
  dividend_tasks: impersonal('backup'),
  accrued_epochs: impersonal('journal'),

  // The store itself. `journaling/entry-kinds.ts` declares the entries in the last two.
  meta: impersonal('backup'),
  migrations: impersonal('backup'),
  journal: impersonal('journal'),
  import_entries: impersonal('backup'),
};

/** Each domain has these tables. */
export const DOMAIN_TABLES: Readonly<Record<DomainTable, TableDeclaration>> = {
  records: { erasure: BY_SUBJECT, export: 'domains', restore: 'backup' },
  removed: {
    erasure: BY_SUBJECT,
    export: { omitted: 'the owner has replaced or deleted these records, and nothing reads them' },
    restore: 'backup',
  },
  keys: { erasure: BY_SUBJECT, export: HASHES, restore: 'backup' },
};

export type DeclaredTable = readonly [sqlName: string, declaration: TableDeclaration];

export const tablesOfDomains = (domains: readonly string[]): DeclaredTable[] =>
  Object.entries(DOMAIN_TABLES).flatMap(([kind, declaration]) =>
    domains.map((domain): DeclaredTable => [domainTable(kind as DomainTable, domain), declaration]),
  );
export const declaredTables = (domains: readonly string[]): DeclaredTable[] => [
  ...Object.entries(TABLES),
  ...tablesOfDomains(domains),
];
