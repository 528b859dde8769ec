/** The migration that lets an account hear its twins' wishes, and stores the ends of consents (rule C4). */
import { nameCodeSql } from './spellings.ts';

const numberSql = (field: string): string => `regexp_extract(said, '"${field}":"#([0-9]+)"', 1)::BIGINT`;

/** The first start fills `name_keys` and `twins`, because that takes the Vault's key and the journal. */
export const WISHES_MIGRATION = [
  'CREATE TABLE name_keys (id BIGINT NOT NULL, key VARCHAR NOT NULL)',
  'CREATE TABLE twins (id BIGINT NOT NULL, has_records BOOLEAN NOT NULL)',
  'CREATE TABLE consent_ends (id BIGINT NOT NULL, usage VARCHAR NOT NULL, since BIGINT NOT NULL, ends BIGINT NOT NULL)',
  `CREATE TABLE own_grants AS SELECT id, usage, time FROM (
       SELECT ${numberSql('account')} AS id, regexp_extract(said, '"usage":"([a-z]+)"', 1) AS usage, ${numberSql('time')} AS time, sequence
       FROM (SELECT sequence, decode(entry) AS said FROM journal WHERE kind = 'consent') WHERE contains(said, '"granted":true')) g
     WHERE NOT EXISTS (FROM erasures e WHERE e.id = g.id AND e.sequence > g.sequence)`,
  `UPDATE subjects SET name_code = ${nameCodeSql('subject')}`,
  // Earlier releases stored no ends, so every source of consents is due at once, and is read from its start.
  `UPDATE meta SET value = encode(to_json(list_transform(from_json(decode(value), '[["JSON"]]'),
       lambda due: [due[1], to_json(least(due[2]::BIGINT, $clock::BIGINT))]))::VARCHAR) WHERE key = 'consents/due'`,
  `CREATE TABLE files_to_reread AS SELECT source, file, coalesce(bool_or(contains(notes, 'rows grant until a time to come')), false) AS has_ends
     FROM import_reports WHERE kind = 'consents' AND source <> '' AND digest <> '' GROUP BY ALL`,
] as const;
