/**
 * Local attributes (rule S3) are a file's columns that map to no canonical attribute. This module
 * records their names, types and coverage, but not their values. The Vault publishes the name, the
 * type and one of three coverage bands. It does so only if the mapping asks for it, because even a
 * band reveals a little about the data.
 */
import { recordAttributesOf, type Catalogue } from '@scs/protocol/catalogue';
import { LocalAttribute as Schema, type LocalAttribute } from '@scs/protocol/log';
import { columnFinder } from '@scs/ingest';
import { MAX_REPORTED_ATTRIBUTES, type LocalCount } from '@scs/ingest/staging';
import type { Sql } from '../store/database/database.ts';
import type { VaultStore } from '../store/vault-store.ts';

export const saveLocalCounts = async (sql: Sql, domain: string, counts: readonly LocalCount[]): Promise<void> => {
  const rows = counts.map(({ name, type, present, records }) => [domain, name, type, present, records]);
  if (rows.length > 0) await sql.append('local_attributes', rows);
};

/** The bands are below 10%, below 90%, and the rest. */
const bandOf = (present: bigint, records: bigint): LocalAttribute['coverage'] => {
  if (present * 10n < records) return 'few';
  return present * 10n < records * 9n ? 'some' : 'most';
};

/** Whether an import would read the column into an attribute, even without a mapping. */
const isCanonical = (catalogue: Catalogue, local: LocalAttribute): boolean => {
  const find = columnFinder([local]);
  return recordAttributesOf(catalogue, local.domain).some(({ name, field = name }) => find(name) ?? find(field));
};

/**
 * Summarizes the local attributes of all imports, each with its latest type. Attributes that have
 * become canonical are omitted.
 */
export const localAttributes = (store: VaultStore): Promise<LocalAttribute[]> =>
  store.database.read(async (sql) => {
    const rows = await sql.rows(
      `SELECT domain, name, last(type ORDER BY rowid) AS type, sum(present)::BIGINT AS present, sum(records)::BIGINT AS records
         FROM local_attributes GROUP BY domain, name ORDER BY domain, name LIMIT ${MAX_REPORTED_ATTRIBUTES}`,
    );
    return rows.flatMap((row) => {
      const { domain, name, type } = row;
      const coverage = bandOf(row['present'] as bigint, row['records'] as bigint);
      const found = Schema.safeParse({ domain, name, type, coverage });
      return found.success && !isCanonical(store.catalogue, found.data) ? [found.data] : [];
    });
  });
