/**
 * The Vault's tables. Migrations are append-only. Each runs once, in the same transaction that
 * records it.
 */
import { attributeTypes, Catalogue, localColumn, recordAttributesOf, type OwnAttribute } from '@scs/protocol/catalogue';
import { decodeCanonical, encodeCanonical, quoteIdentifier } from '@scs/protocol/core';
import { SQL_TYPES, sqlType, type RecordColumn } from '@scs/ingest/staging';
import { COHORTS_MIGRATION } from '../budget/ledger-schema.ts';
import { EARNINGS_MIGRATION } from '../dividends/earnings-schema.ts';
import { LOST_IMPORTS_MIGRATION } from '../imports/lost-imports-schema.ts';
import { SEGMENTS_MIGRATION } from '../snapshots/segment-rows.ts';
import { nameCodeSql } from '../subjects/spellings.ts';
import { type Database, type Row, type Sql } from './database.ts';

/**
 * The tables, by purpose:
 * - accounts: a subject's permanent ID and keyed hash. The row outlives an erasure, so erasing and
 *   uploading again resets no budget (C4).
 * - subjects: the identity behind an account. Erasure deletes the row.
 * - spellings: the subjects whose stored name is not their name's normal form, or leads elsewhere.
 * - nameless: the hashes that lead to an account without a name, after an erasure or a restore.
 * - aliases: the hashes by which other spellings find an account after a restore.
 * - awaited_erasures: the erasures that came while a restore had left accounts without names.
 * - consents: the consent history, which is never overwritten. `usage` may also be `matching`.
 * - notices: the text that a subject saw before a grant of their own.
 * - grounds: the ground that the owner stated for a grant to a whole file, and when.
 * - ledger: micro-rho per account and usage (B5). This view adds the reservations' charges to
 *   `folded`, in which earlier releases summed the reservations in `folded_reservations`.
 * - reservations: one per task (B2). `attempt` counts its lists of subjects (C2), `first_*` was
 *   reported to the masters, and `ended` means that the snapshot and output can be deleted.
 * - cohort_steps, cohort_changes, dropped_subjects: whom each reservation charges. The view
 *   `reservation_subjects` lists them.
 * - snapshots, segments: the sealed files that tasks read, with their keys (A2).
 * - import_entries: the texts of imports' entries, to which the journal refers by `place`.
 * - kept_parts: an output's audience or features, until its release lists them by subject.
 * - replenishments: how often each usage was replenished (B2). `former_reservations` were committed
 *   before the last replenishment.
 * - outputs: the stored slice outputs (B3). `height` is null until the release is decided.
 * - journal: a hash chain of every significant change (B8).
 * - access: the access log (C4).
 * - uses: the owners' log, one line for each task. `sequence` is the line's entry in the journal.
 * - task_events: each task's reservation, openings and output, kept as long as the owners' log.
 * - import_reports: the rows that a file added, and the values that did not map and why. Only the
 *   operator sees them. Records refer to their report by `id`.
 * - seen_files: the sequence at which each file of records first came, even before a restore.
 * - lost_imports: the imports that the journal replayed without their records (B8).
 * - taken_back: the files that a source does not load again with the same mapping.
 * - source_objects: how far each source was read (`import/readers/marks.ts`).
 * - local_attributes: names, types and counts of non-canonical columns per import, never their
 *   values (S3).
 * - quota_uses: each submitter's reservations and their times, for the manifest's quotas.
 * - audiences: the subjects that released tasks selected, until they expire (T1). `batch` is the
 *   batch that a member was sent in, and `sent` is when that batch was accepted.
 * - offers: the text and the code that an audience's members find on their page.
 * - feature_sets, feature_values: the numbers that released tasks computed per subject, until they
 *   expire (T1). `numbers` holds big-endian int32 values.
 * - subject_keys: the keys with which subjects sign their requests (C4).
 * - dividend_tasks, dividend_roots, dividend_leaves: the amounts that tasks set aside for
 *   producers, and each producer's promised share (K6).
 * - dividend_pages: the trees over those shares, from which proofs are read.
 * - erasures: when an account was erased, as a journal sequence, a time in milliseconds and the
 *   last reservation before it (C4).
 * - own_revocations: the usages that subjects revoked themselves. An import cannot override these
 *   (C4).
 * - undated_revocations: the revocations without a time that each source has brought.
 * - documents: subjects' documents and their keys. Each is a sealed file named by `id`. Erasure
 *   deletes them. `gone` says whether a receipt's picture has `expired` or was `lost`.
 * - attachments: the files beside the journal's copy that hold a receipt or a name (B8).
 * - discarded_files: the documents and attachments whose files have yet to be deleted.
 * - receipts: the fields parsed from document `id`. `reading` and `nonce` open the commitment of
 *   its task.
 * - parse_tasks: the evidence of each parse, the masters' verdict, and its reward (K4).
 * - receipt_files: keyed hashes of the files already parsed from the enterprise's folders.
 * - record_removals: the subjects who lost records at a version of the domain, until the segments
 *   have followed. `whole` marks a full delete, as against a partial one.
 * - key_owners: the last person to whom each key of a linked table led (`links/key-owners.ts`).
 * - later_records: the subjects whose records in a file were imported after the rest, and at which
 *   sequence (0 while pending).
 */
