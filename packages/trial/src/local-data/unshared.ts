/** Finds the identifiers that no two subjects of a Vault share, as an owner would declare them. */
import { identifiersOf, type Catalogue, type Identifier } from '@scs/protocol/catalogue';
import { quoteIdentifier, quoteLiteral } from '@scs/protocol/core';
import type { Sql } from '@scs/ingest/staging';
import type { StoredTable } from '../records.ts';

/** The tables of those Vaults in which several subjects have one value of the identifier. */
const tablesSharing = async (sql: Sql, { column }: Identifier, stored: readonly StoredTable[]): Promise<string[]> => {
  const sharing: string[] = [];
  for (const tables of Map.groupBy(stored, ({ vault }) => vault).values()) {
    const rows = tables.map(
      ({ path }) => `SELECT subject, ${quoteIdentifier(column)} AS id FROM read_parquet(${quoteLiteral(path)})`,
    );
    const shared = `(SELECT id FROM (${rows.join(' UNION ALL ')}) WHERE id IS NOT NULL GROUP BY id HAVING min(subject) <> max(subject))`;
    if ((await sql.countRows(shared)) > 0) sharing.push(...tables.map(({ table }) => table));
  }
  return sharing;
};

/** An inferred catalogue has one identifier at most. */
export const withUnshared = async (
  sql: Sql,
  catalogue: Catalogue,
  stored: readonly StoredTable[],
): Promise<Catalogue> => {
  const identifierOf = (table: string): Identifier | undefined => identifiersOf(catalogue, table)[0];
  const withIdentifier = stored.filter(({ table }) => identifierOf(table));
  const identifier = withIdentifier[0] && identifierOf(withIdentifier[0].table);
  if (!identifier) return catalogue;
  const sharing = await tablesSharing(sql, identifier, withIdentifier);
  const isUnshared = (table: string): boolean => identifierOf(table) !== undefined && !sharing.includes(table);
  return {
    ...catalogue,
    domains: catalogue.domains.map((one) => (isUnshared(one.name) ? { ...one, unshared: [identifier.name] } : one)),
  };
};
