/** The migration to format 10, which evaluates legal bases and makes erasures last (rule C4). */

/** Selects the usages that each erased person has granted herself since her last erasure. */
const OWN_GRANTS_AFTER_ERASURE = `(SELECT id, usage FROM (
    SELECT regexp_extract(said, '"account":"#([0-9]+)"', 1)::BIGINT AS id, regexp_extract(said, '"usage":"([a-z]+)"', 1) AS usage, sequence
    FROM (SELECT sequence, decode(entry) AS said FROM journal WHERE kind = 'consent') WHERE contains(said, '"granted":true')) own
  JOIN (SELECT id, max(sequence) AS erased FROM erasures GROUP BY id) USING (id) WHERE sequence > erased)`;

export const WHO_COUNTS_MIGRATION = [
  'CREATE TABLE bases (source VARCHAR NOT NULL, usage VARCHAR NOT NULL, basis VARCHAR NOT NULL, since BIGINT, named VARCHAR)',
  'CREATE TABLE covered (id BIGINT NOT NULL, source VARCHAR NOT NULL, time BIGINT NOT NULL)',
  // A source's grants had no file, so their report has an empty digest. After a restore, only the journal has them.
  `CREATE TABLE copied_bases AS SELECT time AS stated FROM import_reports WHERE kind = 'consents' AND digest = ''
     UNION SELECT try_cast(regexp_extract(decode(entry), '"digest":"","ground":.*"time":"#([0-9]+)"', 1) AS BIGINT)
       FROM journal WHERE kind = 'consents' AND place IS NULL`,
  'DELETE FROM copied_bases WHERE stated IS NULL',
  // Earlier releases did not note who asked for an erasure, so each counts as the person's own.
  `INSERT INTO own_revocations SELECT id, usage FROM erasures, unnest(['personal', 'marketing', 'analytics', 'training', 'matching']) u(usage)
     EXCEPT FROM ${OWN_GRANTS_AFTER_ERASURE} EXCEPT FROM own_revocations`,
  `CREATE TABLE returns AS SELECT DISTINCT id, (SELECT coalesce(max(sequence), 0) FROM seen_files) AS last_file
     FROM ${OWN_GRANTS_AFTER_ERASURE}`,
  // No file is read a second time for a person who has returned, so a restore must not wait for such a read.
  'DROP TABLE later_records',
  'DELETE FROM lost_imports WHERE again',
  'ALTER TABLE replenishments ADD COLUMN seen BIGINT',
] as const;