const migrations: readonly (readonly string[])[] = [
  [
    'CREATE TABLE meta (key VARCHAR PRIMARY KEY, value BLOB NOT NULL)',
    'CREATE TABLE versions (name VARCHAR PRIMARY KEY, version BIGINT NOT NULL)',
    'CREATE TABLE accounts (id BIGINT NOT NULL, hash VARCHAR NOT NULL)',
    'CREATE TABLE subjects (id BIGINT NOT NULL, subject VARCHAR NOT NULL)',
    'CREATE TABLE producers (id BIGINT NOT NULL, address VARCHAR NOT NULL)',
    'CREATE TABLE consents (id BIGINT NOT NULL, usage VARCHAR NOT NULL, granted BOOLEAN NOT NULL, time BIGINT NOT NULL)',
    'CREATE TABLE ledger (id BIGINT NOT NULL, usage VARCHAR NOT NULL, reserved BIGINT NOT NULL, spent BIGINT NOT NULL)',
    `CREATE TABLE reservations (
       id BIGINT NOT NULL, task VARCHAR PRIMARY KEY, domain VARCHAR NOT NULL, usage VARCHAR NOT NULL, submitter VARCHAR NOT NULL,
       nonce VARCHAR NOT NULL, ask BIGINT NOT NULL, used BIGINT NOT NULL, state VARCHAR NOT NULL, attempt BIGINT NOT NULL,
       snapshot BIGINT NOT NULL, consent_version BIGINT NOT NULL, consent_nonce VARCHAR NOT NULL, receipt BLOB NOT NULL,
       first_snapshot VARCHAR NOT NULL, first_consent VARCHAR NOT NULL, ended BOOLEAN NOT NULL)`,
    'CREATE TABLE reservation_subjects (reservation BIGINT NOT NULL, id BIGINT NOT NULL)',
    `CREATE TABLE snapshots (
       id BIGINT PRIMARY KEY, domain VARCHAR NOT NULL, usage VARCHAR NOT NULL, records_version BIGINT NOT NULL,
       consent_version BIGINT NOT NULL, key BLOB NOT NULL, nonce VARCHAR NOT NULL, commitment VARCHAR NOT NULL, bytes BIGINT NOT NULL)`,
    'CREATE TABLE outputs (task VARCHAR PRIMARY KEY, envelope VARCHAR NOT NULL, output BLOB NOT NULL, evidence BLOB NOT NULL, height BIGINT)',
    'CREATE TABLE journal (sequence BIGINT NOT NULL, kind VARCHAR NOT NULL, entry BLOB NOT NULL, nonce BLOB NOT NULL, head VARCHAR NOT NULL)',
    'CREATE TABLE imports (kind VARCHAR NOT NULL, domain VARCHAR NOT NULL, digest VARCHAR NOT NULL)',
    'CREATE SEQUENCE numbers',
  ],
  [
    'CREATE TABLE access (time BIGINT NOT NULL, what VARCHAR NOT NULL, task VARCHAR, account BIGINT, "by" VARCHAR NOT NULL)',
    'CREATE TABLE subject_keys (id BIGINT NOT NULL, public_key VARCHAR NOT NULL, since BIGINT NOT NULL)',
  ],
  [
    'CREATE TABLE replenishments (usage VARCHAR NOT NULL, count BIGINT NOT NULL)',
    'CREATE TABLE former_reservations (id BIGINT NOT NULL)',
  ],
  [
    `CREATE TABLE import_reports (
       time BIGINT NOT NULL, kind VARCHAR NOT NULL, domain VARCHAR NOT NULL, file VARCHAR NOT NULL, rows BIGINT NOT NULL,
       stored BIGINT NOT NULL, duplicates BIGINT NOT NULL, unmatched VARCHAR NOT NULL)`,
    'CREATE TABLE source_objects (place VARCHAR NOT NULL, etag VARCHAR NOT NULL)',
    'CREATE TABLE quota_uses (task VARCHAR NOT NULL, submitter VARCHAR NOT NULL, usage VARCHAR NOT NULL, ask BIGINT NOT NULL, time BIGINT NOT NULL)',
  ],
  [
    'CREATE TABLE audiences (task VARCHAR NOT NULL, expires BIGINT NOT NULL)',
    'CREATE TABLE audience_members (task VARCHAR NOT NULL, id BIGINT NOT NULL, sent BIGINT)',
  ],
  [
    `CREATE TABLE local_attributes (
       domain VARCHAR NOT NULL, name VARCHAR NOT NULL, type VARCHAR NOT NULL, present BIGINT NOT NULL, records BIGINT NOT NULL)`,
  ],
  [
    'CREATE TABLE erasures (id BIGINT NOT NULL, sequence BIGINT NOT NULL, time BIGINT NOT NULL)',
    // Older journals record who was erased but not when, so these erasures get the time of the
    // migration.
    `INSERT INTO erasures SELECT regexp_extract(decode(entry), '"account":"#([0-9]+)"', 1)::BIGINT, sequence, epoch_ms(now())
       FROM journal WHERE kind = 'erase'`,
    'CREATE TABLE later_records (domain VARCHAR NOT NULL, digest VARCHAR NOT NULL, id BIGINT NOT NULL, sequence BIGINT NOT NULL)',
    'ALTER TABLE imports ADD COLUMN sequence BIGINT DEFAULT 0',
  ],
  [
    'CREATE TABLE folded AS SELECT id, usage, spent FROM ledger WHERE spent > 0',
    "CREATE TABLE folded_reservations AS SELECT id FROM reservations WHERE state = 'committed'",
    'DROP TABLE ledger',
    `CREATE VIEW ledger AS SELECT id, usage, sum(reserved)::BIGINT AS reserved, sum(spent)::BIGINT AS spent FROM (
         SELECT id, usage, 0 AS reserved, spent FROM folded
         UNION ALL SELECT s.id, r.usage, CASE r.state WHEN 'reserved' THEN r.ask ELSE 0 END, CASE r.state WHEN 'committed' THEN r.used ELSE 0 END
           FROM reservation_subjects s JOIN reservations r ON r.id = s.reservation
           WHERE NOT EXISTS (SELECT 1 FROM former_reservations f WHERE f.id = r.id)
             AND NOT EXISTS (SELECT 1 FROM folded_reservations f WHERE f.id = r.id))
       GROUP BY id, usage`,
  ],
  // Some older databases already have these tables.
  [
    'CREATE TABLE IF NOT EXISTS dividend_tasks (task VARCHAR PRIMARY KEY, epoch BIGINT NOT NULL, share BIGINT NOT NULL)',
    'CREATE TABLE IF NOT EXISTS dividend_roots (epoch BIGINT PRIMARY KEY, root VARCHAR NOT NULL, bits BIGINT NOT NULL, number BIGINT)',
    'CREATE TABLE IF NOT EXISTS dividend_leaves (epoch BIGINT NOT NULL, index BIGINT NOT NULL, account VARCHAR NOT NULL, amount BIGINT NOT NULL)',
  ],
  ['ALTER TABLE audience_members ADD COLUMN batch VARCHAR'],
  ['ALTER TABLE import_reports ADD COLUMN id BIGINT'],
  [
    `CREATE TABLE documents (
       subject BIGINT NOT NULL, document VARCHAR NOT NULL, id BIGINT NOT NULL, name VARCHAR NOT NULL, domain VARCHAR, record VARCHAR,
       bytes BIGINT NOT NULL, time BIGINT NOT NULL, key BLOB NOT NULL)`,
  ],
  [
    // Older erasures do not record the preceding reservation, so open reservations exclude every
    // subject who was ever erased.
    `CREATE TABLE erased AS SELECT id, sequence, time, (SELECT coalesce(max(id), 0) FROM reservations) AS reservation FROM erasures`,
    'DROP TABLE erasures',
    'ALTER TABLE erased RENAME TO erasures',
  ],
  [
    `CREATE TABLE own_revocations AS SELECT id, usage FROM (
       SELECT regexp_extract(said, '"account":"#([0-9]+)"', 1)::BIGINT AS id, regexp_extract(said, '"usage":"([a-z]+)"', 1) AS usage,
         max(sequence) AS sequence, arg_max(contains(said, '"granted":false'), sequence) AS revoked
       FROM (SELECT sequence, decode(entry) AS said FROM journal WHERE kind = 'consent') GROUP BY 1, 2) own
     WHERE revoked AND NOT EXISTS (SELECT 1 FROM erasures e WHERE e.id = own.id AND e.sequence > own.sequence)`,
  ],
  [
    'CREATE TABLE feature_sets (task VARCHAR NOT NULL, name VARCHAR NOT NULL, names VARCHAR NOT NULL, expires BIGINT NOT NULL)',
    'CREATE TABLE feature_values (task VARCHAR NOT NULL, id BIGINT NOT NULL, took_part BOOLEAN NOT NULL, numbers BLOB NOT NULL)',
  ],
  ['ALTER TABLE import_reports ADD COLUMN notes VARCHAR'],
  [
    `CREATE TABLE receipts (
       id BIGINT NOT NULL, subject BIGINT NOT NULL, state VARCHAR NOT NULL, message VARCHAR, fields VARCHAR NOT NULL, purchase VARCHAR,
       reading VARCHAR NOT NULL, nonce VARCHAR NOT NULL)`,
    `CREATE TABLE parse_tasks (
       task VARCHAR NOT NULL, subject BIGINT NOT NULL, id BIGINT, time BIGINT NOT NULL, by_person BOOLEAN NOT NULL, due BIGINT NOT NULL,
       enclave VARCHAR, bare VARCHAR NOT NULL, claimed VARCHAR,
       account VARCHAR, verdict VARCHAR, epoch BIGINT, height BIGINT, score BIGINT, earned BIGINT)`,
    'CREATE TABLE receipt_files (file VARCHAR NOT NULL)',
  ],
  ['ALTER TABLE audiences ADD COLUMN name VARCHAR'],
  [
    'CREATE TABLE record_removals (domain VARCHAR NOT NULL, version BIGINT NOT NULL, subject BIGINT NOT NULL, whole BOOLEAN NOT NULL)',
  ],
  // Compressing hashes and addresses would slow each checkpoint, and each proof that reads them.
  [
    'CREATE TABLE dividend_pages (epoch BIGINT NOT NULL, page BIGINT NOT NULL, content BLOB NOT NULL USING COMPRESSION uncompressed)',
    `CREATE TABLE plain_leaves (
       epoch BIGINT NOT NULL, index BIGINT NOT NULL, account VARCHAR NOT NULL USING COMPRESSION uncompressed, amount BIGINT NOT NULL)`,
    'INSERT INTO plain_leaves FROM dividend_leaves',
    'DROP TABLE dividend_leaves',
    'ALTER TABLE plain_leaves RENAME TO dividend_leaves',
    'ALTER TABLE dividend_roots ADD COLUMN has_tree BOOLEAN',
  ],
  [
    'CREATE TABLE spellings (id BIGINT NOT NULL, subject VARCHAR NOT NULL, name VARCHAR NOT NULL, idle BOOLEAN NOT NULL)',
    'CREATE TABLE nameless AS SELECT id, hash FROM accounts ANTI JOIN subjects USING (id)',
    `CREATE TABLE seen_files AS SELECT regexp_extract(decode(entry), '"digest":"([0-9a-f]+)"', 1) AS digest, min(sequence) AS sequence
       FROM journal WHERE kind = 'records' GROUP BY 1`,
    'CREATE TABLE taken_back (domain VARCHAR NOT NULL, digest VARCHAR NOT NULL, reading VARCHAR NOT NULL)',
    // The latest reports belong to the latest files, unless one came again after an erasure.
    `CREATE TABLE reports AS SELECT r.* EXCLUDE (nth), NULL::VARCHAR AS source, i.digest, NULL::VARCHAR AS reading, NULL::BOOLEAN AS again,
         NULL::DATE AS first_day, NULL::DATE AS last_day, NULL::BIGINT AS replaced, NULL::BIGINT AS deleted, NULL::BIGINT AS taken_back
       FROM (SELECT *, row_number() OVER (PARTITION BY domain ORDER BY rowid DESC) AS nth FROM import_reports) r LEFT JOIN (
         SELECT domain, digest, row_number() OVER (PARTITION BY domain ORDER BY rowid DESC) AS nth FROM imports
           WHERE kind = 'records' AND domain NOT IN (SELECT domain FROM later_records WHERE sequence > 0)) i USING (domain, nth)`,
    'DROP TABLE import_reports',
    'ALTER TABLE reports RENAME TO import_reports',
  ],
  COHORTS_MIGRATION,
  SEGMENTS_MIGRATION,
  [
    'CREATE TABLE import_entries (place BIGINT NOT NULL, kind VARCHAR NOT NULL, piece BIGINT NOT NULL, text VARCHAR NOT NULL)',
    'ALTER TABLE journal ADD COLUMN place BIGINT',
    'CREATE TABLE kept_parts (task VARCHAR NOT NULL, "from" BIGINT NOT NULL, below BIGINT NOT NULL, bitmap BLOB NOT NULL, numbers BLOB)',
    'CREATE TABLE named (id BIGINT NOT NULL, subject VARCHAR NOT NULL, name_code UINTEGER NOT NULL)',
    `INSERT INTO named SELECT id, subject, ${nameCodeSql('subject')} FROM subjects`,
    'DROP TABLE subjects',
    'ALTER TABLE named RENAME TO subjects',
  ],
  ['ALTER TABLE reservations ADD COLUMN join_terms VARCHAR'],
  [
    `CREATE TABLE undated_revocations (
       source VARCHAR NOT NULL, file VARCHAR NOT NULL, id BIGINT NOT NULL, usage VARCHAR NOT NULL, rows BIGINT NOT NULL, is_last BOOLEAN NOT NULL)`,
  ],
  [
    'ALTER TABLE import_reports ADD COLUMN findings VARCHAR',
    'CREATE TABLE grounds (id BIGINT NOT NULL, usage VARCHAR NOT NULL, basis VARCHAR NOT NULL, stated BIGINT NOT NULL)',
  ],
  [
    `CREATE TABLE uses (
       task VARCHAR PRIMARY KEY, time BIGINT NOT NULL, submitter VARCHAR NOT NULL, name VARCHAR NOT NULL, tables VARCHAR NOT NULL,
       columns VARCHAR NOT NULL, outcome VARCHAR NOT NULL, earnings BIGINT NOT NULL, is_final BOOLEAN NOT NULL, sequence BIGINT,
       line VARCHAR NOT NULL)`,
  ],
  // Compressing the hashes would take longer than computing them, again at each checkpoint.
  [
    'CREATE TABLE plain_accounts (id BIGINT NOT NULL, hash VARCHAR NOT NULL USING COMPRESSION uncompressed)',
    'INSERT INTO plain_accounts FROM accounts',
    'DROP TABLE accounts',
    'ALTER TABLE plain_accounts RENAME TO accounts',
  ],
  ['CREATE TABLE key_owners (domain VARCHAR NOT NULL, key BIGINT NOT NULL, subject BIGINT NOT NULL)'],
  [
    `CREATE TABLE task_events (
       reservation BIGINT NOT NULL, task VARCHAR NOT NULL, what VARCHAR NOT NULL, time BIGINT NOT NULL,
       computation VARCHAR, envelope VARCHAR, run VARCHAR)`,
    'ALTER TABLE uses ADD COLUMN differs_since BIGINT',
  ],
  ['ALTER TABLE import_reports ADD COLUMN shape VARCHAR'],
  ['ALTER TABLE segments ADD COLUMN linked VARCHAR'],
  [
    `CREATE TABLE aliases (
       id BIGINT NOT NULL, normal VARCHAR, folded VARCHAR NOT NULL USING COMPRESSION uncompressed, idle BOOLEAN NOT NULL,
       records VARCHAR NOT NULL)`,
    'CREATE TABLE awaited_erasures (folded VARCHAR NOT NULL, last_account BIGINT NOT NULL, sequence BIGINT NOT NULL)',
  ],
  LOST_IMPORTS_MIGRATION,
  EARNINGS_MIGRATION,
  [
    'ALTER TABLE documents ADD COLUMN gone VARCHAR',
    'CREATE TABLE attachments (id BIGINT NOT NULL, account BIGINT NOT NULL, receipt BIGINT NOT NULL)',
    'CREATE TABLE discarded_files (kind VARCHAR NOT NULL, id BIGINT NOT NULL)',
    'CREATE TABLE offers (task VARCHAR NOT NULL, text VARCHAR NOT NULL, code VARCHAR NOT NULL, expires BIGINT NOT NULL)',
  ],
  [
    'CREATE TABLE notices (id BIGINT NOT NULL, usage VARCHAR NOT NULL, granted_at BIGINT NOT NULL, notice VARCHAR NOT NULL)',
  ],
];
export const SCHEMA_VERSION = migrations.length;

