/**
 * The statements that build the Vault's tables. Migrations are append-only, and `migrate` in
 * `schema.ts` runs them.
 */
import { COHORTS_MIGRATION } from '../budget/ledger-schema.ts';
import { EARNINGS_MIGRATION, WALLETS_MIGRATION } from '../dividends/earnings-schema.ts';
import { LOST_IMPORTS_MIGRATION } from '../imports/lost-imports-schema.ts';
import { SEGMENTS_MIGRATION } from '../snapshots/segment-rows.ts';
import { nameCodeSql } from '../subjects/spellings.ts';
import { WHO_COUNTS_MIGRATION } from '../subjects/who-counts-schema.ts';
import { WISHES_MIGRATION } from '../subjects/wishes-schema.ts';

/**
 * The tables, by purpose:
 * - accounts: a subject's permanent ID and keyed hash. The row outlives an erasure, so erasing and
 *   uploading again resets no budget (C4).
 * - subjects: the identity behind an account. Erasure deletes the row.
 * - spellings: the subjects whose stored name is not their name's normal form, or leads elsewhere.
 * - nameless: the hashes that lead to an account without a name, after an erasure or a restore.
 * - aliases: the hashes by which other spellings find an account after a restore.
 * - name_keys, twins: the accounts whose names may mean one person (`subjects/twins.ts`).
 * - awaited_erasures: the erasures that came while a restore had left accounts without names.
 * - consents: the consent history, which is never overwritten. `usage` may also be `matching`.
 * - consent_ends: the times at which consents end by themselves.
 * - files_to_reread: the sources' files of consents that were read before their ends were stored.
 * - own_grants: the grants that subjects gave themselves, which end a twin's no.
 * - notices: the text that a subject saw before a grant of their own.
 * - grounds: the ground that the owner stated for a grant to a whole file, and when.
 * - bases, covered: the legal bases that the manifest's sources state, and each source's people.
 * - copied_bases: the times at which release 9 copied a source's basis into `grounds`.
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
 * - returns: the erased accounts that have consented again, with the last file from before that.
 * - own_revocations: the usages that subjects revoked themselves, also by erasing themselves. An import
 *   cannot override these, and they outlast an erasure (C4).
 * - undated_revocations: the revocations without a time that each source has brought.
 * - refused_deliveries: the sources' files of consents that were refused (C4). While one is due,
 *   `refused_rows` has keyed hashes of its rows.
 * - documents: subjects' documents and their keys. Each is a sealed file named by `id`. Erasure
 *   deletes them. `gone` says whether a receipt's picture has `expired` or was `lost`.
 * - attachments: the files beside the journal's copy that hold a receipt or a name (B8).
 * - discarded_files: the documents and attachments whose files have yet to be deleted.
 * - receipts: the fields parsed from document `id`. `reading` and `nonce` open the commitment of
 *   its task. Nothing reads `purchase`, but attachments of formats 8 to 10 name it.
 * - parse_tasks: the evidence of each parse, the masters' verdict, and its reward (K4).
 * - receipt_files: keyed hashes of the files already parsed from the enterprise's folders.
 * - record_removals: the subjects who lost records at a version of the domain, until the segments
 *   have followed. `whole` marks a full delete, as against a partial one.
 * - key_owners: the last person to whom each key of a linked table led (`links/key-owners.ts`).
 */
export const migrations = [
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
  // Format 9
  [
    `CREATE TABLE refused_deliveries (
       id VARCHAR NOT NULL, source VARCHAR NOT NULL, file VARCHAR NOT NULL, time BIGINT NOT NULL, state VARCHAR NOT NULL,
       digests VARCHAR NOT NULL)`,
    'CREATE TABLE refused_rows (id VARCHAR NOT NULL, hash VARCHAR NOT NULL)',
    'ALTER TABLE undated_revocations ADD COLUMN odd_time VARCHAR',
  ],
  WALLETS_MIGRATION,
  // Format 10
  WHO_COUNTS_MIGRATION,
  // Format 11
  WISHES_MIGRATION,
  ['ALTER TABLE parse_tasks ADD COLUMN repeats VARCHAR', 'ALTER TABLE parse_tasks ADD COLUMN removed_purchase VARCHAR'],
] as const;

type Statement = (typeof migrations)[number][number];
type NameAfter<Start extends string, S> = S extends `${Start} ${infer Name} ${string}` ? Name : never;
type Renamed<S> = S extends `ALTER TABLE ${infer Name} RENAME TO ${string}` ? Name : never;
type Created = Exclude<NameAfter<'CREATE TABLE', Statement>, 'IF'> | NameAfter<'CREATE TABLE IF NOT EXISTS', Statement>;
/** Views have replaced the first two. */
type Dropped = 'ledger' | 'reservation_subjects' | 'later_records';
/** The tables that the migrations leave. A list in another file must be declared `as const`. */
export type TableName = Exclude<Created, Renamed<Statement> | Dropped> | 'migrations';