const RECORDS = 'records/';
export const recordsTable = (domain: string): string => quoteIdentifier(`${RECORDS}${domain}`);
/**
 * The column that holds the ID of a record's import, or NULL in records that predate the column. No
 * attribute name can collide with it.
 */
export const IMPORT_ID_COLUMN = 'import/id';
/** The domain's version that added a record, or NULL in records that predate the column. */
export const VERSION_COLUMN = 'import/version';
/** The records that an import, their `import/remover`, replaced or deleted. */
export const removedTable = (domain: string): string => quoteIdentifier(`removed/${domain}`);
/**
 * The smallest record key (`mapping.key`) of each subject and import, hashed under the Vault's key.
 * Releases stored every key here.
 */
export const keysTable = (domain: string): string => quoteIdentifier(`keys/${domain}`);
const isSystemColumn = (name: string): boolean =>
  name === 'subject' || name === 'producer' || name.startsWith('import/');

export interface LocalColumn extends RecordColumn {
  /** The column's name in the imported files. */
  readonly local: string;
}
/** Returns a domain's record columns, sorted by name (S4). */
export const columnsOf = (catalogue: Catalogue, domain: string): readonly RecordColumn[] =>
  recordAttributesOf(catalogue, domain).map(({ name, type, identifier }) => ({
    name,
    type,
    ...(identifier && { identifier }),
  }));

/**
 * Returns the distinct columns of the local attributes that the manifest keeps for a domain (S3),
 * sorted by name.
 */
export const localColumnsOf = (
  kept: readonly Pick<OwnAttribute, 'domain' | 'local' | 'type'>[],
  domain: string,
): readonly LocalColumn[] => {
  const columns = kept.flatMap((a) =>
    a.domain === domain ? [{ name: localColumn(a), type: a.type, local: a.local }] : [],
  );
  return [...new Map(columns.map((column) => [column.name, column])).values()].toSorted((a, b) =>
    a.name < b.name ? -1 : 1,
  );
};

const schemaVersion = async (sql: Sql): Promise<number> => {
  await sql.run('CREATE TABLE IF NOT EXISTS migrations (version BIGINT NOT NULL, applied BIGINT NOT NULL)');
  return Number(await sql.bigint('SELECT coalesce(max(version), 0) FROM migrations'));
};

/** Migrates the database to this program's schema. Throws if the database is newer. */
export const migrate = async (database: Database, now: number): Promise<void> => {
  const from = await database.write(schemaVersion);
  if (from > SCHEMA_VERSION)
    throw new Error(`the file has schema ${from}, this program knows ${SCHEMA_VERSION}: run a newer one`);
  for (const [i, statements] of migrations.entries())
    if (i >= from)
      await database.write(async (sql) => {
        for (const statement of statements) await sql.run(statement);
        // A domain that the manifest no longer offers needs the current tables too.
        if (i + 1 === SCHEMA_VERSION)
          for (const [domain, columns] of await storedDomains(sql)) await addDomain(sql, domain, columns);
        await sql.run('INSERT INTO migrations VALUES ($version, $now)', { version: i + 1, now });
      });
};

const attributeOf = ({ name, type }: Row): readonly RecordColumn[] => {
  const known = attributeTypes.find((of) => SQL_TYPES[of] === type);
  return known === undefined || isSystemColumn(String(name)) ? [] : [{ name: String(name), type: known }];
};
/**
 * Returns the stored domains and their attributes, whether or not the manifest still offers them. A
 * subject views, exports and erases all of these (C4).
 */
export const storedDomains = async (sql: Sql): Promise<ReadonlyMap<string, readonly RecordColumn[]>> => {
  const rows = await sql.rows(
    `SELECT table_name[${RECORDS.length + 1}:] AS domain, column_name AS name, data_type AS type FROM duckdb_columns()
      WHERE database_name = current_database() AND starts_with(table_name, '${RECORDS}') ORDER BY domain, name`,
  );
  const byDomain = Map.groupBy(rows, ({ domain }) => String(domain));
  return new Map([...byDomain].map(([domain, columns]) => [domain, columns.flatMap(attributeOf)] as const));
};

const IMPORT_COLUMNS = {
  [IMPORT_ID_COLUMN]: 'BIGINT',
  'import/key': 'UBIGINT',
  'import/line': 'UBIGINT',
  'import/range': 'BIGINT',
};
const ensureTable = async (sql: Sql, table: string, types: Readonly<Record<string, string>>): Promise<void> => {
  const define = (name: string): string => `${quoteIdentifier(name)} ${types[name]}`;
  await sql.run(`CREATE TABLE IF NOT EXISTS ${table} (${Object.keys(types).map(define).join(', ')})`);
  const existing = new Set((await sql.rows(`DESCRIBE ${table}`)).map((row) => row['column_name']));
  for (const name of Object.keys(types))
    if (!existing.has(name)) await sql.run(`ALTER TABLE ${table} ADD COLUMN ${define(name)}`);
};
/** Creates an offered domain's tables and adds any missing columns. */
export const addDomain = async (sql: Sql, domain: string, columns: readonly RecordColumn[]): Promise<void> => {
  const subject = 'BIGINT NOT NULL';
  const attributes = Object.fromEntries(columns.map((column) => [column.name, sqlType(column)]));
  const record = { subject, producer: subject, ...IMPORT_COLUMNS, ...attributes };
  await ensureTable(sql, recordsTable(domain), { ...record, [VERSION_COLUMN]: 'BIGINT' });
  await ensureTable(sql, removedTable(domain), { ...record, 'import/remover': 'BIGINT' });
  await ensureTable(sql, keysTable(domain), { subject, key: 'VARCHAR NOT NULL', import: 'BIGINT DEFAULT 0' });
};

const CATALOGUE = 'catalogue';
/** Saves the latest catalogue, so that the Vault can start with it while no master is reachable. */
export const saveCatalogue = (sql: Sql, catalogue: Catalogue): Promise<void> =>
  sql.run('INSERT OR REPLACE INTO meta VALUES ($key, $value)', { key: CATALOGUE, value: encodeCanonical(catalogue) });
export const loadSavedCatalogue = async (sql: Sql): Promise<Catalogue | undefined> => {
  const [row] = await sql.rows('SELECT value FROM meta WHERE key = $key', { key: CATALOGUE });
  // A catalogue that another version saved and this one cannot parse is fetched again.
  return row && Catalogue.safeParse(decodeCanonical(row['value'] as Uint8Array)).data;
};
